namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

internal enum CgroupKind
{
    Docker,
    Podman,
    Kubernetes,
    Lxc,
    VirtualMachine,

    /// <summary>A service of systemd.</summary>
    Unit,
}

/// <summary>The owner of a cgroup, from the path of its folder.</summary>
/// <param name="Id">The engine's id, 64 hexadecimal digits; where there is no engine, the name.</param>
/// <param name="Pod">The unique id of a Kubernetes pod, or empty.</param>
internal readonly record struct CgroupName(CgroupKind Kind, string Id, string Pod = "")
{
    /// <summary>With <c>--cgroups=split</c>, as Quadlet uses it, Podman puts a container below the unit that runs it.</summary>
    public const string SplitPrefix = "libpod-payload-";

    private const int IdLength = 64;
    private const int ShortIdLength = 12;

    private static readonly (string Prefix, CgroupKind Kind)[] Engines =
    [
        ("docker-", CgroupKind.Docker),
        ("nerdctl-", CgroupKind.Docker),
        ("libpod-", CgroupKind.Podman),
        (SplitPrefix, CgroupKind.Podman),
        ("cri-containerd-", CgroupKind.Kubernetes),
        ("crio-", CgroupKind.Kubernetes),
    ];

    /// <summary>Whether <see cref="Id"/> is an engine's, and says nothing to people.</summary>
    public bool HasNumber => Kind is CgroupKind.Docker or CgroupKind.Podman or CgroupKind.Kubernetes;

    /// <summary>Whether Docker or Podman may know its restarts and health.</summary>
    public bool HasEngine => Kind is CgroupKind.Docker or CgroupKind.Podman;

    /// <summary>Its name as long as no better one is known.</summary>
    public string FallbackName => HasNumber && Id.Length > ShortIdLength ? Id[..ShortIdLength] : Id;

    /// <summary>Null: a folder that groups others, or one of no interest.</summary>
    /// <param name="path">Below the root of the cgroup tree, without a slash at either end.</param>
    public static CgroupName? Of(ReadOnlySpan<char> path)
    {
        var folder = path[(path.LastIndexOf('/') + 1)..];
        var above = path[..Math.Max(0, path.Length - folder.Length - 1)];
        var parent = above[(above.LastIndexOf('/') + 1)..];
        var name = folder.EndsWith(".scope") ? folder[..^".scope".Length] : folder;

        // Of containerd under systemd without its own driver: kubepods-burstable-podUID.slice:cri-containerd:ID.
        var id = name[(name.LastIndexOf(':') + 1)..];
        if (id.Length >= IdLength && IsHexadecimal(id[^IdLength..]))
        {
            var prefix = id[..^IdLength];
            var pod = PodOf(path);
            var kind = prefix.IsEmpty ? CgroupKind.Docker : KindOf(prefix);
            return kind is { } engine
                ? new CgroupName(pod.Length > 0 ? CgroupKind.Kubernetes : engine, id[^IdLength..].ToString(), pod)
                : null;
        }

        return name.StartsWith("lxc.payload.") ? new CgroupName(CgroupKind.Lxc, name["lxc.payload.".Length..].ToString())
            : parent is "lxc" or "lxc.payload" ? new CgroupName(CgroupKind.Lxc, name.ToString())
            : folder.EndsWith(".scope") && (parent is "qemu.slice" || name.StartsWith("machine-")) ? Machine(Unescape(name))
            : folder.EndsWith(".service") ? Service(Unescape(folder))
            : null;
    }

    /// <summary>Whether containers may lie below a folder that is none itself.</summary>
    public static bool MayHold(ReadOnlySpan<char> folder) =>
        folder.EndsWith(".service")
            ? folder.StartsWith("user@") || folder is "docker.service" or "containerd.service" or "k3s.service"
            : !(folder.EndsWith(".scope") || folder.EndsWith(".mount") || folder.EndsWith(".socket") || folder.EndsWith(".swap")
                || folder.Contains("conmon", StringComparison.Ordinal) || folder.StartsWith("lxc.monitor"));

    /// <summary>Null: it is not the container but what watches it, such as <c>libpod-conmon-</c>.</summary>
    private static CgroupKind? KindOf(ReadOnlySpan<char> prefix)
    {
        foreach (var (known, kind) in Engines)
        {
            if (prefix.SequenceEqual(known))
            {
                return kind;
            }
        }

        return null;
    }

    /// <summary>A virtual machine of libvirt has a number before its name: machine-qemu-3-web.</summary>
    private static CgroupName Machine(string name)
    {
        const string Prefix = "machine-";
        var words = name.Split('-', 4);
        return words is ["machine", "qemu" or "lxc", var number, var own] && int.TryParse(number, out _)
            ? new CgroupName(words[1] == "lxc" ? CgroupKind.Lxc : CgroupKind.VirtualMachine, own)
            : new CgroupName(CgroupKind.VirtualMachine, name.StartsWith(Prefix, StringComparison.Ordinal) ? name[Prefix.Length..] : name);
    }

    private static CgroupName Service(string unit) => unit.StartsWith("systemd-nspawn@", StringComparison.Ordinal)
        ? new CgroupName(CgroupKind.VirtualMachine, unit["systemd-nspawn@".Length..^".service".Length])
        : new CgroupName(CgroupKind.Unit, unit);

    private static string PodOf(ReadOnlySpan<char> path)
    {
        var at = path.LastIndexOf("pod");
        if (!path.Contains("kubepods", StringComparison.Ordinal) || at < 0)
        {
            return "";
        }

        var uid = path[(at + 3)..];
        var end = uid.IndexOfAny('.', '/');
        return (end < 0 ? uid : uid[..end]).ToString().Replace('_', '-');
    }

    private static bool IsHexadecimal(ReadOnlySpan<char> text) => !text.ContainsAnyExcept("0123456789abcdef");

    /// <summary>systemd writes a dash in a name as \x2d, see systemd.unit(5).</summary>
    private static string Unescape(ReadOnlySpan<char> name)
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

        return SafeName.Of(bytes.ToArray());
    }
}
