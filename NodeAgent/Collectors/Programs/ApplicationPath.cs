using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>Finds the part of a path that identifies an application and stays the same when the application is deployed again.</summary>
internal static partial class ApplicationPath
{
    private static readonly HashSet<string> ScriptExtensions = CreateSet(
        ".py .pyc .pyz .js .mjs .cjs .ts .mts .jar .war .dll .php .phar .rb .ru .pl .psgi .sh .lua .r");

    /// <summary>The directories of the operating system, of build tools and of deployment tools.</summary>
    private static readonly HashSet<string> GenericDirectories = CreateSet(
        "bin sbin lib lib64 libs libexec share usr local opt srv var etc run mnt data home users root nix store snap spool www html "
        + "public app apps code src source dist build builds out output target release releases versions revisions debug publish "
        + "linux-x64 linux-arm64 standalone current latest live blue green deploy deployments venv env envs node_modules "
        + "site-packages dist-packages vendor gems");

    /// <summary>The directories that tell the parts of one application apart, but occur in many applications.</summary>
    private static readonly HashSet<string> ComponentDirectories = CreateSet(
        "api backend client cron frontend jobs scripts server service tools web worker workers");

    /// <summary>The subdirectories of these belong to a library or a release, so they matter only if nothing precedes them.</summary>
    private static readonly HashSet<string> LibraryDirectories = CreateSet("node_modules site-packages dist-packages vendor");

    private static readonly HashSet<string> ReleaseDirectories = CreateSet("releases versions revisions");

    public static bool IsScriptFile(string path) => ScriptExtensions.Contains(Path.GetExtension(path));

    /// <summary>Determines whether the name of a directory says nothing about the application in it.</summary>
    public static bool IsGeneric(string directory) => GetStableName(directory).Length == 0;

    /// <summary>Removes a version, date or commit from a file name, as in <c>shop-1.4.2-SNAPSHOT.jar</c>.</summary>
    public static string RemoveRelease(string file) => ReleaseInFileName().Replace(file, "");

    /// <summary>Returns the innermost directory that identifies an application, or an empty string.</summary>
    public static string FindApplication(string directory)
    {
        List<string> segments = [];
        foreach (var segment in directory.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (segment == ".." && segments.Count > 0)
            {
                segments.RemoveAt(segments.Count - 1);
            }
            else if (segment != ".")
            {
                segments.Add(segment);
            }
        }

        var application = "";
        var parent = "";
        foreach (var segment in segments)
        {
            if (application.Length > 0 && (LibraryDirectories.Contains(segment) || segment.StartsWith('.')))
            {
                break;
            }

            var isSkipped = parent is "home" or "Users" || (application.Length > 0 && ReleaseDirectories.Contains(parent));
            if (!isSkipped && GetStableName(segment) is { Length: > 0 } name)
            {
                application = application.Length > 0 && ComponentDirectories.Contains(name) ? $"{application}/{name}" : name;
            }

            parent = segment;
        }

        return application;
    }

    private static string GetStableName(string directory)
    {
        var name = ReleaseInDirectoryName().Replace(directory, "");
        var isGeneric = GenericDirectories.Contains(name) || GenericDirectories.Contains(directory)
            || GeneratedDirectory().IsMatch(name) || Interpreter.Find(name) is not null;
        return isGeneric ? "" : name;
    }

    private static HashSet<string> CreateSet(string words) => new(words.Split(' '), StringComparer.OrdinalIgnoreCase);

    [GeneratedRegex(
        """
        [-_@] ( v? \d+ (\.\d+)+ ([-.+]? (SNAPSHOT | RELEASE | Final | (rc|alpha|beta|v) \.? \d*))?
              | \d{4}-\d\d-\d\d
              | g? (?=[a-f]*\d) [0-9a-f]{6,} )
        (?= [-_.+] | \z)
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex ReleaseInFileName();

    /// <summary>Matches the hash of a Nix store path, and suffixes such as "-42", "_v2", "-a1b2c3d" and the number of "job0042".</summary>
    [GeneratedRegex(@"\A[0-9a-z]{32}-|[-_.@](v?\d+(?![a-z]{2})|(?=[a-f]*\d)[0-9a-f]{7,}|(blue|green)\z).*|\d{4,}\z")]
    private static partial Regex ReleaseInDirectoryName();

    /// <summary>Matches hidden and temporary directories, drives, versions, commits and .NET target frameworks.</summary>
    [GeneratedRegex(@"\A(\..*|tmp.*|\w:|Program Files.*|(v|r|net)?\d+([^a-z].*)?|(?=[a-f]*\d)[0-9a-f]{6,}|)\z")]
    private static partial Regex GeneratedDirectory();
}
