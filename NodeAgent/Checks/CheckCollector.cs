using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Exposes the latest check results as metrics so that they can be stored, charted and used in alert rules.</summary>
internal sealed class CheckCollector(AgentCheckRunner checks) : ICollector
{
    private ImmutableArray<ScheduledCheck> _assignedChecks = [];
    private (ScheduledCheck Check, CheckPhase[] Phases)[] _reportedChecks = [];

    public string Name => "check";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        var assigned = checks.Checks;
        if (assigned == _assignedChecks)
        {
            return;
        }

        // Two seeds can assign different checks with the same name, but each name gets only one set of series.
        _assignedChecks = assigned;
        _reportedChecks = [.. assigned.Where(c => !c.Task.Once).DistinctBy(c => c.Task.Check).Select(c => (c, CheckPhase.ForTask(c.Task)))];
        ImmutableArray<MetricDescriptor> descriptors = [.. _reportedChecks.SelectMany(s => CreateDescriptors(s.Check.Task, s.Phases))];
        if (!descriptors.AsSpan().SequenceEqual(Descriptors.AsSpan()))
        {
            Descriptors = descriptors;
        }
    }

    public void Write(Span<long> values)
    {
        var index = 0;
        foreach (var (check, checkPhases) in _reportedChecks)
        {
            // Read the result once, because a concurrent probe can replace it.
            var latest = check.LatestResult;
            if (check.Task.Peer.Length == 0)
            {
                values[index++] = latest?.Outcome switch { CheckOutcome.Passed => 1, CheckOutcome.Failed => 0, _ => MetricValue.Missing };
            }

            var phases = latest?.Outcome == CheckOutcome.Passed ? latest.Phases : null;
            foreach (var phase in checkPhases)
            {
                values[index++] = phases is not null && phase.GetMicroseconds(phases) is > 0 and var microseconds
                    ? microseconds
                    : MetricValue.Missing;
            }
        }
    }

    public static IEnumerable<MetricDescriptor> CreateDescriptors(CheckTask task, CheckPhase[] phases) => task.Peer.Length > 0
        ? [MetricDescriptor.Of("ping.round_trip", "s", MetricKind.Gauge, -6, ("peer", task.Peer))]
        :
        [
            MetricDescriptor.Of("check.good", "1", MetricKind.Gauge, 0, ("check", task.Check)),
            .. phases.Select(p => MetricDescriptor.Of(
                "check.duration", "s", MetricKind.Gauge, -6, ("check", task.Check), ("phase", p.Name))),
        ];
}

/// <summary>A separately timed phase of a probe.</summary>
/// <param name="Name">The value of the <c>phase</c> attribute.</param>
/// <param name="GetMicroseconds">Returns the duration of the phase, or 0 if the phase did not occur.</param>
internal sealed record CheckPhase(string Name, Func<CheckPhases, long> GetMicroseconds)
{
    private static readonly CheckPhase Dns = new("dns", p => p.DnsUs);
    private static readonly CheckPhase Connect = new("connect", p => p.ConnectUs);
    private static readonly CheckPhase Tls = new("tls", p => p.TlsUs);
    private static readonly CheckPhase FirstByte = new("first_byte", p => p.FirstByteUs);
    private static readonly CheckPhase Total = new("all", p => p.TotalUs);

    /// <summary>Returns the phases that apply to a check. An IP address has no DNS phase, and plain HTTP has no TLS phase.</summary>
    public static CheckPhase[] ForTask(CheckTask task)
    {
        var isHttp = task.Kind is CheckKind.Http or CheckKind.Version or CheckKind.Websocket;
        var hasTlsMode = task.Kind is CheckKind.Smtp or CheckKind.Imap or CheckKind.Grpc;
        if (!isHttp && !hasTlsMode && task.Kind is not (CheckKind.Tcp or CheckKind.Tls))
        {
            return [Total];
        }

        // An invalid target produces no timings, so a parse failure can be ignored.
        _ = Uri.TryCreate(isHttp ? task.Target : "tcp://" + task.Target, UriKind.Absolute, out var url);
        var usesTls = task.Kind == CheckKind.Tls || url?.Scheme is "https" or "wss" || (hasTlsMode && task.TlsMode != TlsMode.None);
        return
        [
            .. url?.HostNameType == UriHostNameType.Dns ? new[] { Dns } : [],
            Connect,
            .. usesTls ? new[] { Tls } : [],
            .. isHttp ? new[] { FirstByte } : [],
            Total,
        ];
    }
}
