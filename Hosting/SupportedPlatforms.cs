namespace ClusterMonitor.Hosting;

/// <summary>The features that depend on the operating system, and the errors that name their alternatives.</summary>
public static class SupportedPlatforms
{
    /// <summary>Reports an unsupported operating system. Must be called before anything that calls into it.</summary>
    /// <returns>True if the program can run.</returns>
    public static bool Check(TextWriter error)
    {
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows())
        {
            return true;
        }

        error.WriteLine(
            $"{CliProgram.Name}: this operating system is not supported; run ClusterMonitor on Linux or Windows, for example in a virtual "
                + "machine, and use its web UI or SSH from this computer");
        return false;
    }

    /// <exception cref="UserError">This seed runs on Windows.</exception>
    public static void EnsureSeveralSeedsAreSupported()
    {
        if (OperatingSystem.IsWindows())
        {
            throw new UserError(
                "a cluster with several seeds is not supported on Windows; run all of its seeds on Linux, "
                    + "where `clustermonitor restore` also accepts a backup from Windows");
        }
    }
}
