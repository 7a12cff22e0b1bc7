using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Certificates.Installation;

/// <summary>
/// Provides the agent archives that were packaged with the seed, or builds them on demand if the seed runs from a clone. This type is
/// thread-safe.
/// </summary>
/// <param name="programDirectory">The directory that contains the seed's assemblies.</param>
internal sealed class AgentArchiveProvider(string programDirectory, TimeProvider time, ILogger<AgentArchiveProvider> logger) : IDisposable
{
    private readonly Dictionary<string, AgentBuild> _builds = [];

    /// <summary>Starts building the agent for this host's architecture if necessary. Returns a note for the user, or null.</summary>
    public string? StartBuild() => GetArchive(RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64") switch
    {
        { Status: HttpStatusCode.ServiceUnavailable } =>
            "The seed has started building the Linux agent, which takes a minute or two and requires NuGet. "
                + "The install command waits for it, and shows its progress or error.",
        { Status: HttpStatusCode.InternalServerError } failure => failure.Text.TrimEnd(),
        _ => null,
    };

    public DownloadResponse GetChecksum(string architecture)
    {
        var response = GetArchive(architecture);
        return response.FilePath is { } path ? new DownloadResponse(HttpStatusCode.OK, File.ReadAllText(path + ".sha256")) : response;
    }

    public DownloadResponse GetArchive(string architecture)
    {
        if (architecture is not ("amd64" or "arm64"))
        {
            return new DownloadResponse(HttpStatusCode.NotFound, "the architecture must be amd64 or arm64\n");
        }

        var fileName = $"agent-{architecture}.tar.gz";
        var packaged = Path.Combine(programDirectory, "agents", fileName);
        if (PathProbe.FileExists(packaged))
        {
            return CreateFileResponse(packaged);
        }

        if (SourceClone.Find(programDirectory) is { } clone)
        {
            if (OperatingSystem.IsWindows())
            {
                return GetPrebuilt(architecture, Path.Combine(clone, "artifacts", "agents", fileName));
            }

            var script = Path.Combine(clone, "packaging", "build-agent.sh");
            return GetOrBuild(script, architecture, Path.Combine(clone, "artifacts", "agents", fileName));
        }

        return new DownloadResponse(
            HttpStatusCode.NotFound,
            $"this seed was built without an agent for {architecture}; install the agent package on this host and run this command again, "
                + "or install a seed package that packaging/build.sh built without --arch and --only\n");
    }

    public void Dispose()
    {
        lock (_builds)
        {
            foreach (var build in _builds.Values)
            {
                build.Dispose();
            }

            _builds.Clear();
        }
    }

    private static DownloadResponse CreateFileResponse(string path) => new(HttpStatusCode.OK, "") { FilePath = path };

    /// <summary>The build needs a Unix shell and file modes.</summary>
    private static DownloadResponse GetPrebuilt(string architecture, string archive) =>
        PathProbe.FileExists(archive) && PathProbe.FileExists(archive + ".sha256")
            ? CreateFileResponse(archive)
            : new DownloadResponse(
                HttpStatusCode.InternalServerError,
                "a seed that runs from a clone on Windows cannot build the Linux agent; use the seed's Windows installer, or run "
                    + $"`packaging/build-agent.sh {architecture} DIR` in a clone on Linux or WSL, "
                    + $"and copy the files in DIR to {Path.GetDirectoryName(archive)}\n");

    private DownloadResponse GetOrBuild(string script, string architecture, string archive)
    {
        lock (_builds)
        {
            if (File.GetLastWriteTimeUtc(archive) >= Directory.GetFiles(programDirectory, "*.dll").Max(File.GetLastWriteTimeUtc))
            {
                return CreateFileResponse(archive);
            }

            if (!_builds.TryGetValue(architecture, out var build) || build.CanRetry)
            {
                build?.Dispose();
                build = new AgentBuild(script, architecture, Path.GetDirectoryName(archive)!, programDirectory, time, logger);
                _builds[architecture] = build;
            }

            return build.Error is { } error
                ? new DownloadResponse(HttpStatusCode.InternalServerError, $"the seed failed to build the agent: {error}\n")
                : new DownloadResponse(HttpStatusCode.ServiceUnavailable, build.DescribeProgress() + "\n");
        }
    }
}
