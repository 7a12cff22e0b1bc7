using System.Security.Cryptography;
using static ClusterMonitor.Seed.ControlPlane.Store.SharedFile;

namespace ClusterMonitor.Seed.Configuration.Mirroring;

/// <summary>
/// A config file together with the includes and secret files that it references within its directory tree. Paths are relative, so a bundle
/// can be written to a different directory on another seed.
/// </summary>
/// <param name="Files">The file contents, keyed by relative path. The key of the config file is an empty string.</param>
internal sealed record FileBundle(ImmutableSortedDictionary<string, string> Files)
{
    /// <summary>The maximum total length in characters, chosen to keep an entry below the maximum frame size between seeds.</summary>
    public const int MaxLength = 1_000_000;

    public string Hash { get; } = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(
        string.Concat(Files.OrderBy(f => f.Key, StringComparer.Ordinal).Select(f => $"{f.Key}\n{f.Value.Length}\n{f.Value}")))), 0, 16);

    /// <summary>Reads a config file, even if it is malformed.</summary>
    /// <param name="references">The secret references in the file, including those that are not part of the bundle.</param>
    /// <param name="previousPath">
    /// The previous path of the file. Secret references to the previous directory are resolved against the current directory of the file.
    /// </param>
    /// <returns>The bundle, or null if the file does not exist.</returns>
    /// <exception cref="UserError">The files exceed <see cref="MaxLength"/>.</exception>
    public static FileBundle? Read(
        string path, Func<string, string?> environment, out IReadOnlyList<Secret> references, string? previousPath = null)
    {
        references = [];
        if (!PathProbe.FileExists(path))
        {
            return null;
        }

        var paths = new List<string> { path };
        try
        {
            references = [.. FindSecrets(HoconFile.ReadChecked(path, environment, fallback: null, paths.Add)).Distinct()];
            paths.AddRange(references.Select(s => s.FilePath).OfType<string>().Where(secret => !secret.Any(char.IsControl))
                .Select(Relocate)
                .Where(secret => IsContained(GetKey(path, secret)) && PathProbe.FileExists(secret)));
        }
        catch (HoconException)
        {
            // A malformed file still counts as a local change. Validation reports the error before the bundle is shared.
        }

        var files = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var file in paths.Select(Path.GetFullPath).Distinct())
        {
            var key = GetKey(path, file);
            if (IsContained(key))
            {
                var text = TextFile.Read(file, MaxLength - files.Values.Sum(t => t.Length))
                    ?? throw new UserError($"the file and its includes exceed the limit of {MaxLength:N0} characters");
                files[key] = text.Replace(GetSecretPrefix(path), DirectoryPlaceholder, StringComparison.Ordinal)
                    .Replace(GetSecretPrefix(previousPath ?? path), DirectoryPlaceholder, StringComparison.Ordinal);
            }
        }

        return new FileBundle(files.ToImmutable());

        string Relocate(string secret) =>
            previousPath is not null && !IsContained(GetKey(path, secret)) && GetKey(previousPath, secret) is var key && IsContained(key)
                ? GetPath(path, key)
                : secret;
    }

    public IEnumerable<string> GetPaths(string path) => Files.Keys.Select(key => GetPath(path, key));

    /// <summary>Returns true if <see cref="Write"/> would replace a file that has different content.</summary>
    public bool WouldOverwrite(string path, string suffix) => Files.Any(f => GetPath(path, f.Key) + suffix is var file
        && PathProbe.FileExists(file)
        && TextFile.Read(file, 2 * MaxLength) != f.Value.Replace(DirectoryPlaceholder, GetSecretPrefix(path), StringComparison.Ordinal));

    /// <summary>Writes the files. The config file is written last, because its timestamp triggers the reload.</summary>
    /// <param name="suffix">Appended to each file name, or an empty string to replace the files.</param>
    public void Write(string path, string suffix = "")
    {
        foreach (var (key, text) in Files.Where(f => IsContained(f.Key)).OrderByDescending(f => f.Key, StringComparer.Ordinal))
        {
            var file = new FileInfo(GetPath(path, key) + suffix);
            var target = file.LinkTarget is null ? file.FullName : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
            if (!PathProbe.DirectoryExists(Path.GetDirectoryName(target)))
            {
                FileModes.CreateFolder(Path.GetDirectoryName(target)!, FileModes.OwnerFolder);
            }

            FileModes.WriteAtomically(
                target,
                Encoding.UTF8.GetBytes(text.Replace(DirectoryPlaceholder, GetSecretPrefix(path), StringComparison.Ordinal)),
                PathProbe.FileExists(target) && !OperatingSystem.IsWindows() ? File.GetUnixFileMode(target) : FileModes.OwnerFile);
        }
    }

    private static string GetPath(string path, string key) => key.Length == 0 ? path : Path.Combine(GetDirectory(path), key);

    private static IEnumerable<Secret> FindSecrets(HoconObject file) =>
        file.GetDescendants().Select(field => field.Value).OfType<HoconScalar>().Select(value => Secret.TryParse(value.Text))
            .OfType<Secret>();
}
