using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>Restores the files of a backup to a data directory without mixing files from two installations.</summary>
/// <remarks>
/// If the directory has no CA or the same CA as the backup, intact files are kept. They are newer than the backup, and a restore must not
/// undo a revocation. If the directory has a different CA, for example after a fresh installation, all files created by the seed are moved
/// aside and replaced with those from the backup.
/// </remarks>
internal sealed partial class DataFolderRestorer
{
    private readonly DataFolder _folder;
    private readonly string _preRestoreDirectory;
    private readonly Dictionary<string, BackupEntry> _files;
    private readonly string[] _identityFiles;
    private readonly List<string> _messages = [];

    /// <param name="timestamp">The name suffix of the directory that receives replaced files.</param>
    /// <exception cref="IOException">A path in the backup is outside the data directory.</exception>
    public DataFolderRestorer(DataFolder folder, IEnumerable<BackupEntry> files, string timestamp)
    {
        _folder = folder;
        _preRestoreDirectory = Path.Combine(folder.Path, BackupFileSet.PreRestorePrefix + timestamp);

        // Backups from earlier versions contain lock files.
        _files = files.Where(f => BackupFileSet.ShouldInclude(GetFullPath(f))).ToDictionary(GetFullPath, StringComparer.Ordinal);
        _identityFiles =
        [
            Path.Combine(folder.CaDirectory, "ca.key"),
            Path.Combine(folder.CaDirectory, "ca.crt"),
            folder.SeedCertificate.CaCertificate,
        ];
        var comparable = _identityFiles.Where(path => _files.ContainsKey(path) && PathProbe.FileExists(path)).ToList();
        IsDifferentInstallation = comparable.Count > 0 && comparable.TrueForAll(IdentityDiffersFromBackup);
        IsSameInstallation = comparable.Count > 0 && !IsDifferentInstallation;
    }

    /// <summary>Gets a value indicating whether the directory has a different CA than the backup.</summary>
    public bool IsDifferentInstallation { get; }

    /// <summary>Gets a value indicating whether the directory has the same CA as the backup. False if either has no CA.</summary>
    public bool IsSameInstallation { get; }

    private string[] ManagedDirectories =>
        [_folder.CaDirectory, _folder.SeedDirectory, _folder.AgentsDirectory, _folder.DashboardDirectory];

    /// <summary>
    /// Restores the files and returns the messages to display. An interrupted restore can be completed by running it again.
    /// </summary>
    /// <param name="database">The database path. The database, its log and earlier copies are not modified.</param>
    public IReadOnlyList<string> Run(string database)
    {
        MoveAside(IsDifferentInstallation ? GetOtherInstallationFiles(database) : GetDamagedFiles());
        foreach (var (path, file) in _files)
        {
            if (!PathProbe.FileExists(path))
            {
                if (path == WebJsonImporter.GetPath(_folder))
                {
                    UnconfirmedAccess.All.Save(_folder);
                }

                _folder.CreateSubdirectory(Path.GetDirectoryName(path)!);
                FileModes.WriteAtomically(
                    path, IsConfigFile(path) ? RelocateSecretPaths(path, file.Data) : file.Data, (UnixFileMode)file.Mode);
                if (Path.GetFileName(path) == EnrollmentStore.FileName)
                {
                    _messages.Add(
                        "Restored the certificates. Revoke again any agent, seed or push URL that was revoked after the backup");
                }
            }
            else if (DiffersFromBackup(path))
            {
                _messages.Add($"Kept existing file {path}, which differs from the backup");
            }
        }

        return _messages;
    }

    private static bool IsConfigFile(string path) => path.EndsWith(".conf", StringComparison.Ordinal);

    // Matches a file reference in a quoted HOCON string. Only quotes and backslashes are escaped in paths.
    [GeneratedRegex("""
        "file:(?<path>(?:[^"\\\n]|\\["\\])+)"
        """)]
    private static partial Regex SecretReferenceRegex();

    private string GetFullPath(BackupEntry file)
    {
        var path = Path.GetFullPath(Path.Combine(_folder.Path, file.Path));
        return BackupFileSet.IsInside(_folder.Path, path)
            ? path
            : throw new IOException($"backup entry {file.Path} is outside the data directory");
    }

    private bool DiffersFromBackup(string path) => !BackupFileSet.ReadBytes(path).AsSpan().SequenceEqual(_files[path].Data);

    private bool IdentityDiffersFromBackup(string path) => !IsSameCa(BackupFileSet.ReadBytes(path), _files[path].Data);

    private static bool IsSameCa(byte[] first, byte[] second) => GetCaIdentity(first).AsSpan().SequenceEqual(GetCaIdentity(second));

    private static byte[] GetCaIdentity(byte[] content)
    {
        try
        {
            using var certificate = X509CertificateLoader.LoadCertificate(content);
            return CaIdentity.GetOriginal(certificate);
        }
        catch (CryptographicException)
        {
            // A key or a corrupt certificate is compared by content.
            return content;
        }
    }

