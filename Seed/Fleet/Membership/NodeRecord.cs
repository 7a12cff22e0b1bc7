using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>Holds the identity, observations and availability history of a node.</summary>
internal sealed class NodeRecord
{
    private readonly HashSet<ulong> _replacedIncarnations = [];

    /// <summary>Creates a record from the node's first handshake.</summary>
    public NodeRecord(NodeHello hello, long firstSeenMs)
    {
        Hello = hello;
        IsDevice = DeviceNode.IsDeviceId(hello.NodeId);
        Address = ParseAddress(hello);
        FirstSeenMs = firstSeenMs;
        History = new AvailabilityHistory { IsCheck = IsDevice };
        Observations = new NodeObservations { NodeId = hello.NodeId, Name = hello.Name, IsDevice = IsDevice };
    }

    /// <summary>Restores a record from a snapshot.</summary>
    public NodeRecord(NodeAvailability snapshot)
        : this(snapshot.Hello, snapshot.FirstSeenMs)
    {
        UntilMs = snapshot.UntilMs;
        Pool = snapshot.Pool;
        AbsentMs = snapshot.AbsentMs;
        AssignedLabels = AssignedLabels.SetItems(snapshot.AssignedLabels);
        foreach (var change in snapshot.Transitions)
        {
            History.Add(change);
        }

        // The history splits a correction at each transition.
        var reboots = snapshot.Transitions.SelectMany(change => change.Corrections).Where(part => part.IsUncleanReboot).ToList();
        if (reboots is [.., var last])
        {
            var fromMs = last.FromMs;
            for (var i = reboots.Count - 2; i >= 0 && reboots[i].ToMs == fromMs; i--)
            {
                fromMs = reboots[i].FromMs;
            }

            UncleanReboot = new AvailabilityCorrection(last) { FromMs = fromMs };
        }

        History.MaintenanceWindows.AddRange(snapshot.Maintenance);
    }

    /// <summary>The agent's last handshake message, excluding the schema, which is stored by the node aggregate.</summary>
    public NodeHello Hello { get; private set; }

    public bool IsDevice { get; }

    /// <summary>Whether the node is a device whose check is enabled.</summary>
    public bool IsActiveDevice => IsDevice && Observations.EvaluatedState != AvailabilityState.AvailabilityLeft;

    /// <summary>The pool of an ephemeral node, or empty for other nodes.</summary>
    public string Pool { get; set; } = "";

    public bool IsEphemeral => Pool.Length > 0;

    /// <summary>The observed absence that counts toward retirement. After a restart, it continues from the last snapshot.</summary>
    public long AbsentMs { get; set; }

    /// <summary>Whether another node has taken the name of this node.</summary>
    public bool IsReplaced => !IsDevice && Hello.Name.EndsWith(NodeLifecycle.GetNameSuffix(Hello.NodeId), StringComparison.Ordinal);

    public NodePresence Presence => new(Pool, Observations.State, History.GetLastSeenMs() ?? FirstSeenMs, NodeLifecycle.MayBeOff(Labels));

    /// <summary>The labels assigned to the node on the seed.</summary>
    public ImmutableSortedDictionary<string, string> AssignedLabels { get; set; } = Fleet.AssignedLabels.NoLabels;

    /// <summary>The effective labels: the agent's labels merged with the assigned labels.</summary>
    public IReadOnlyDictionary<string, string> Labels => Fleet.AssignedLabels.Merge(Hello, AssignedLabels);

    /// <summary>The cluster address of the agent's actor system, or null if the stored address is missing or invalid.</summary>
    public Address? Address
    {
        get;
        private set
        {
            field = value;
            HasLoopbackAddress = IPAddress.TryParse(value?.Host, out var address) && IPAddress.IsLoopback(address);
        }
    }

    public bool HasLoopbackAddress { get; private set; }

    /// <summary>The Unix time in milliseconds of the first handshake.</summary>
    public long FirstSeenMs { get; private set; }

    /// <summary>The Unix time in milliseconds at which the record was superseded, or 0 if the record is current.</summary>
    public long UntilMs { get; set; }

    public AvailabilityHistory History { get; }

    public NodeObservations Observations { get; set; }

    /// <summary>The agent's clock minus the seed's clock in milliseconds, measured at the last sample.</summary>
    public long ClockSkewMs { get; set; }

    /// <summary>The last live sample, or the default value if none has arrived since the seed started.</summary>
    public SampleArrival LastArrival { get; set; }

