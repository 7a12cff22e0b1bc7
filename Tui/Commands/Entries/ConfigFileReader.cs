using Hocon;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Reads the files, directories and standard input of <c>config apply</c>, with the environment of the command.</summary>
internal static class ConfigFileReader
{
    public const string StandardInput = "-";

    private const int MaxFiles = 20_000;

    /// <summary>Hidden files are skipped by default. An unreadable directory is an error, because its entries would be pruned.</summary>
    private static readonly EnumerationOptions SearchOptions = new()
    {
        RecurseSubdirectories = true,
        MaxRecursionDepth = 100,
        IgnoreInaccessible = false,
    };

    /// <exception cref="HoconException">A file is invalid or cannot be read.</exception>
    public static ConfigDocument Read(ProgramContext context, IEnumerable<string> paths)
    {
        var document = new ConfigDocument();
        foreach (var file in paths.SelectMany(FindFiles))
        {
            document.Add(Parse(context, file));
        }

        return document;
    }

    /// <exception cref="HoconException">The file is invalid or cannot be read.</exception>
    public static HoconObject Parse(ProgramContext context, string file)
    {
        if (file == StandardInput)
        {
            const string Source = "stdin";
            var text = TextFile.Read(context.OpenInput(), HoconFile.MaxLength)
                ?? throw new HoconException(new(Source, 0, 0), $"the input exceeds the limit of {HoconFile.MaxLength} characters");
            return HoconReader.Read(
                text.Replace("\r\n", "\n", StringComparison.Ordinal), Source, environment: context.Environment.GetValueOrDefault);
        }

        using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
        return HoconFile.ReadStrictly(file, context.Environment.GetValueOrDefault);
    }

    public static List<string> FindFiles(string path)
    {
        using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
        if (path == StandardInput || !Directory.Exists(path))
        {
            return [path];
        }

        try
        {
            var entries = Directory.EnumerateFiles(path, "*", SearchOptions).Take(MaxFiles + 1).Order(StringComparer.Ordinal).ToList();
            if (entries.Count > MaxFiles)
            {
                throw CreateError($"the directory has more than {MaxFiles} files; name a subdirectory, or combine the files");
            }

            if (entries.Find(entry => File.ResolveLinkTarget(entry, returnFinalTarget: true) is { Exists: false }) is { } link)
            {
                throw CreateError($"the target of the link {link} does not exist; restore it, or delete the link");
            }

            var files = entries.FindAll(entry => entry.EndsWith(".conf", StringComparison.OrdinalIgnoreCase));
            return files.Count > 0 ? files : throw CreateError("the directory has no files that end in .conf");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CreateError($"cannot read the directory: {e.Message}");
        }

        HoconException CreateError(string problem) => new(new HoconOrigin(path, 0, 0), problem);
    }
}
