namespace ClusterMonitor.Seed.Membership;

/// <summary>All that membership keeps of one node.</summary>
internal sealed class NodeRecord
{
    private readonly HashSet<ulong> _replaced = [];

    /// <summary>Makes a node of its first hello.</summary>
    public NodeRecord(NodeHello hello, long firstSeenMs)
    {
        Hello = hello;
        Address = ParseAddress(hello.Address);
        FirstSeenMs = firstSeenMs;
        Facts = new NodeObservations { NodeId = hello.NodeId, Name = hello.Name };
    }

    /// <summary>Reads it from a snapshot.</summary>
    public NodeRecord(NodeLedger saved)
        : this(saved.Hello, saved.FirstSeenMs)
    {
        UntilMs = saved.UntilMs;
        foreach (var change in saved.Transitions)
        {
            Ledger.Add(change);
        }

        Ledger.Maintenance.AddRange(saved.Maintenance);
    }

    /// <summary>The agent's last hello, without the schema, which the node's aggregate keeps.</summary>
    public NodeHello Hello { get; private set; }

    /// <summary>Of its actor system, as the cluster knows it; null when the journal has none that can be read.</summary>
    public Address? Address { get; private set; }

    /// <summary>Time of the first hello, Unix milliseconds.</summary>
    public long FirstSeenMs { get; }

    /// <summary>The end of a former node; 0 = it is there.</summary>
    public long UntilMs { get; init; }

    /// <summary>The history of its states.</summary>
    public AvailabilityHistory Ledger { get; } = new();

    /// <summary>Everything that its state is computed from.</summary>
    public NodeObservations Facts { get; set; }

    /// <summary>The agent's clock minus the seed's, milliseconds, from the last sample.</summary>
    public long SkewMs { get; set; }

    /// <summary>Incarnations that newer ones took the place of, since the seed's start.</summary>
    public IReadOnlyCollection<ulong> Replaced => _replaced;

    /// <summary>Stores an accepted hello, live or from the journal.</summary>
    public void Register(NodeHello hello)
    {
        if (Hello.Incarnation != hello.Incarnation && Hello.Incarnation != 0)
        {
            _replaced.Remove(hello.Incarnation);
            _replaced.Add(Hello.Incarnation);
        }

        Hello = hello;
        Address = ParseAddress(hello.Address);
        Facts = Facts with { Name = hello.Name };
    }

    /// <summary>Another node took the name; this one continues under the old name with a suffix.</summary>
    public void LoseName()
    {
        Hello = Hello.Clone();
        Hello.Name = $"{Hello.Name}~{Hello.NodeId[..Math.Min(8, Hello.NodeId.Length)]}";
        Facts = Facts with { Name = Hello.Name };
    }

    /// <summary>Restores the facts from the ledger after recovery.</summary>
    public void Recall()
    {
        var last = Ledger.Transitions.Count == 0 ? null : Ledger.Transitions[^1];
        var announced = Ledger.Maintenance.LastOrDefault();
        var hasLeft = Ledger.LeftAtMs() is not null;
        Facts = Facts with
        {
            Incarnation = Hello.Incarnation,
            State = Ledger.State,
            SinceMs = last?.TimeMs ?? FirstSeenMs,
            Reason = last?.Reason ?? "",
            Judged = hasLeft ? AvailabilityState.AvailabilityLeft : Ledger.State,
            JudgedReason = hasLeft ? StateRules.GoodbyeReason : last?.Reason ?? "",
            Goodbye = hasLeft,
            HeardMs = last?.Evidence?.LastHeartbeatMs ?? 0,
            SampleMs = last?.Evidence?.LastSampleMs ?? 0,
            MaintenanceFromMs = announced?.FromMs ?? 0,
            MaintenanceToMs = announced?.ToMs ?? 0,
            MaintenanceWhy = announced?.Why ?? "",
        };
    }

    /// <summary>The node's part of a snapshot.</summary>
    public NodeLedger ToLedger() => new()
    {
        Hello = Hello,
        FirstSeenMs = FirstSeenMs,
        Transitions = { Ledger.Transitions },
        Maintenance = { Ledger.Maintenance },
        UntilMs = UntilMs,
    };

    /// <summary>The identity that lists show.</summary>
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
        };
        identity.Labels.Add(Hello.Labels);
        identity.FailedCollectors.Add(Hello.FailedCollectors);
        return identity;
    }

    /// <summary>State and availability as lists show them.</summary>
    public NodeStanding ToStanding(long nowMs) => new()
    {
        State = Facts.State,
        SinceMs = Facts.SinceMs,
        Reason = Facts.Reason,
        Availability1H = Ledger.Availability(0, nowMs),
        Availability24H = Ledger.Availability(1, nowMs),
        Availability7D = Ledger.Availability(2, nowMs),
        Availability30D = Ledger.Availability(3, nowMs),
        ClockSkewMs = SkewMs,
        MaintenanceUntilMs = nowMs >= Facts.MaintenanceFromMs && nowMs < Facts.MaintenanceToMs ? Facts.MaintenanceToMs : 0,
    };

    /// <summary>State and availability as they were, from the ledger alone; null before it was first seen.</summary>
    public NodeStanding? StandingAt(long timeMs)
    {
        var change = Ledger.At(timeMs);
        if (change is null && timeMs < FirstSeenMs)
        {
            return null;
        }

        return new NodeStanding
        {
            State = change?.To ?? AvailabilityState.AvailabilityUnknown,
            SinceMs = change?.TimeMs ?? FirstSeenMs,
            Reason = change?.Reason ?? "longer ago than the ledger goes",
            Availability1H = Ledger.Availability(0, timeMs),
            Availability24H = Ledger.Availability(1, timeMs),
            Availability7D = Ledger.Availability(2, timeMs),
            Availability30D = Ledger.Availability(3, timeMs),
        };
    }

    private static Address? ParseAddress(string text)
    {
        try
        {
            return text.Length == 0 ? null : Address.Parse(text);
        }
        catch (Exception e) when (e is UriFormatException or FormatException or ArgumentException)
        {
            return null;
        }
    }
}