    /// <summary>
    /// The last live sample before the node last became unavailable, or null if that has not happened since the seed started.
    /// </summary>
    public SampleArrival? LastArrivalBeforeLoss { get; set; }

    /// <summary>Whether the node is up although its latest values are too old to be shown as current.</summary>
    public bool IsStale { get; set; }

    /// <summary>Whether the latest sample reported a collector error.</summary>
    public bool HasCollectorErrors { get; set; }

    /// <inheritdoc cref="NodeStatusChanged.SeedImpairment"/>
    public string SeedImpairment { get; set; } = "";

    /// <inheritdoc cref="NodeStatusChanged.UncleanReboot"/>
    public AvailabilityCorrection? UncleanReboot { get; private set; }

    /// <summary>The incarnations that have been superseded since the seed started.</summary>
    public IReadOnlyCollection<ulong> ReplacedIncarnations => _replacedIncarnations;

    /// <summary>Returns true if no seed has had contact with the node since the specified time.</summary>
    public bool IsAbsentSince(long timeMs) =>
        Observations.ObservingSeed is null && Observations.LastContactMs < timeMs && FirstSeenMs < timeMs && !IsActiveDevice;

    /// <summary>Records an accepted handshake, either live or replayed from the journal.</summary>
    public void Register(NodeHello hello)
    {
        if (Hello.Incarnation != hello.Incarnation && Hello.Incarnation != 0)
        {
            _replacedIncarnations.Remove(hello.Incarnation);
            _replacedIncarnations.Add(Hello.Incarnation);
        }

        Hello = hello;
        Address = ParseAddress(hello);
        Observations = Observations with { Name = hello.Name };
    }

    /// <summary>Appends a suffix to the node's name after another node has taken the name.</summary>
    public void ReleaseName()
    {
        Hello = Hello.Clone();
        Hello.Name += IsDevice ? DeviceNode.ConflictSuffix : NodeLifecycle.GetNameSuffix(Hello.NodeId);
        Observations = Observations with { Name = Hello.Name };
    }

    /// <summary>Rebuilds the observations from the availability history after recovery.</summary>
    public void RestoreObservations()
    {
        var last = History.Transitions.Count == 0 ? null : History.Transitions[^1];
        var maintenance = History.MaintenanceWindows.LastOrDefault();
        var hasLeft = !IsDevice && History.GetLeftAtMs() is not null;
        Observations = Observations with
        {
            Incarnation = Hello.Incarnation,
            State = History.State,
            StateSinceMs = last?.TimeMs ?? FirstSeenMs,
            Reason = last?.Reason ?? "",
            EvaluatedState = hasLeft ? AvailabilityState.AvailabilityLeft : History.State,
            EvaluatedReason = hasLeft ? AvailabilityEvaluator.ShutdownReason : last?.Reason ?? "",
            HasLeft = hasLeft,
            LastContactMs = last?.Evidence?.LastHeartbeatMs ?? 0,
            LastSampleMs = last?.Evidence?.LastSampleMs ?? 0,
            MaintenanceFromMs = maintenance?.FromMs ?? 0,
            MaintenanceToMs = maintenance?.ToMs ?? 0,
            MaintenanceReason = maintenance?.Reason ?? "",
        };
    }

    public void Add(AvailabilityCorrection correction)
    {
        History.Add(correction);
        if (correction.IsUncleanReboot)
        {
            UncleanReboot = correction;
        }
    }

    public void Correct(ClockCorrection correction)
    {
        History.Correct(correction);
        FirstSeenMs = correction.Apply(FirstSeenMs);
        UntilMs = correction.Apply(UntilMs);
        var maintenance = History.MaintenanceWindows.LastOrDefault();
        Observations = Observations with
        {
            StateSinceMs = History.Transitions is [.., var last] ? last.TimeMs : FirstSeenMs,
            LastContactMs = correction.Apply(Observations.LastContactMs),
            LastSampleMs = correction.Apply(Observations.LastSampleMs),
            MaintenanceFromMs = maintenance?.FromMs ?? 0,
            MaintenanceToMs = maintenance?.ToMs ?? 0,
            MaintenanceReason = maintenance?.Reason ?? "",
        };
    }

    public NodeAvailability ToSnapshot() => new()
    {
        Hello = Hello,
        FirstSeenMs = FirstSeenMs,
        Transitions = { History.Transitions },
        Maintenance = { History.MaintenanceWindows },
        UntilMs = UntilMs,
        Pool = Pool,
        AbsentMs = AbsentMs,
        AssignedLabels = { AssignedLabels },
    };