    private List<string> GetDamagedFiles() => [.. _files.Keys.Where(path => PathProbe.FileExists(path) && IsDamaged(path))];

    private bool IsDamaged(string path)
    {
        // The identity of a CA never changes, so a difference within the same installation indicates corruption.
        if (_identityFiles.Contains(path))
        {
            return IdentityDiffersFromBackup(path);
        }

        return ManagedDirectories.Any(directory => BackupFileSet.IsInside(directory, path))
            && DiffersFromBackup(path)
            && DamagedFileDetector.IsDamaged(path);
    }

    private List<string> GetOtherInstallationFiles(string database)
    {
        var created = ManagedDirectories
            .Where(PathProbe.DirectoryExists)
            .SelectMany(folder => Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
            .Where(path => !path.StartsWith(database, StringComparison.Ordinal))
            .Where(path => !path.StartsWith(_folder.ConfigDatabaseFile, StringComparison.Ordinal))
            .Where(path => Path.GetFileName(path) is not ("lock" or DiskReserve.FileName or UnconfirmedAccess.FileName));
        var replaced = _files.Keys.Where(path => PathProbe.FileExists(path) && DiffersFromBackup(path));

        // Move the identity files last so that the other installation is still detected after an interrupted restore.
        return [.. created.Union(replaced).Where(path => !BelongsToJoinedAgent(path)).OrderBy(_identityFiles.Contains)];
    }

    // The host may run an agent that joined another seed with a token. That agent trusts a different CA, so its files must be kept.
    private bool BelongsToJoinedAgent(string path) =>
        BackupFileSet.IsInside(_folder.AgentsDirectory, path)
        && Path.Combine(Path.GetDirectoryName(path)!, "ca.crt") is var agentCaPath && PathProbe.FileExists(agentCaPath)
        && PathProbe.FileExists(_folder.SeedCertificate.CaCertificate)
        && !IsSameCa(File.ReadAllBytes(agentCaPath), File.ReadAllBytes(_folder.SeedCertificate.CaCertificate));

    private void MoveAside(List<string> paths)
    {
        if (paths.Count == 0)
        {
            return;
        }

        _folder.CreateSubdirectory(_preRestoreDirectory);
        foreach (var path in paths)
        {
            var target = Path.Combine(_preRestoreDirectory, Path.GetRelativePath(_folder.Path, path));
            _folder.CreateSubdirectory(Path.GetDirectoryName(target)!);
            File.Move(path, target);
        }

        // A joined seed must not have a CA directory.
        if (PathProbe.DirectoryExists(_folder.CaDirectory) && !Directory.EnumerateFileSystemEntries(_folder.CaDirectory).Any())
        {
            Directory.Delete(_folder.CaDirectory);
        }

        _messages.Add(IsDifferentInstallation
            ? $"{_folder.Path} had a different CA than the backup. Moved its keys and settings to {_preRestoreDirectory}"
            : $"Moved damaged files to {_preRestoreDirectory}: {string.Join(", ", paths.Select(path => _files[path].Path))}");
    }

    /// <summary>Rewrites secret references that point into the original data directory to use the restored files.</summary>
    private byte[] RelocateSecretPaths(string configPath, byte[] data)
    {
        var text = Encoding.UTF8.GetString(data);
        var relocated = SecretReferenceRegex().Replace(text, match =>
        {
            var original = Regex.Unescape(match.Groups["path"].Value);
            var restored = _files
                .Where(f => original.Replace('\\', '/').EndsWith($"/{f.Value.Path}", StringComparison.Ordinal))
                .OrderByDescending(f => f.Key.Length)
                .FirstOrDefault();
            if (restored.Key is null || restored.Key == original || IsStillValid(original, restored.Key, configPath))
            {
                return match.Value;
            }

            _messages.Add($"Changed file:{original} to file:{restored.Key} in {configPath}");

            // HOCON strings use JSON escaping.
            return $"\"file:{JsonEncodedText.Encode(restored.Key, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
        });

        // Return the original bytes for unchanged files to preserve their encoding.
        return relocated == text ? data : Encoding.UTF8.GetBytes(relocated);
    }

    // Paths that still exist are kept, except for secrets that `receiver add` stored next to the rules file. The backup does not record
    // its source directory, so those secrets are identified by content.
    private bool IsStillValid(string original, string restored, string configPath)
    {
        try
        {
            return PathProbe.FileExists(original)
                && (Path.GetDirectoryName(restored) != Path.GetDirectoryName(configPath)
                    || !BackupFileSet.ReadBytes(original).AsSpan().SequenceEqual(_files[restored].Data));
        }
        catch (UnauthorizedAccessException)
        {
            // The seed would not be able to read the file either.
            return false;
        }
    }
}
