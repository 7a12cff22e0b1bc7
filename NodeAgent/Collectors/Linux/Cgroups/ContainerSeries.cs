namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>Defines the series of the reported containers or systemd units, and writes their values in the same order.</summary>
internal sealed class ContainerSeries(bool isUnit)
{
    private const int SeriesPerContainer = 8;

    private static readonly MetricDescriptor OmittedMetric =
        MetricDescriptor.Of("system.containers.omitted", "{container}", MetricKind.Gauge, 0);

    private ImmutableArray<TrackedContainer> _containers = [];
    private ImmutableArray<TrackedContainer> _containersWithNetwork = [];
    private ImmutableArray<TrackedContainer> _containersWithHealthCheck = [];
    private ImmutableArray<TrackedContainer> _containersWithCrash = [];
    private ImmutableArray<MetricDescriptor> _reasonDescriptors = [];
    private bool _hasOmittedMetric;

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>Creates the metric descriptors for a container or a systemd unit.</summary>
    public static IEnumerable<MetricDescriptor> CreateDescriptors(string name, bool isUnit = false)
    {
        yield return CreateDescriptor("cpu.time", "s", MetricKind.Counter, -6);
        yield return CreateDescriptor("cpu.throttled_time", "s", MetricKind.Counter, -6);
        yield return CreateDescriptor("memory.working_set", "By", MetricKind.Gauge, 0);
        yield return CreateDescriptor("memory.limit", "By", MetricKind.Gauge, 0);
        yield return CreateDescriptor("disk.io", "By", MetricKind.Counter, 0, ("direction", "read"));
        yield return CreateDescriptor("disk.io", "By", MetricKind.Counter, 0, ("direction", "write"));
        yield return CreateDescriptor("restarts", "{restart}", MetricKind.Counter, 0);
        yield return CreateDescriptor("oom_kills", "{process}", MetricKind.Counter, 0);

        MetricDescriptor CreateDescriptor(
            string metric, string unit, MetricKind kind, int scale, params ReadOnlySpan<(string Key, string Value)> extraAttributes) =>
                isUnit
                    ? MetricDescriptor.Of($"systemd.unit.{metric}", unit, kind, scale, [("unit", name), .. extraAttributes])
                    : MetricDescriptor.Of($"container.{metric}", unit, kind, scale, [.. GetAttributes(name), .. extraAttributes]);
    }

    /// <summary>Creates the additional descriptors for a container that has its own network.</summary>
    public static IEnumerable<MetricDescriptor> CreateNetworkDescriptors(string name) =>
    [
        MetricDescriptor.Of("container.network.io", "By", MetricKind.Counter, 0, [.. GetAttributes(name), ("direction", "receive")]),
        MetricDescriptor.Of("container.network.io", "By", MetricKind.Counter, 0, [.. GetAttributes(name), ("direction", "transmit")]),
    ];

    /// <summary>Creates the additional descriptor for a container that has a health check.</summary>
    public static MetricDescriptor CreateHealthDescriptor(string name) =>
        MetricDescriptor.Of("container.unhealthy", "1", MetricKind.Gauge, 0, GetAttributes(name));

    /// <summary>Creates the additional descriptor for a container that has crashed at least once.</summary>
    public static MetricDescriptor CreateCrashDescriptor(string name) =>
        MetricDescriptor.Of("container.crashed", "1", MetricKind.Gauge, 0, GetAttributes(name));

    /// <summary>Returns true if the gauge was added, in which case the series must be rebuilt.</summary>
    public bool AddOmittedGaugeIfNeeded(int omittedCount)
    {
        // The gauge remains once it has appeared, so that a host near the limit does not keep changing its schema.
        var isAdded = omittedCount > 0 && !_hasOmittedMetric;
        _hasOmittedMetric |= isAdded;
        return isAdded;
    }

