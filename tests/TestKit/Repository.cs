namespace ClusterMonitor.TestKit;

/// <summary>Provides access to the files in the repository, excluding build output and tool directories.</summary>
public static class Repository
{
    private static readonly string[] ExcludedDirectories =
    [
        ".git", "bin", "obj", "artifacts", "data", "TestResults", "BenchmarkDotNet.Artifacts", "__pycache__", ".vs", ".vscode",
    ];

    private static readonly string Root = RepositoryPaths.Root;

    /// <summary>Gets the file paths relative to the repository root, with forward slashes.</summary>
    public static IReadOnlyList<string> Files { get; } = EnumerateFiles(new DirectoryInfo(Root)).ToList();

    public static IEnumerable<string> Sources => Files.Where(f => f.EndsWith(".cs", StringComparison.Ordinal));

    /// <summary>Gets the JavaScript files of the web UI.</summary>
    public static IEnumerable<string> Scripts => Files.Where(f => f.EndsWith(".js", StringComparison.Ordinal));

    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    public static string[] ReadLines(string path) => File.ReadAllLines(Path.Combine(Root, path));

    public static bool Exists(string path)
    {
        var fullPath = Path.Combine(Root, path);
        return File.Exists(fullPath) || Directory.Exists(fullPath);
    }

    private static IEnumerable<string> EnumerateFiles(DirectoryInfo folder)
    {
        foreach (var entry in folder.EnumerateFileSystemInfos().OrderBy(e => e.Name, StringComparer.Ordinal))
        {
            if (entry is DirectoryInfo subdirectory)
            {
                if (!ExcludedDirectories.Contains(subdirectory.Name) && subdirectory.LinkTarget is null)
                {
                    foreach (var file in EnumerateFiles(subdirectory))
                    {
                        yield return file;
                    }
                }
            }
            else
            {
                yield return Path.GetRelativePath(Root, entry.FullName).Replace('\\', '/');
            }
        }
    }
}

/// <summary>Reports all violations of a rule in a single assertion message.</summary>
public static class Violations
{
    public static void AssertNone(IEnumerable<string> violations)
    {
        var list = violations.ToList();
        Assert.True(list.Count == 0, string.Join(Environment.NewLine, list));
    }
}
