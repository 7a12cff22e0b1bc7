using System.Runtime.CompilerServices;

namespace ClusterMonitor.Tests;

/// <summary>Locates the repository from the compile-time path of this source file.</summary>
internal static class RepositoryPaths
{
    public static string Root { get; } = Path.GetDirectoryName(Path.GetDirectoryName(GetSourceFilePath()))!;

    private static string GetSourceFilePath([CallerFilePath] string file = "") => file;
}
