namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

internal enum CgroupKind
{
    Docker,
    Podman,
    Kubernetes,
    Lxc,
    VirtualMachine,

    /// <summary>A systemd service unit.</summary>
    Unit,
}

/// <summary>Identifies the workload that owns a cgroup, based on the cgroup path.</summary>
/// <param name="Id">The 64-digit hexadecimal container ID, or the workload name if there is no container engine.</param>
/// <param name="Pod">The Kubernetes pod UID, or an empty string.</param>
internal readonly record struct CgroupName(CgroupKind Kind, string Id, string Pod = "")
{
    /// <summary>
    /// With <c>--cgroups=split</c>, which Quadlet uses, Podman places the container under the cgroup of its systemd unit.
    /// </summary>
    public const string PodmanPayloadPrefix = "libpod-payload-";

    private const int IdLength = 64;
    private const int ShortIdLength = 12;

    // The UID of a static pod has no dashes.
    private const int MinPodUidLength = 32;

    private static readonly (string Prefix, CgroupKind Kind)[] EnginePrefixes =
    [
        ("docker-", CgroupKind.Docker),
        ("nerdctl-", CgroupKind.Docker),
        ("libpod-", CgroupKind.Podman),
        (PodmanPayloadPrefix, CgroupKind.Podman),
        ("cri-containerd-", CgroupKind.Kubernetes),
        ("crio-", CgroupKind.Kubernetes),
    ];

    /// <summary>Gets whether <see cref="Id"/> is an engine-generated ID rather than a human-readable name.</summary>
    public bool HasOpaqueId => Kind is CgroupKind.Docker or CgroupKind.Podman or CgroupKind.Kubernetes;

    /// <summary>Gets whether restart and health information can be queried from Docker or Podman.</summary>
    public bool HasEngine => Kind is CgroupKind.Docker or CgroupKind.Podman;

    /// <summary>Gets the name to use until the real name is resolved.</summary>
    public string FallbackName => HasOpaqueId && Id.Length > ShortIdLength ? Id[..ShortIdLength] : Id;

    /// <summary>Parses a cgroup path. Returns null for grouping directories and unrecognized cgroups.</summary>
    /// <param name="path">The path relative to the cgroup root, without leading or trailing slashes.</param>
    public static CgroupName? FromPath(ReadOnlySpan<char> path)
    {
        var directory = path[(path.LastIndexOf('/') + 1)..];
        var parentPath = path[..Math.Max(0, path.Length - directory.Length - 1)];
        var parent = parentPath[(parentPath.LastIndexOf('/') + 1)..];
        var name = directory.EndsWith(".scope") ? directory[..^".scope".Length] : directory;

        // Without the systemd cgroup driver, containerd uses the format kubepods-burstable-podUID.slice:cri-containerd:ID.
        var id = name[(name.LastIndexOf(':') + 1)..];
        if (id.Length >= IdLength && IsHexadecimal(id[^IdLength..]))
        {
            var prefix = id[..^IdLength];
            var pod = ParsePodUid(path);
            var kind = prefix.IsEmpty ? CgroupKind.Docker : GetEngineKind(prefix);
            return kind is { } engine
                ? new CgroupName(pod.Length > 0 ? CgroupKind.Kubernetes : engine, id[^IdLength..].ToString(), pod)
                : null;
        }

        return name.StartsWith("lxc.payload.") ? new CgroupName(CgroupKind.Lxc, name["lxc.payload.".Length..].ToString())
            : parent is "lxc" or "lxc.payload" ? new CgroupName(CgroupKind.Lxc, name.ToString())
            : directory.EndsWith(".scope") && (parent is "qemu.slice" || name.StartsWith("machine-")) ? FromMachineScope(Unescape(name))
            : directory.EndsWith(".service") ? FromServiceUnit(Unescape(directory))
            : null;
    }

    /// <summary>Returns true if a non-container cgroup can have containers among its descendants.</summary>
    public static bool CanContainContainers(ReadOnlySpan<char> directory) =>
        directory.EndsWith(".service")
            ? directory.StartsWith("user@") || directory is "docker.service" or "containerd.service" or "k3s.service" or "k3s-agent.service"
            : !(directory.EndsWith(".scope") || directory.EndsWith(".mount") || directory.EndsWith(".socket") || directory.EndsWith(".swap")
                || directory.Contains("conmon", StringComparison.Ordinal) || directory.StartsWith("lxc.monitor"));

    /// <summary>Returns the UID of the pod that a cgroup belongs to, or null for other cgroups, such as QoS classes.</summary>
    public static string? FindPodUid(string path) => ParsePodUid(path) is { Length: >= MinPodUidLength } uid ? uid : null;

    /// <summary>Returns null for unknown prefixes, including container monitors such as <c>libpod-conmon-</c>.</summary>
    private static CgroupKind? GetEngineKind(ReadOnlySpan<char> prefix)
    {
        foreach (var (enginePrefix, kind) in EnginePrefixes)
        {
            if (prefix.SequenceEqual(enginePrefix))
            {
                return kind;
            }
        }

        return null;
    }

    /// <summary>Parses a machine scope name. libvirt inserts a number before the name, as in machine-qemu-3-web.</summary>
    private static CgroupName FromMachineScope(string name)
    {
        const string Prefix = "machine-";
        var parts = name.Split('-', 4);
        return parts is ["machine", "qemu" or "lxc", var number, var machineName] && int.TryParse(number, out _)
            ? new CgroupName(parts[1] == "lxc" ? CgroupKind.Lxc : CgroupKind.VirtualMachine, machineName)
            : new CgroupName(CgroupKind.VirtualMachine, name.StartsWith(Prefix, StringComparison.Ordinal) ? name[Prefix.Length..] : name);
    }

    private static CgroupName FromServiceUnit(string unit) => unit.StartsWith("systemd-nspawn@", StringComparison.Ordinal)
        ? new CgroupName(CgroupKind.VirtualMachine, unit["systemd-nspawn@".Length..^".service".Length])
        : new CgroupName(CgroupKind.Unit, unit);

    private static string ParsePodUid(ReadOnlySpan<char> path)
    {
        var index = path.LastIndexOf("pod");
        if (index < 0)
        {
            return "";
        }

        var uid = path[(index + 3)..];
        var end = uid.IndexOfAny('.', '/');
        var text = (end < 0 ? uid : uid[..end]).ToString().Replace('_', '-');

        // Inside a pod, /proc/PID/cgroup is relative to the agent's own cgroup, so the path can omit the kubepods directory.
        var isPod = path.Contains("kubepods", StringComparison.Ordinal) || (path.StartsWith("../") && Guid.TryParse(text, out _));
        return isPod ? text : "";
    }

    private static bool IsHexadecimal(ReadOnlySpan<char> text) => !text.ContainsAnyExcept("0123456789abcdef");

    /// <summary>Decodes systemd escape sequences, such as \x2d for a dash. See systemd.unit(5).</summary>
    public static string Unescape(ReadOnlySpan<char> name)
    {
        if (!name.Contains("\\x", StringComparison.Ordinal))
        {
            return name.ToString();
        }

        var bytes = new List<byte>(name.Length);
        for (var i = 0; i < name.Length; i++)
        {
            if (name[i] == '\\' && i + 3 < name.Length && name[i + 1] == 'x'
                && byte.TryParse(name.Slice(i + 2, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
            {
                bytes.Add(code);
                i += 3;
            }
            else
            {
                bytes.AddRange(Encoding.UTF8.GetBytes(name[i].ToString()));
            }
        }

        return NameSanitizer.Sanitize(bytes.ToArray());
    }
}
