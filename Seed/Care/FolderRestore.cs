using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Care;

/// <summary>
/// Restores the files of a backup into a data folder without mixing two installations.
/// </summary>
/// <remarks>
/// If the folder has the backup's CA, or none, its files are kept: they are newer, and a restore must not undo a revocation. If it has
/// another CA, as after a fresh installation, everything that the seed created there is moved aside and the backup's files are used.
/// </remarks>
internal sealed partial class FolderRestore
{
    private readonly DataFolder _folder;
    private readonly string _asideFolder;
    private readonly Dictionary<string, BackupEntry> _files;
    private readonly string[] _identityFiles;
    private readonly List<string> _messages = [];

    /// <param name="timestamp">Names the folder that replaced files are moved to.</param>
    /// <exception cref="IOException">A path in the backup leads out of the data folder.</exception>
    public FolderRestore(DataFolder folder, IEnumerable<BackupEntry> files, string timestamp)
    {
        _folder = folder;
        _asideFolder = Path.Combine(folder.Path, FolderFiles.AsidePrefix + timestamp);

        // Older backups contain lock files.
        _files = files.Where(f => FolderFiles.IsNeeded(FullPath(f))).ToDictionary(FullPath, StringComparer.Ordinal);
        _identityFiles = [Path.Combine(folder.Ca, "ca.key"), Path.Combine(folder.Ca, "ca.crt"), folder.SeedCertificate.Authority];
        var comparable = _identityFiles.Where(path => _files.ContainsKey(path) && File.Exists(path)).ToList();
        IsOtherInstallation = comparable.Count > 0 && comparable.TrueForAll(Differs);
    }

    /// <summary>Whether the folder has a different CA than the backup.</summary>
    public bool IsOtherInstallation { get; }

    /// <summary>Restores the files and returns a report in lines. If it is interrupted, running it again completes it.</summary>
    /// <param name="database">Left alone, with its log and earlier copies.</param>
    public IReadOnlyList<string> Run(string database)
    {
        MoveAside(IsOtherInstallation ? FilesOfOtherInstallation(database) : DamagedCaFiles());
        foreach (var (path, file) in _files)
        {
            if (!File.Exists(path))
            {
                _folder.Create(Path.GetDirectoryName(path)!);
                FileModes.WriteAtomically(path, IsConfig(path) ? Relocate(path, file.Data) : file.Data, (UnixFileMode)file.Mode);
            }
            else if (Differs(path))
            {
                _messages.Add($"Kept {path}, which differs from the backup's");
            }
        }

        return _messages;
    }

    private static bool IsConfig(string path) => path.EndsWith(".conf", StringComparison.Ordinal);

    // A quoted HOCON string. Only the escapes of quotes and backslashes occur in paths.
    [GeneratedRegex("""
        "file:(?<path>(?:[^"\\\n]|\\["\\])+)"
        """)]
    private static partial Regex SecretReference();

    private string FullPath(BackupEntry file)
    {
        var path = Path.GetFullPath(Path.Combine(_folder.Path, file.Path));
        return FolderFiles.IsInside(_folder.Path, path)
            ? path
            : throw new IOException($"the backup has a file that is not the data folder's: {file.Path}");
    }

    private bool Differs(string path) => !FolderFiles.ReadBytes(path).AsSpan().SequenceEqual(_files[path].Data);

    // The CA's files never change, so a difference within one installation means damage.
    private List<string> DamagedCaFiles() =>
        [.. _identityFiles.Where(path => _files.ContainsKey(path) && File.Exists(path) && Differs(path))];

    private List<string> FilesOfOtherInstallation(string database)
    {
        var created = new[] { _folder.Ca, _folder.Seed, _folder.Agents, _folder.Dashboard }
            .Where(Directory.Exists)
            .SelectMany(folder => Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
            .Where(path => !path.StartsWith(database, StringComparison.Ordinal))
            .Where(path => Path.GetFileName(path) is not ("lock" or DiskReserve.FileName));
        var replaced = _files.Keys.Where(path => File.Exists(path) && Differs(path));

        // The identity files go last, so that an interrupted restore still recognizes the other installation.
        return [.. created.Union(replaced).Where(path => !IsOfJoinedAgent(path)).OrderBy(_identityFiles.Contains)];
    }

    // The machine may already be monitored by an agent that joined with a token. It doesn't trust this folder's CA, and keeps its files.
    private bool IsOfJoinedAgent(string path) =>
        FolderFiles.IsInside(_folder.Agents, path)
        && Path.Combine(Path.GetDirectoryName(path)!, "ca.crt") is var trusted && File.Exists(trusted)
        && File.Exists(_folder.SeedCertificate.Authority)
        && !File.ReadAllBytes(trusted).AsSpan().SequenceEqual(File.ReadAllBytes(_folder.SeedCertificate.Authority));

    private void MoveAside(List<string> paths)
    {
        if (paths.Count == 0)
        {
            return;
        }

        _folder.Create(_asideFolder);
        foreach (var path in paths)
        {
            var target = Path.Combine(_asideFolder, Path.GetRelativePath(_folder.Path, path));
            _folder.Create(Path.GetDirectoryName(target)!);
            File.Move(path, target);
        }

        // A joined seed must not have this folder.
        if (Directory.Exists(_folder.Ca) && !Directory.EnumerateFileSystemEntries(_folder.Ca).Any())
        {
            Directory.Delete(_folder.Ca);
        }

        _messages.Add(IsOtherInstallation
            ? $"{_folder.Path} had a different CA than the backup. Moved its keys and settings to {_asideFolder}"
            : $"Moved CA files that differ from the backup's to {_asideFolder}");
    }

    /// <summary>Points references to secrets that were in the original data folder at their restored copies.</summary>
    private byte[] Relocate(string config, byte[] data)
    {
        var text = Encoding.UTF8.GetString(data);
        var relocated = SecretReference().Replace(text, match =>
        {
            var original = Regex.Unescape(match.Groups["path"].Value);
            var restored = _files
                .Where(f => original.EndsWith(Path.DirectorySeparatorChar + f.Value.Path, StringComparison.Ordinal))
                .OrderByDescending(f => f.Key.Length)
                .FirstOrDefault();
            if (restored.Key is null || restored.Key == original || IsStillValid(original, restored.Key, config))
            {
                return match.Value;
            }

            _messages.Add($"Changed file:{original} to file:{restored.Key} in {config}");

            // HOCON strings are escaped as in JSON.
            return $"\"file:{JsonEncodedText.Encode(restored.Key, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
        });

        // Unchanged files keep their bytes, whatever their encoding.
        return relocated == text ? data : Encoding.UTF8.GetBytes(relocated);
    }

    // A path that still exists is left as the user wrote it. Only the secrets that `Seed notify add` stores next to the rules always move
    // with them. A backup doesn't record its folder, so those are recognized by their content.
    private bool IsStillValid(string original, string restored, string config)
    {
        try
        {
            return File.Exists(original)
                && (Path.GetDirectoryName(restored) != Path.GetDirectoryName(config)
                    || !FolderFiles.ReadBytes(original).AsSpan().SequenceEqual(_files[restored].Data));
        }
        catch (UnauthorizedAccessException)
        {
            // The seed couldn't read it either.
            return false;
        }
    }
}
