using ClusterMonitor.Seed.Checks.Places;
using ClusterMonitor.Seed.Checks.Reading;
using ClusterMonitor.Seed.Membership;

namespace ClusterMonitor.Seed.Checks.Judging;

/// <summary>A service that is watched: its check, the places that look, and what was concluded.</summary>
internal sealed class Service(Check check, AvailabilityHistory ledger)
{
    private const int MostOfLedger = 100;

    public Check Check { get; set; } = check;

    public AvailabilityHistory Ledger => ledger;

    /// <summary>The places that look now, in the order of the plan.</summary>
    public List<LocationState> Views { get; set; } = [];

    /// <summary>The node it runs on; null: not known.</summary>
    public ProbeLocation? Machine { get; set; }

    /// <summary>The newest reason, which may change while the state does not.</summary>
    public string Reason { get; set; } = "";

    /// <summary>The current warning: one without a kind if there is none, null if that is not known.</summary>
    public CheckWarning? Warning { get; set; }

    /// <summary>Version of the newest change for dashboards.</summary>
    public long Version { get; set; }

    /// <summary>State and availability, as a node has them.</summary>
    public NodeStanding ToStanding(long nowMs) => new()
    {
        State = ledger.State,
        SinceMs = ledger.Transitions is [.., var last] ? last.TimeMs : 0,
        Reason = Reason,
        Availability1H = ledger.Availability(0, nowMs),
        Availability24H = ledger.Availability(1, nowMs),
        Availability7D = ledger.Availability(2, nowMs),
        Availability30D = ledger.Availability(3, nowMs),
        MaintenanceUntilMs = ledger.MaintenanceAt(nowMs)?.ToMs ?? 0,
    };

    /// <summary>The state at an instant, in the same form as a node's.</summary>
    public FleetNode ToNode(long timeMs) => new()
    {
        NodeId = Check.Name,
        Identity = new NodeIdentity { Name = Check.Name, Labels = { Check.Labels } },
        Standing = new NodeStanding { State = ledger.At(timeMs)?.To ?? AvailabilityState.AvailabilityUnknown },
    };

    /// <param name="passedOver">Places that were asked and can't check it.</param>
    /// <param name="withLedger">Whether to include its past.</param>
    public ServiceInfo ToInfo(long nowMs, IEnumerable<PlaceSeen> passedOver, bool withLedger)
    {
        var outages = withLedger ? ledger.Outages(AvailabilityHistory.WindowsMs[^1], nowMs) : [];
        return new ServiceInfo
        {
            Name = Check.Name,
            Kind = Check.Task.Kind,
            Target = Check.Task.Target,
            Standing = ToStanding(nowMs),
            IntervalMs = Check.Task.IntervalMs,
            Agree = Check.Agree,
            SlowerThanMs = Check.SlowerThanMs,
            Machine = Machine?.Name ?? "",
            Labels = { Check.Labels },
            Places = { Views.Select(v => v.ToSeen()).Concat(passedOver).OrderBy(p => p.Node, StringComparer.Ordinal) },
            Transitions = { withLedger ? ledger.Transitions.Reverse().Take(MostOfLedger) : [] },
            Outages =
            {
                outages.Reverse().Take(MostOfLedger).Select(o => new OutageSpan { FromMs = o.FromMs, ToMs = o.ToMs, Reason = o.Reason }),
            },
        };
    }
}
