using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Names of containers by their ids. Podman's are in the command line of the process that watches the container, those of Kubernetes in the
/// names of its log files. Docker's only the engine knows, which is asked in the background.
/// </summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed class ContainerNames(string root, EnginePoller engines)
{
    // The lowest process id is not always the first process: the numbers start over.
    private const int MostParents = 10;

    // Kubernetes appends 5 random characters to a pod's name, and first cuts the name so that the result has at most 63.
    private const int PodSuffixLength = 5;
    private const int MaxPodNameLength = 63;

    private static readonly TimeSpan MostOften = TimeSpan.FromMinutes(1);

    private readonly CgroupProcesses _processes = new($"{root}/proc");

    public EnginePoller Engines => engines;

    /// <summary>The names of this machine, by the helper, or directly where this user may ask the engines.</summary>
    public static ContainerNames Of(string root, TimeProvider time) => new(root, EnginePoller.Create(root, time));

    /// <summary>
    /// The name of a container, without what changes with each deployment. Null: the engine has yet to answer. Empty: it only holds the
    /// network of a pod.
    /// </summary>
    /// <param name="folder">Its cgroup.</param>
    /// <param name="age">How long it has been known.</param>
    public string? Of(CgroupName container, string folder, TimeSpan age) => container.Kind switch
    {
        CgroupKind.Lxc when IsProxmoxGuest(container) => OfEngine(container, age),
        CgroupKind.VirtualMachine when IsProxmoxGuest(container) => OfQemu(folder) ?? container.Id,
        _ when !container.HasNumber => container.Id,
        CgroupKind.Kubernetes => OfLogs(container.Id) ?? (IsSandbox(folder) ? "" : container.FallbackName),
        CgroupKind.Podman when OfPodman(CgroupProcesses.FirstOf(folder)) is { } name =>
            name.EndsWith("-infra", StringComparison.Ordinal) ? "" : name,
        _ => OfEngine(container, age),
    };

    /// <summary>Turns the name that an engine reports into the name in metrics.</summary>
    public static string Normalize(string name) => Lasting(SafeName.Of(name));

    /// <summary>A container of Swarm has the id of its task behind its name: web.1.x8z3k….</summary>
    public static string Lasting(string name)
    {
        const int IdLength = 25;
        var dot = name.Length - IdLength - 1;
        return dot > 0 && name[dot] == '.' && !name.AsSpan(dot + 1).ContainsAnyExcept("abcdefghijklmnopqrstuvwxyz0123456789")
            ? name[..dot]
            : name;
    }

    /// <summary>
    /// POD_NAMESPACE_CONTAINER-ID.log becomes NAMESPACE/WORKLOAD/CONTAINER, or NAMESPACE/WORKLOAD when both have the same name. The pods
    /// of a Deployment are called WORKLOAD-HASH-HASH, those of a DaemonSet WORKLOAD-HASH, those of a CronJob WORKLOAD-MINUTES-HASH.
    /// </summary>
    public static string? OfLog(string file)
    {
        var end = file.LastIndexOf('-');
        if (end < 0 || file[..end].Split('_') is not [var pod, var space, var container])
        {
            return null;
        }

        var workload = WorkloadOf(pod);
        return workload == container ? $"{space}/{workload}" : $"{space}/{workload}/{container}";
    }

    private static string WorkloadOf(string pod)
    {
        var words = pod.Split('-').ToList();
        var last = words[^1];
        var isCut = pod.Length == MaxPodNameLength && last.Length > PodSuffixLength;
        if (words.Count == 1 || !(isCut || last.Length == PodSuffixLength) || !IsHash(last.AsSpan(last.Length - PodSuffixLength)))
        {
            return pod;
        }

        if (isCut)
        {
            var rest = last[..^PodSuffixLength];
            return IsHash(rest) || IsNumber(rest) ? pod[..^(last.Length + 1)] : pod[..^PodSuffixLength];
        }

        words.RemoveAt(words.Count - 1);
        if (words is [_, .., var generated] && (IsSchedule(generated) || (generated.Length is >= 6 and <= 10 && IsHash(generated))))
        {
            words.RemoveAt(words.Count - 1);
        }
        else if (words is [_, .., var schedule, var index] && IsSchedule(schedule) && IsNumber(index))
        {
            words.RemoveAt(words.Count - 2); // an indexed job keeps its index
        }

        return string.Join('-', words);

        // Minutes since 1970.
        static bool IsSchedule(string word) => word.Length >= 8 && IsNumber(word);

        // Kubernetes makes hashes of letters that form no words.
        static bool IsHash(ReadOnlySpan<char> word) => !word.ContainsAnyExcept("bcdfghjklmnpqrstvwxz2456789");
    }

    private static bool IsNumber(ReadOnlySpan<char> word) => !word.ContainsAnyExceptInRange('0', '9');

    private bool IsProxmoxGuest(CgroupName container) => IsNumber(container.Id) && ProxmoxGuests.IsProxmox(root);

    private string? OfEngine(CgroupName container, TimeSpan age)
    {
        if (engines.Latest is { } snapshot)
        {
            var name = container.HasNumber
                ? snapshot.Containers.GetValueOrDefault(container.Id)?.Name
                : snapshot.Guests.GetValueOrDefault(container.Id);
            if (!string.IsNullOrEmpty(name))
            {
                return Normalize(name);
            }

            // One that is older than the container can't have it.
            if (engines.AgeOf(snapshot) < (snapshot.Error is null ? age : EnginePoller.RetryInterval))
            {
                return container.FallbackName;
            }
        }

        engines.Refresh(MostOften);
        return null;
    }

    /// <summary>QEMU has the name in its arguments: … -name web,debug-threads=on ….</summary>
    private string? OfQemu(string folder) => _processes.CommandsOf(folder)
        .Select(words => words.SkipWhile(word => word != "-name").ElementAtOrDefault(1)?.Split(',')[0])
        .Where(name => !string.IsNullOrEmpty(name))
        .Select(name => SafeName.Of(name!))
        .FirstOrDefault();

    private string? OfLogs(string id)
    {
        var folder = $"{root}/var/log/containers";
        try
        {
            return Directory.Exists(folder) && Directory.EnumerateFiles(folder, $"*-{id}.log").FirstOrDefault() is { } log
                ? OfLog(Path.GetFileName(log))
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>conmon, the parent of a container's first process, has the name in its arguments: … -n web ….</summary>
    private string? OfPodman(string? process)
    {
        for (var depth = 0; depth < MostParents && process is not null; depth++)
        {
            process = _processes.ParentOf(process);
            var words = _processes.CommandOf(process);
            var at = Array.IndexOf(words, "-n");
            if (Path.GetFileName(words[0]) == "conmon" && at > 0 && at + 1 < words.Length)
            {
                return SafeName.Of(Encoding.UTF8.GetBytes(words[at + 1]));
            }
        }

        return null;
    }

    /// <summary>containerd runs a pause process in a pod's sandbox. CRI-O by default runs none.</summary>
    private bool IsSandbox(string folder) =>
        CgroupProcesses.FirstOf(folder) is not { } first || _processes.CommandOf(first)[0] is "/pause" or "/usr/bin/pause";
}
