namespace Hocon;

/// <summary>Reads HOCON files and their includes from disk.</summary>
public static class HoconFile
{
    /// <summary>The hint for errors that a Windows path can cause, because a backslash starts an escape sequence.</summary>
    public const string BackslashHint = "in a Windows path, use forward slashes or double each backslash";

    /// <summary>Gets the maximum length of a file in UTF-16 code units, which is lower for a program with a small heap.</summary>
    public static int MaxLength => (int)Math.Min(HoconLimits.MaxTextLength, Parsing.HoconBudget.ForCurrentHeap().MaxSize);

    /// <summary>
    /// Reads a file and its includes. Error messages show the file's path as specified and use relative paths for included files.
    /// </summary>
    /// <param name="environment">Resolves substitutions that the file does not define.</param>
    /// <param name="fallback">The settings that the file overrides, or null.</param>
    /// <exception cref="HoconException">The file is malformed or cannot be read.</exception>
    public static HoconObject Read(string path, Func<string, string?> environment, HoconObject? fallback = null) =>
        ReadChecked(path, environment, fallback, beforeRead: null);

    /// <inheritdoc cref="Read"/>
    /// <param name="beforeRead">
    /// Called with the path of the file and of each existing include before it is read. The callback can throw to reject the file.
    /// </param>
    public static HoconObject ReadChecked(
        string path, Func<string, string?> environment, HoconObject? fallback, Action<string>? beforeRead) =>
            Parse(path, environment, fallback, file => Load(file, beforeRead));

    /// <inheritdoc cref="Read"/>
    /// <param name="getOverride">Returns the text to use for the file or include at a path, or null to read it from disk.</param>
    public static HoconObject ReadWithOverrides(
        string path, Func<string, string?> environment, HoconObject? fallback, Func<string, string?>? getOverride) =>
        Parse(path, environment, fallback, file => getOverride?.Invoke(file) ?? Load(file, beforeRead: null));

    /// <summary>
    /// Like <see cref="Read"/>, but the result does not depend on the checkout: a missing include is an error, and the lines of a
    /// multiline string always end with a line feed.
    /// </summary>
    public static HoconObject ReadStrictly(string path, Func<string, string?> environment) => Parse(
        path,
        environment,
        fallback: null,
        file => Load(file, beforeRead: null)?.Replace("\r\n", "\n", StringComparison.Ordinal),
        requiresIncludes: true);

    private static HoconObject Parse(
        string path, Func<string, string?> environment, HoconObject? fallback, Func<string, string?> load, bool requiresIncludes = false)
    {
        path = ExpandHomePath(path, environment);
        var text = load(path) ?? throw new HoconException(new HoconOrigin(path, 0, 0), "file not found");
        return HoconReader.Read(text, NormalizePath(path), Include, environment, fallback);

        HoconSource? Include(string including, string requested)
        {
            var source = ResolveInclude(including, ExpandHomePath(requested, environment), load);
            return source is null && requiresIncludes
                ? throw new HoconException(new HoconOrigin(including, 0, 0), $"the included file \"{requested}\" was not found")
                : source;
        }
    }

    private static string ExpandHomePath(string path, Func<string, string?> environment)
    {
        var expanded = HomePath.Expand(path, environment, out var error);
        return error is null ? expanded : throw new HoconException(new HoconOrigin(path, 0, 0), $"path {error}");
    }

    private static HoconSource? ResolveInclude(string including, string requested, Func<string, string?> load)
    {
        var path = Path.Combine(Path.GetDirectoryName(including) ?? "", requested);
        string[] candidates = Path.HasExtension(path) ? [path] : [path, path + ".conf", path + ".json"];
        return candidates
            .Select(c => load(c) is { } text ? new HoconSource(NormalizePath(c), text) : null)
            .FirstOrDefault(s => s is not null);
    }

    // Include cycles are detected by name, so ./a and a must normalize to the same string. Relative paths stay relative for error messages.
    private static string NormalizePath(string path) =>
        Path.IsPathRooted(path) ? Path.GetFullPath(path) : Path.GetRelativePath(".", path);

    private static string? Load(string path, Action<string>? beforeRead)
    {
        try
        {
            // File.Exists also returns false for an inaccessible file. Attributes is -1 only if the file was not found.
            var attributes = path.Length == 0 ? (FileAttributes)(-1) : new FileInfo(path).Attributes;
            if (attributes == (FileAttributes)(-1))
            {
                return null;
            }

            if (attributes.HasFlag(FileAttributes.Directory))
            {
                throw CreateReadException(path, "the path is a directory");
            }

            beforeRead?.Invoke(path);
            return TextFile.Read(path, MaxLength)
                ?? throw CreateReadException(path, $"the file exceeds the limit of {MaxLength} characters");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw CreateReadException(path, e switch
            {
                UnauthorizedAccessException => "permission denied; grant the current user read access",
                FileNotFoundException or DirectoryNotFoundException when new FileInfo(path).LinkTarget is { } target =>
                    $"it is a symbolic link to {target}, which does not exist",
                _ => e.Message,
            });
        }
    }

    private static HoconException CreateReadException(string path, string reason) =>
        new(new HoconOrigin(path, 0, 0), $"cannot read file: {reason}");
}
