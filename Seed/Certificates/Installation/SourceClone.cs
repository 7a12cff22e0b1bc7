using System.Diagnostics;

namespace ClusterMonitor.Seed.Certificates.Installation;

internal static class SourceClone
{
    private static readonly string[] Projects = ["Seed", "NodeAgent", "Tui", "Client", "Hosting", "Messages", "hocon"];

    /// <summary>Returns the root of the clone if the program runs from its Seed/bin/CONFIGURATION/FRAMEWORK; otherwise, null.</summary>
    public static string? Find(string programDirectory)
    {
        var root = Path.GetFullPath("../../../..", programDirectory);
        var isBuildOutput = Path.GetRelativePath(root, programDirectory).Split(Path.DirectorySeparatorChar) is ["Seed", "bin", _, ..];
        return isBuildOutput && PathProbe.GetKind(Path.Combine(root, "packaging")) == PathKind.Directory ? root : null;
    }

    /// <summary>Determines whether a source has been changed, added or deleted, by the same rule as the shell launcher.</summary>
    public static bool HasChangedSince(string clone, DateTime builtUtc)
    {
        var root = new DirectoryInfo(clone);
        return Projects.SelectMany(project => new DirectoryInfo(Path.Combine(clone, project)).EnumerateFileSystemInfos())
            .Concat(root.EnumerateFiles("Directory.*"))
            .Concat(root.EnumerateFiles("global.json"))
            .Any(HasChanged);

        bool HasChanged(FileSystemInfo entry) => entry.Name is not ("bin" or "obj" or "data")
            && (entry.LastWriteTimeUtc > builtUtc
                || (entry is DirectoryInfo directory && directory.EnumerateFileSystemInfos().Any(HasChanged)));
    }

    /// <summary>
    /// Determines whether another program runs from the directory on Windows. Every command loads the tested library to parse its
    /// arguments, so the caller must not have done so.
    /// </summary>
    public static bool IsUsedByAnotherProcess(string programDirectory)
    {
        try
        {
            File.OpenHandle(Path.Combine(programDirectory, "System.CommandLine.dll"), FileMode.Open, FileAccess.Write).Dispose();
            return false;
        }
        catch (IOException e)
        {
            return e is not FileNotFoundException;
        }
    }

    /// <summary>Lets a packaging script reuse this program's assemblies, unless they were compiled without optimizations.</summary>
    public static void ShareAssemblies(ProcessStartInfo script, string programDirectory)
    {
        var configuration = Path.GetFileName(Path.GetFullPath("..", programDirectory));
        script.Environment["CompiledAssemblies"] = configuration == "Release" ? programDirectory : null;
    }
}
