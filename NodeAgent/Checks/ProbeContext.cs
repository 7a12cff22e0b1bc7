namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>One look at a service while it goes on: what it is for, and what it has found so far.</summary>
internal sealed class ProbeContext(CheckTask task, TimeProvider time, CancellationToken stop)
{
    private readonly long _begun = time.GetTimestamp();

    public CheckTask Task { get; } = task;

    public CancellationToken Stop { get; } = stop;

    public CheckResult Result { get; } = new()
    {
        Check = task.Check,
        Revision = task.Revision,
        TimeMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
        Phases = new CheckPhases(),
    };

    /// <summary>The current step, for the reason if it takes too long: "connect".</summary>
    public string Step { get; private set; } = "look";

    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>Microseconds since it began.</summary>
    public long ElapsedUs => Since(_begun);

    /// <summary>Begins a phase; the result is for <see cref="Since"/>.</summary>
    public long Begin(string step)
    {
        Step = step;
        return time.GetTimestamp();
    }

    /// <summary>Records a warning, after which the check continues.</summary>
    /// <exception cref="CheckException">The seed is of an older release, which alerts only on failures.</exception>
    public void Warn(CheckWarningKind kind, string text) => Result.Warning ??= Task.AllowWarnings
        ? new CheckWarning { Kind = kind, Text = ReasonText.Line(text) }
        : throw CheckException.Bad(text);

    /// <summary>Microseconds, at least 1: 0 means a phase that did not happen.</summary>
    public long Since(long begun) => Math.Max(1, time.GetElapsedTime(begun).Ticks / TimeSpan.TicksPerMicrosecond);
}

/// <summary>Ends a check with the reason why the service is not good, or could not be checked.</summary>
/// <param name="reason">For people; <see cref="ReasonText"/> makes a line of it.</param>
internal sealed class CheckException(CheckOutcome outcome, string reason) : Exception(reason)
{
    public CheckOutcome Outcome { get; } = outcome;

    public static CheckException Bad(string reason) => new(CheckOutcome.Bad, reason);

    public static CheckException NotDone(string reason) => new(CheckOutcome.NotDone, reason);
}

/// <summary>Shortens a message of a service, or of .NET, to one line.</summary>
internal static class ReasonText
{
    private const int Longest = 300;

    public static string Line(string text) => Short(text, Longest);

    public static string Quote(string text) => $"\"{Short(text, 60)}\"";

    private static string Short(string text, int longest)
    {
        var cut = text.Length <= longest ? text : string.Concat(text.AsSpan(0, longest - 1), "…");
        return ControlCharEscaper.Escape(cut);
    }
}
