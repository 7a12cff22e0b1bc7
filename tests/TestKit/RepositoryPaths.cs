using System.Runtime.CompilerServices;

namespace ClusterMonitor.TestKit;

/// <summary>Locates the repository from the compile-time path of this source file.</summary>
public static class RepositoryPaths
{
    public static string Root { get; } = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(GetSourceFilePath())!, "..", ".."));

    private static string GetSourceFilePath([CallerFilePath] string file = "") => file;
}
