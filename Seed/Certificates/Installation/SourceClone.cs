using System.Diagnostics;

namespace ClusterMonitor.Seed.Certificates.Installation;

internal static class SourceClone
{
    /// <summary>Returns the root of the clone if the program runs from its Seed/bin/CONFIGURATION/FRAMEWORK; otherwise, null.</summary>
    public static string? Find(string programDirectory)
    {
        var root = Path.GetFullPath("../../../..", programDirectory);
        var isBuildOutput = Path.GetRelativePath(root, programDirectory).StartsWith("Seed/bin/", StringComparison.Ordinal);
        return isBuildOutput && Directory.Exists(Path.Combine(root, "packaging")) ? root : null;
    }

    /// <summary>Lets a packaging script reuse this program's assemblies, unless they were compiled without optimizations.</summary>
    public static void ShareAssemblies(ProcessStartInfo script, string programDirectory)
    {
        var configuration = Path.GetFileName(Path.GetFullPath("..", programDirectory));
        script.Environment["CompiledAssemblies"] = configuration == "Release" ? programDirectory : null;
    }
}
