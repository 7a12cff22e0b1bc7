using System.Text.Json;
using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>The last valid version of a config file, shared by all seeds.</summary>
/// <param name="Files">
/// The contents of the config file, its includes and its secret files, keyed by relative path. The key of the config file is an empty
/// string.
/// </param>
/// <param name="Ancestors">The hashes of the versions that it replaced, newest first.</param>
internal sealed partial record SharedFile(ImmutableSortedDictionary<string, string> Files, ImmutableArray<string> Ancestors)
{
    public const string Kind = "files";
    public const string RulesName = "rules.conf";
    public const string ChecksName = "checks.conf";

    /// <summary>Replaces the config directory in secret references, because the directory can differ between seeds.</summary>
    public const string DirectoryPlaceholder = "file:{directory}/";

    /// <exception cref="JsonException">The entry is corrupt.</exception>
    public static SharedFile Parse(ConfigEntry entry) =>
        JsonSerializer.Deserialize(entry.Body!, JsonContext.Default.SharedFile) ?? throw new JsonException();

    /// <summary>Returns the overrides that make <see cref="HoconFile.ReadWithOverrides"/> read the stored version of a file.</summary>
    /// <returns>The overrides, or null if the stored version is missing or corrupt.</returns>
    public static Func<string, string?>? GetOverrides(ConfigSnapshot snapshot, string name, string path) =>
        Find(snapshot, name) is { } shared ? file => shared.GetText(path, file) : null;

    /// <summary>Returns the stored version of a file, or null if it is missing or corrupt.</summary>
    public static SharedFile? Find(ConfigSnapshot snapshot, string name)
    {
        try
        {
            return snapshot.Find(Kind, name) is { } entry ? Parse(entry) : null;
        }
        catch (JsonException)
        {
            // Ignore this error, because the caller reports the error for the local file.
            return null;
        }
    }

    public static string GetDirectory(string path) => Path.GetDirectoryName(Path.GetFullPath(path))!;

    /// <summary>Returns the key in <see cref="Files"/> of a file that the config file references.</summary>
    public static string GetKey(string path, string file) =>
        Path.GetFullPath(file) == Path.GetFullPath(path) ? "" : Path.GetRelativePath(GetDirectory(path), file).Replace('\\', '/');

    public static bool IsContained(string key) => !Path.IsPathRooted(key) && !key.Split('/', '\\').Contains("..");

    // Backslashes are escaped in quoted HOCON strings.
    public static string GetSecretPrefix(string path) =>
        $"file:{GetDirectory(path)}{Path.DirectorySeparatorChar}".Replace(@"\", @"\\", StringComparison.Ordinal);

    public string Serialize() => JsonSerializer.Serialize(this, JsonContext.Default.SharedFile);

    private string? GetText(string path, string file)
    {
        // The parser tries an include without an extension first, which fails if its directory is inaccessible.
        var key = GetKey(path, file);
        string[] keys = key.Length == 0 || Path.HasExtension(key) ? [key] : [key, key + ".conf", key + ".json"];
        if (Array.Find(keys, Files.ContainsKey) is { } storedKey)
        {
            return Files[storedKey].Replace(DirectoryPlaceholder, GetSecretPrefix(path), StringComparison.Ordinal);
        }

        // An include that was created after this version is treated as empty.
        return IsContained(key) && PathProbe.GetKind(file) is PathKind.File or PathKind.Inaccessible ? "" : null;
    }

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(SharedFile))]
    private sealed partial class JsonContext : JsonSerializerContext;
}