    public bool HasOptionalSeriesChanged() =>
        _containers.Count(c => c.HasNetwork) != _containersWithNetwork.Length
        || _containers.Count(c => c.HasHealthCheck) != _containersWithHealthCheck.Length
        || _containers.Count(c => c.HasCrashed) != _containersWithCrash.Length
        || !_containers.SelectMany(CreateReasonDescriptors).SequenceEqual(_reasonDescriptors);

    public void Rebuild(ImmutableArray<TrackedContainer> containers)
    {
        _containers = containers;
        _containersWithNetwork = [.. containers.Where(c => c.HasNetwork)];
        _containersWithHealthCheck = [.. containers.Where(c => c.HasHealthCheck)];
        _containersWithCrash = [.. containers.Where(c => c.HasCrashed)];
        _reasonDescriptors = [.. containers.SelectMany(CreateReasonDescriptors)];
        Descriptors =
        [
            .. containers.SelectMany(c => CreateDescriptors(c.Name!, isUnit)),
            .. _containersWithNetwork.SelectMany(c => CreateNetworkDescriptors(c.Name!)),
            .. _containersWithHealthCheck.Select(c => CreateHealthDescriptor(c.Name!)),
            .. _containersWithCrash.Select(c => CreateCrashDescriptor(c.Name!)),
            .. _reasonDescriptors,
        ];
        if (_hasOmittedMetric)
        {
            Descriptors = Descriptors.Add(OmittedMetric);
        }
    }

    /// <param name="areKillsDelayed">Whether new OOM kills must not be reported yet.</param>
    public void Write(Span<long> values, int omittedCount, bool areKillsDelayed)
    {
        var index = 0;
        foreach (var container in _containers)
        {
            var usage = container.Usage;
            values[index++] = container.CpuMicroseconds;
            values[index++] = usage.ThrottledMicroseconds;
            values[index++] = usage.WorkingSetBytes;
            values[index++] = usage.MemoryLimitBytes;
            values[index++] = usage.BytesRead;
            values[index++] = usage.BytesWritten;
            values[index++] = container.Restarts;
            values[index++] = container.ReportOomKills(areKillsDelayed);
        }

        foreach (var container in _containersWithNetwork)
        {
            values[index++] = container.NetworkUsage.BytesReceived;
            values[index++] = container.NetworkUsage.BytesSent;
        }

        foreach (var container in _containersWithHealthCheck)
        {
            values[index++] = container.UnhealthyGaugeValue;
        }

        foreach (var container in _containersWithCrash)
        {
            values[index++] = container.CrashedGaugeValue;
        }

        values.Slice(index, _reasonDescriptors.Length).Fill(1);
        index += _reasonDescriptors.Length;
        if (_hasOmittedMetric)
        {
            values[index] = omittedCount;
        }
    }

    public ReadingTime GetReadingTime(int column)
    {
        var networkColumn = column - (_containers.Length * SeriesPerContainer);
        var container = networkColumn < 0 ? _containers[column / SeriesPerContainer] : _containersWithNetwork[networkColumn / 2];
        return new ReadingTime(container.UsageReadAtMs);
    }

    private static IEnumerable<MetricDescriptor> CreateReasonDescriptors(TrackedContainer container)
    {
        if (container.CrashReason is { } crashReason)
        {
            yield return ReasonMetrics.ForContainer(GetAttributes(container.Name!), ReasonMetrics.FailureFault, crashReason);
        }

        if (container.OomReason is { } oomReason)
        {
            yield return ReasonMetrics.ForContainer(GetAttributes(container.Name!), ReasonMetrics.OomFault, oomReason);
        }

        if (container.OomVictim is { } victim)
        {
            yield return ReasonMetrics.ForContainer(GetAttributes(container.Name!), ReasonMetrics.OomVictimFault, victim);
        }
    }

    private static (string Key, string Value)[] GetAttributes(string name) => ContainerNameResolver.GetNamespace(name) is { } podNamespace
        ? [("container", name), ("namespace", podNamespace)]
        : [("container", name)];
}
