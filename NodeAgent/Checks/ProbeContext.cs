namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Holds the task and the partial result of a running probe.</summary>
internal sealed class ProbeContext(CheckTask task, TimeProvider timeProvider, CancellationTokenSource timeoutSource)
{
    /// <summary>The name of the step between sending an HTTP request and receiving the response headers.</summary>
    public const string HttpRequestStep = "HTTP request";

    private readonly long _startTimestamp = timeProvider.GetTimestamp();

    public CheckTask Task { get; } = task;

    public CancellationToken TimeoutToken { get; } = timeoutSource.Token;

    /// <summary>Gets the limit that cancels <see cref="TimeoutToken"/>, for use in error messages.</summary>
    public int TimeoutMs { get; private set; } = task.TimeoutMs;

    public CheckResult Result { get; } = new()
    {
        Check = task.Check,
        Revision = task.Revision,
        TimeMs = timeProvider.GetUtcNow().ToUnixTimeMilliseconds(),
        Phases = new CheckPhases(),
    };

    /// <summary>Gets the name of the current step, such as "connect", for use in error messages.</summary>
    public string CurrentStep { get; private set; } = "probe";

    public DateTimeOffset Now => timeProvider.GetUtcNow();

    /// <summary>Gets the time since the probe started, in microseconds.</summary>
    public long ElapsedUs => GetElapsedUs(_startTimestamp);

    /// <summary>Starts a step and returns a timestamp to pass to <see cref="GetElapsedUs"/>.</summary>
    public long BeginStep(string step)
    {
        CurrentStep = step;
        return timeProvider.GetTimestamp();
    }

    /// <summary>Restarts the timeout, up to <paramref name="maxExtensionMs"/> after the original deadline.</summary>
    public void RestartTimeout(int maxExtensionMs)
    {
        var totalMs = Task.TimeoutMs + maxExtensionMs;
        var remainingMs = totalMs - (ElapsedUs / 1000);
        TimeoutMs = remainingMs < Task.TimeoutMs ? totalMs : Task.TimeoutMs;
        timeoutSource.CancelAfter((int)Math.Clamp(remainingMs, 0, Task.TimeoutMs));
    }

    /// <summary>Records a warning without failing the check.</summary>
    public void SetWarning(CheckWarningKind kind, string text) =>
        Result.Warning ??= new CheckWarning { Kind = kind, Text = CheckReasonFormatter.ToSingleLine(text) };

    /// <summary>Returns the elapsed microseconds. The minimum is 1, because 0 denotes a phase that did not occur.</summary>
    public long GetElapsedUs(long startTimestamp) =>
        Math.Max(1, timeProvider.GetElapsedTime(startTimestamp).Ticks / TimeSpan.TicksPerMicrosecond);
}

/// <summary>The exception that is thrown when a check fails or is skipped.</summary>
/// <param name="reason">The user-facing reason, which <see cref="CheckReasonFormatter"/> reduces to a single line.</param>
internal sealed class CheckException(CheckOutcome outcome, string reason) : Exception(reason)
{
    public CheckOutcome Outcome { get; } = outcome;

    public bool IsInconclusive { get; private init; }

    public static CheckException Failed(string reason) => new(CheckOutcome.Failed, reason);

    public static CheckException Skipped(string reason) => new(CheckOutcome.NotRun, reason);

    /// <summary>The probe could not determine the state of the target, and another agent would have the same result.</summary>
    public static CheckException Inconclusive(string reason) => new(CheckOutcome.NotRun, reason) { IsInconclusive = true };
}

/// <summary>Truncates and escapes server responses and exception messages so that they fit on one line.</summary>
internal static class CheckReasonFormatter
{
    private const int MaxLength = 300;

    public static string ToSingleLine(string text) => TruncateAndEscape(text, MaxLength);

    public static string Quote(string text) => $"\"{TruncateAndEscape(text, 60)}\"";

    private static string TruncateAndEscape(string text, int maxLength)
    {
        var truncated = text.Length <= maxLength ? text : string.Concat(text.AsSpan(0, maxLength - 1), "…");
        return ControlCharEscaper.Escape(truncated);
    }
}
