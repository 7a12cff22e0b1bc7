namespace Hocon;

/// <summary>The reader's only access to the disk: a file with its includes.</summary>
public static class HoconFile
{
    /// <summary>Reads a file and its includes. Messages name files as they were given, included ones by their relative path.</summary>
    /// <param name="environment">Looks up substitutions that the file does not define.</param>
    /// <param name="fallback">Settings below it, or null.</param>
    /// <exception cref="HoconException">It is malformed or can't be read.</exception>
    public static HoconObject Read(string path, Func<string, string?> environment, HoconObject? fallback = null) =>
        Read(path, environment, fallback, beforeRead: null);

    /// <inheritdoc cref="Read(string, Func{string, string?}, HoconObject?)"/>
    /// <param name="beforeRead">Called with the path of the file and of each include that exists. It throws to reject the file.</param>
    public static HoconObject Read(string path, Func<string, string?> environment, HoconObject? fallback, Action<string>? beforeRead)
    {
        path = AtHome(path, environment);
        var text = Load(path, beforeRead) ?? throw new HoconException(new HoconOrigin(path, 0, 0), "no such file");
        return HoconReader.Read(
            text,
            Normalise(path),
            (including, requested) => Include(including, AtHome(requested, environment), beforeRead),
            environment,
            fallback);
    }

    private static string AtHome(string path, Func<string, string?> environment)
    {
        var whole = HomePath.Expand(path, environment, out var problem);
        return problem is null ? whole : throw new HoconException(new HoconOrigin(path, 0, 0), $"this path {problem}");
    }

    private static HoconSource? Include(string including, string requested, Action<string>? beforeRead)
    {
        var path = Path.Combine(Path.GetDirectoryName(including) ?? "", requested);
        string[] candidates = Path.HasExtension(path) ? [path] : [path, path + ".conf", path + ".json"];
        return candidates
            .Select(c => Load(c, beforeRead) is { } text ? new HoconSource(Normalise(c), text) : null)
            .FirstOrDefault(s => s is not null);
    }

    // A circle shows by names, so ./a and a must be one; a relative name stays relative, as people wrote it.
    private static string Normalise(string path) =>
        Path.IsPathRooted(path) ? Path.GetFullPath(path) : Path.GetRelativePath(".", path);

    private static string? Load(string path, Action<string>? beforeRead)
    {
        try
        {
            if (!File.Exists(path))
            {
                return Directory.Exists(path) ? throw Unreadable(path, "it is a folder") : null;
            }

            beforeRead?.Invoke(path);
            return TextFile.Read(path, HoconLimits.TextLength)
                ?? throw Unreadable(path, $"it is longer than {HoconLimits.TextLength} characters, far too long for a configuration");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw Unreadable(path, e is UnauthorizedAccessException ? "permission denied; make it readable for this user" : e.Message);
        }
    }

    private static HoconException Unreadable(string path, string why) => new(new HoconOrigin(path, 0, 0), $"can't read this file: {why}");
}
