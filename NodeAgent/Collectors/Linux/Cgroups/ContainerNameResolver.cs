using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Resolves container IDs to names. Podman names come from the conmon command line, Kubernetes names from log file names, and Docker names
/// from a background query to the engine.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class ContainerNameResolver(string root, EnginePoller engines)
{
    // PIDs wrap around, so the lowest PID is not always the container's init process.
    private const int MaxAncestorDepth = 10;

    // Kubernetes appends 5 random characters to a pod name, truncating the prefix so that the result has at most 63 characters.
    private const int PodSuffixLength = 5;
    private const int MaxPodNameLength = 63;

    private static readonly TimeSpan MinRefreshInterval = TimeSpan.FromMinutes(1);

    private readonly CgroupProcessReader _processReader = new($"{root}/proc");

    public EnginePoller Poller => engines;

    /// <summary>Gets whether the latest attempt to name a Kubernetes container was not permitted to list the log files.</summary>
    public bool IsLogAccessDenied { get; private set; }

    /// <summary>
    /// Creates a resolver that queries the container engines through the helper, or directly if the current user has access.
    /// </summary>
    public static ContainerNameResolver Create(string root, TimeProvider time, string? crashFile, HelperClient? helper = null) =>
        new(root, EnginePoller.Create(root, time, crashFile, helper));

    /// <summary>
    /// Returns the container name without deployment-specific suffixes. Returns null while an engine response is pending, and an empty
    /// string for a pod sandbox.
    /// </summary>
    /// <param name="directory">The cgroup directory.</param>
    /// <param name="age">The time since the container was first seen.</param>
    public string? Resolve(CgroupName container, string directory, TimeSpan age) => container.Kind switch
    {
        CgroupKind.Lxc when IsProxmoxGuest(container) => ResolveFromEngine(container, age),
        CgroupKind.VirtualMachine when IsProxmoxGuest(container) => ResolveFromQemu(directory) ?? container.Id,
        _ when !container.HasOpaqueId => container.Id,
        CgroupKind.Kubernetes => ResolveFromLogs(container.Id) ?? (IsSandbox(directory) ? "" : container.FallbackName),
        CgroupKind.Podman when ResolveFromPodman(CgroupProcessReader.GetFirstPid(directory)) is { } name =>
            name.EndsWith("-infra", StringComparison.Ordinal) ? "" : name,
        _ => ResolveFromEngine(container, age),
    };

    /// <summary>Converts an engine-reported name to the name used in metric labels.</summary>
    public static string Normalize(string name) => RemoveSwarmTaskId(NameSanitizer.Sanitize(name));

    /// <summary>Removes the task ID that Docker Swarm appends to container names, as in web.1.TASKID.</summary>
    public static string RemoveSwarmTaskId(string name)
    {
        const int IdLength = 25;
        var dotIndex = name.Length - IdLength - 1;
        return dotIndex > 0 && name[dotIndex] == '.' && !name.AsSpan(dotIndex + 1).ContainsAnyExcept("abcdefghijklmnopqrstuvwxyz0123456789")
            ? name[..dotIndex]
            : name;
    }

    /// <summary>
    /// Converts POD_NAMESPACE_CONTAINER-ID.log to NAMESPACE/WORKLOAD/CONTAINER, or to NAMESPACE/WORKLOAD if the workload and container
    /// names are equal. Pods are named WORKLOAD-HASH-HASH for a Deployment, WORKLOAD-HASH for a DaemonSet, and WORKLOAD-MINUTES-HASH for a
    /// CronJob.
    /// </summary>
    public static string? ParseLogFileName(string fileName)
    {
        var end = fileName.LastIndexOf('-');
        if (end < 0 || fileName[..end].Split('_') is not [var pod, var podNamespace, var container])
        {
            return null;
        }

        var workload = GetWorkloadName(pod);
        return workload == container ? $"{podNamespace}/{workload}" : $"{podNamespace}/{workload}/{container}";
    }

    /// <summary>Returns the namespace of a Kubernetes container, or null for other containers, whose names contain no slash.</summary>
    public static string? GetNamespace(string? name) => name?.IndexOf('/') is > 0 and var length ? name[..length] : null;

    public static string GetWorkloadName(string pod)
    {
        var segments = pod.Split('-').ToList();
        var lastSegment = segments[^1];
        var isTruncated = pod.Length == MaxPodNameLength && lastSegment.Length > PodSuffixLength;
        if (segments.Count == 1 || !(isTruncated || lastSegment.Length == PodSuffixLength)
            || !IsHash(lastSegment.AsSpan(lastSegment.Length - PodSuffixLength)))
        {
            return pod;
        }

        if (isTruncated)
        {
            var prefix = lastSegment[..^PodSuffixLength];
            return IsHash(prefix) || IsNumber(prefix) ? pod[..^(lastSegment.Length + 1)] : pod[..^PodSuffixLength];
        }

        segments.RemoveAt(segments.Count - 1);
        if (segments is [_, .., var generated] && (IsScheduledTime(generated) || (generated.Length is >= 6 and <= 10 && IsHash(generated))))
        {
            segments.RemoveAt(segments.Count - 1);
        }
        else if (segments is [_, .., var schedule, var index] && IsScheduledTime(schedule) && IsNumber(index))
        {
            segments.RemoveAt(segments.Count - 2); // Keep the index in the pod name of a Kubernetes Indexed Job.
        }

        return string.Join('-', segments);

        // CronJob names include the scheduled time in minutes since the Unix epoch.
        static bool IsScheduledTime(string segment) => segment.Length >= 8 && IsNumber(segment);

        // Kubernetes generates suffixes from an alphabet without vowels.
        static bool IsHash(ReadOnlySpan<char> segment) => !segment.ContainsAnyExcept("bcdfghjklmnpqrstvwxz2456789");
    }

    private static bool IsNumber(ReadOnlySpan<char> segment) => !segment.ContainsAnyExceptInRange('0', '9');

    private bool IsProxmoxGuest(CgroupName container) => IsNumber(container.Id) && ProxmoxGuestReader.IsProxmox(root);

    private string? ResolveFromEngine(CgroupName container, TimeSpan age)
    {
        if (engines.Latest is { } snapshot)
        {
            var name = container.HasOpaqueId
                ? snapshot.Containers.GetValueOrDefault(container.Id)?.Name
                : snapshot.ProxmoxHostnames.GetValueOrDefault(container.Id);
            if (!string.IsNullOrEmpty(name))
            {
                return Normalize(name);
            }

            // A snapshot taken before the container started cannot contain its name.
            if (engines.GetAge(snapshot) < (snapshot.HasFailed ? EnginePoller.RetryInterval : age))
            {
                return container.FallbackName;
            }
        }

        engines.Refresh(MinRefreshInterval);
        return null;
    }

    /// <summary>Reads the VM name from the QEMU arguments, for example "-name web,debug-threads=on".</summary>
    private string? ResolveFromQemu(string directory) => _processReader.GetCommandLines(directory)
        .Select(args => args.SkipWhile(arg => arg != "-name").ElementAtOrDefault(1)?.Split(',')[0])
        .Where(name => !string.IsNullOrEmpty(name))
        .Select(name => NameSanitizer.Sanitize(name!))
        .FirstOrDefault();

    private string? ResolveFromLogs(string id)
    {
        var directory = $"{root}/var/log/containers";
        try
        {
            var log = Directory.EnumerateFiles(directory, $"*-{id}.log").FirstOrDefault();
            IsLogAccessDenied = false;
            return log is null ? null : ParseLogFileName(Path.GetFileName(log));
        }
        catch (UnauthorizedAccessException)
        {
            IsLogAccessDenied = true;
            return null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Reads the name from the -n argument of conmon, the parent of the container's init process.</summary>
    private string? ResolveFromPodman(string? pid)
    {
        for (var depth = 0; depth < MaxAncestorDepth && pid is not null; depth++)
        {
            pid = _processReader.GetParentPid(pid);
            var args = _processReader.GetCommandLine(pid);
            var optionIndex = Array.IndexOf(args, "-n");
            if (Path.GetFileName(args[0]) == "conmon" && optionIndex > 0 && optionIndex + 1 < args.Length)
            {
                return NameSanitizer.Sanitize(Encoding.UTF8.GetBytes(args[optionIndex + 1]));
            }
        }

        return null;
    }

    /// <summary>Detects a pod sandbox, which contains a pause process under containerd and, by default, no process under CRI-O.</summary>
    private bool IsSandbox(string directory) =>
        CgroupProcessReader.GetFirstPid(directory) is not { } firstPid
            || _processReader.GetCommandLine(firstPid)[0] is "/pause" or "/usr/bin/pause";
}
