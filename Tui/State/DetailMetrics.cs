namespace ClusterMonitor.Tui;

/// <summary>The current values of one node, found by name and attributes. A metric that nobody here knows does no harm.</summary>
internal sealed class DetailMetrics
{
    private readonly List<(MetricDescriptorProto Metric, double Value)> _all = [];

    public DetailMetrics(NodeDetail detail)
    {
        for (var i = 0; i < detail.Metrics.Count && i < detail.Current.Count; i++)
        {
            _all.Add((detail.Metrics[i], detail.Current[i]));
        }

        Filesystems = [.. Groups("system.filesystem.utilization", "mountpoint").Select(Filesystem).OrderByDescending(f => f.Fraction)];
        Disks = [.. Groups("system.disk.io", "device").Select(Disk).OrderByDescending(d => d.Busy)];
        Interfaces = [.. Groups("system.network.io", "device").Select(Interface).OrderByDescending(i => i.Receive + i.Transmit)];
        Temperatures = [.. Sensors()];
        Hardware = HardwarePart.Of(_all);
        Own = [.. _all.Where(m => !m.Metric.Name.Contains('.', StringComparison.Ordinal)).Select(Describe)];
        Upkeep = DescribeUpkeep();
        Containers = Workloads("container", "container");
        Units = Workloads("systemd.unit", "unit");
        Cores = [.. Groups("system.cpu.utilization", "cpu")
            .OrderBy(c => int.TryParse(c, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : int.MaxValue)
            .Select(Core)];
    }

    public IReadOnlyList<double> Cores { get; }
    public IReadOnlyList<FilesystemUse> Filesystems { get; }
    public IReadOnlyList<DiskActivity> Disks { get; }
    public IReadOnlyList<InterfaceActivity> Interfaces { get; }
    public IReadOnlyList<Sensor> Temperatures { get; }
    public IReadOnlyList<WorkloadUse> Containers { get; }

    /// <summary>The metrics that rules name.</summary>
    public IReadOnlyList<WorkloadUse> Units { get; }
    public IReadOnlyList<HardwarePart> Hardware { get; }

    /// <summary>The metrics that people added themselves.</summary>
    public IReadOnlyList<CustomMetric> Own { get; }

    /// <summary>Updates and a restart that the machine waits for; empty: none.</summary>
    public string Upkeep { get; }

    /// <summary>The value of the first metric of this name with these attributes; NaN when there is none.</summary>
    public double Find(string name, params ReadOnlySpan<(string Key, string Value)> attributes)
    {
        foreach (var (metric, value) in _all)
        {
            if (metric.Name == name && Has(metric, attributes))
            {
                return value;
            }
        }

        return double.NaN;
    }

    /// <summary>The sum over all metrics of this name with these attributes; NaN when there is none.</summary>
    public double Sum(string name, params ReadOnlySpan<(string Key, string Value)> attributes)
    {
        var sum = double.NaN;
        foreach (var (metric, value) in _all)
        {
            if (metric.Name == name && Has(metric, attributes) && !double.IsNaN(value))
            {
                sum = double.IsNaN(sum) ? value : sum + value;
            }
        }

        return sum;
    }

    private static CustomMetric Describe((MetricDescriptorProto Metric, double Value) own)
    {
        var (metric, value) = own;
        var labels = string.Join(' ', metric.Attributes.Select(a => $"{a.Key}={a.Value}"));
        var rate = metric.Kind == MetricKindProto.MetricKindCounter ? "/s" : "";
        return new CustomMetric($"{metric.Name} {labels}".TrimEnd(), double.IsNaN(value) ? "-" : Quantity.Say(value, metric.Unit + rate));
    }

    private string DescribeUpkeep()
    {
        var waiting = Find("system.updates.waiting");
        var security = Find("system.updates.security");
        var parts = new List<string>();
        if (waiting > 0)
        {
            parts.Add(Quantity.Say(waiting, "{update}") + " waiting");
        }

        if (security > 0)
        {
            parts.Add(Quantity.Say(security, "") + " for security");
        }

        if (Find("system.updates.age") is > 7 * 86_400 and var age)
        {
            parts.Add($"its lists of updates are {Durations.Say((long)(age * 1000))} old");
        }

        if (Find("system.reboot.required") > 0)
        {
            parts.Add("has to restart");
        }

        return string.Join(", ", parts);
    }

    private static string? Attribute(MetricDescriptorProto metric, string key)
    {
        foreach (var attribute in metric.Attributes)
        {
            if (attribute.Key == key)
            {
                return attribute.Value;
            }
        }

        return null;
    }

    private static bool Has(MetricDescriptorProto metric, ReadOnlySpan<(string Key, string Value)> attributes)
    {
        foreach (var (key, value) in attributes)
        {
            if (Attribute(metric, key) != value)
            {
                return false;
            }
        }

        return true;
    }

    private IEnumerable<string> Groups(string name, string key) => _all
        .Where(m => m.Metric.Name == name)
        .Select(m => Attribute(m.Metric, key))
        .OfType<string>()
        .Distinct(StringComparer.Ordinal);

    /// <summary>Busy: what is neither idle nor waiting for a disk.</summary>
    private double Core(string cpu)
    {
        double busy = 0, whole = double.NaN, idle = double.NaN;
        foreach (var (metric, value) in _all)
        {
            if (metric.Name != "system.cpu.utilization" || Attribute(metric, "cpu") != cpu || double.IsNaN(value))
            {
                continue;
            }

            switch (Attribute(metric, "state"))
            {
                case null:
                    whole = value;
                    break;
                case "idle" or "iowait":
                    idle = value;
                    break;
                default:
                    busy += value;
                    break;
            }
        }

        return !double.IsNaN(whole) ? whole : busy > 0 || !double.IsNaN(idle) ? busy : double.NaN;
    }

    private FilesystemUse Filesystem(string mount)
    {
        var used = Find("system.filesystem.usage", ("mountpoint", mount), ("state", "used"));
        var limit = Find("system.filesystem.limit", ("mountpoint", mount));
        if (double.IsNaN(limit))
        {
            limit = Sum("system.filesystem.usage", ("mountpoint", mount));
        }

        return new FilesystemUse(mount, Find("system.filesystem.utilization", ("mountpoint", mount)), used, limit);
    }

    private DiskActivity Disk(string device) => new(
        device,
        Find("system.disk.io", ("device", device), ("direction", "read")),
        Find("system.disk.io", ("device", device), ("direction", "write")),
        Find("system.disk.io_time", ("device", device)));

    private InterfaceActivity Interface(string device) => new(
        device,
        Find("system.network.io", ("device", device), ("direction", "receive")),
        Find("system.network.io", ("device", device), ("direction", "transmit")),
        Sum("system.network.errors", ("device", device)),
        Sum("system.network.dropped", ("device", device)));

    /// <summary>The running ones, the busiest first.</summary>
    /// <param name="metrics">The start of the names of their metrics.</param>
    private List<WorkloadUse> Workloads(string metrics, string attribute) =>
    [
        .. Groups($"{metrics}.cpu.time", attribute)
            .Select(name => new WorkloadUse(
                name,
                Find($"{metrics}.cpu.time", (attribute, name)),
                Find($"{metrics}.memory.working_set", (attribute, name)),
                Find($"{metrics}.memory.limit", (attribute, name))))
            .Where(w => !double.IsNaN(w.Cpu))
            .OrderByDescending(w => w.Cpu),
    ];

    private IEnumerable<Sensor> Sensors()
    {
        foreach (var (metric, value) in _all)
        {
            if (metric.Name == "hw.temperature" && !double.IsNaN(value))
            {
                var name = string.Join(' ', metric.Attributes.Select(a => a.Value));
                yield return new Sensor(name, value);
            }
        }
    }
}

internal sealed record FilesystemUse(string Mount, double Fraction, double Used, double Limit);

/// <summary>Bytes per second, and the fraction of time that it was busy.</summary>
internal sealed record DiskActivity(string Device, double Read, double Write, double Busy);

/// <summary>Bytes per second, errors and drops per second.</summary>
internal sealed record InterfaceActivity(string Device, double Receive, double Transmit, double Errors, double Drops);

/// <summary>Cores, and bytes; NaN without a limit.</summary>
internal sealed record WorkloadUse(string Name, double Cpu, double Memory, double Limit);

/// <summary>Degrees Celsius.</summary>
internal readonly record struct Sensor(string Name, double Celsius);

/// <param name="Name">With its labels.</param>
internal sealed record CustomMetric(string Name, string Value);