    /// <param name="user">The operator, or empty for an automatic retirement.</param>
    public RetiredNode ToRetiredNode(string user, long nowMs) => new()
    {
        NodeId = Hello.NodeId,
        Name = IsReplaced ? Hello.Name[..Hello.Name.LastIndexOf('~')] : Hello.Name,
        Labels = { Labels.ToDictionary() },
        FirstSeenMs = FirstSeenMs,
        LastSeenMs = Presence.LastSeenMs,
        RetiredMs = Math.Max(nowMs, Presence.LastSeenMs),
        RetiredBy = user,
        Ephemeral = IsEphemeral,
    };

    public NodeIdentity ToIdentity()
    {
        var identity = new NodeIdentity
        {
            Name = Hello.Name,
            Address = Hello.Address,
            Incarnation = Hello.Incarnation,
            AgentVersion = Hello.AgentVersion,
            Os = Hello.Os,
            Kernel = Hello.Kernel,
            Cores = Hello.Cores,
            MemoryBytes = Hello.MemoryBytes,
            BootedMs = Hello.BootedMs,
            StartedMs = Hello.StartedMs,
            CheckKinds = { Hello.CheckKinds },
            CheckTaskVersion = Hello.CheckTaskVersion,
            SeedAddressSource = Hello.SeedAddressSource,
            AnnouncedAddress = Hello.AnnouncedAddress,
            IsDevice = IsDevice,
        };
        identity.Labels.Add(Hello.Labels);
        identity.Labels.MergeFrom(AssignedLabels);
        identity.FailedCollectors.Add(Hello.FailedCollectors);
        return identity;
    }

    /// <summary>Returns the current state and availability ratios of the node.</summary>
    public NodeStatus GetStatus(long nowMs) => new(History.GetAvailability(FirstSeenMs, nowMs))
    {
        State = Observations.State,
        SinceMs = History.FindInterruptedOutage(Observations.StateSinceMs)?.TimeMs ?? Observations.StateSinceMs,
        StartMs = StateStartFinder.Find(History) ?? 0,
        IsStale = IsStale,
        HasCollectorErrors = HasCollectorErrors && Observations.State == AvailabilityState.AvailabilityUp,
        Reason = GetReason(),
        ClockSkewMs = ClockSkewMs,
        Ephemeral = IsEphemeral,
        Pool = Pool,
        MaintenanceReason = History.GetMaintenanceAt(nowMs)?.Reason ?? "",
        MaintenanceOverriddenMs = History.GetMaintenanceOverriddenMs(nowMs),
        MaintenanceUntilMs = nowMs >= Observations.MaintenanceFromMs && nowMs < Observations.MaintenanceToMs
            ? Observations.MaintenanceToMs
            : 0,
    };

    /// <summary>Returns the state and availability ratios at a past time, or null if the node had not been seen yet.</summary>
    public NodeStatus? GetStatusAt(long timeMs)
    {
        var change = History.GetTransitionAt(timeMs);
        if (change is null && timeMs < FirstSeenMs)
        {
            return null;
        }

        // A later window replaces an earlier one.
        var window = History.MaintenanceWindows.FindLast(m => m.FromMs <= timeMs);
        var maintenance = timeMs < window?.ToMs ? window : null;
        return new NodeStatus(History.GetAvailability(FirstSeenMs, timeMs))
        {
            Ephemeral = IsEphemeral,
            Pool = Pool,
            MaintenanceUntilMs = maintenance?.ToMs ?? 0,
            MaintenanceReason = maintenance?.Reason ?? "",
            State = change?.To ?? AvailabilityState.AvailabilityUnknown,
            SinceMs = (History.FindInterruptedOutage(timeMs) ?? change)?.TimeMs ?? FirstSeenMs,
            StartMs = StateStartFinder.Find(History, timeMs) ?? 0,
            Reason = change?.Reason ?? "no data: outside the retention period",
        };
    }

    private string GetReason()
    {
        var reason = SeedImpairment.Length == 0 ? Observations.Reason : $"{Observations.Reason}; {SeedImpairment}";

        // The alert of an outage stays open during a monitoring gap, so the status must explain why the two differ.
        return History.FindOutageBeforeGap() is null ? reason : $"{History.Transitions[^2].To.ToName()} when last observed; {reason}";
    }

    private static Address? ParseAddress(NodeHello hello)
    {
        try
        {
            return hello.Address.Length == 0 || DeviceNode.IsDeviceId(hello.NodeId) ? null : Address.Parse(hello.Address);
        }
        catch (Exception e) when (e is UriFormatException or FormatException or ArgumentException)
        {
            return null;
        }
    }
}
