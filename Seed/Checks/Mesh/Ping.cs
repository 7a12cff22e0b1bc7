using ClusterMonitor.Seed.Checks.Places;

namespace ClusterMonitor.Seed.Checks.Mesh;

/// <summary>The pings from one agent to another. Pure.</summary>
internal sealed class Ping(ClockReading asked)
{
    private const int EveryMs = 10_000;
    private const int TimeoutMs = 3_000;

    /// <summary>After this many pings without any answer, the other agent can't be reached from there.</summary>
    private const int DeafAfter = 3;

    /// <summary>An agent that sends no result for this long can't ping.</summary>
    private const long SilentMs = 40_000;

    /// <summary>Before the id of the node in the name of the task: no check can be called so.</summary>
    private const char Mark = '@';

    private CheckResult? _last;

    public ProbeLocation From { get; private set; } = null!;

    public ProbeLocation To { get; private set; } = null!;

    public CheckTask Task { get; private set; } = new();

    public RoundTripStats Distance { get; } = new();

    public long HeardMonoMs { get; private set; } = asked.MonoMs;

    /// <summary>Whether another one should be pinged instead.</summary>
    public bool IsDeaf => _last is { Outcome: CheckOutcome.Bad, InARow: >= DeafAfter } && !Distance.WasReached;

    /// <summary>The node that a result is about; null: it is about a service.</summary>
    public static string? PeerOf(CheckResult result) => result.Check.StartsWith(Mark) ? result.Check[1..] : null;

    /// <summary>Updates both ends: names and addresses change.</summary>
    public void Between(ProbeLocation from, ProbeLocation to)
    {
        From = from;
        To = to;
        Task = new CheckTask
        {
            Check = Mark + to.NodeId,
            Revision = StableHash.Of(to.Host),
            Kind = CheckKind.Ping,
            Target = to.Host,
            Peer = to.Name,
            IntervalMs = EveryMs,
            TimeoutMs = TimeoutMs,
            OffsetMs = (int)(StableHash.Of(from.NodeId) % EveryMs), // the same for all pings of an agent: it wakes up once
        };
    }

    /// <summary>Takes its agent's result. After each hello the agent repeats it.</summary>
    public void Take(CheckResult result, ClockReading now)
    {
        HeardMonoMs = now.MonoMs;
        if (_last?.TimeMs == result.TimeMs)
        {
            return;
        }

        _last = result;
        if (result.Outcome is CheckOutcome.Good or CheckOutcome.Bad)
        {
            Distance.Take(result.Outcome == CheckOutcome.Good ? result.Phases?.AllUs ?? 0 : 0, now.WallMs);
        }
    }

    /// <summary>Why there is no round trip; empty: there is one.</summary>
    public string Reason(ClockReading now) =>
        Distance.RoundTripUs > 0 ? ""
        : _last is not null ? _last.Reason
        : now.MonoMs - HeardMonoMs < SilentMs ? "not measured yet"
        : "its agent does not answer: does it run an older release?";
}
