using ClusterMonitor.Seed.Alerting.Alerts.Queries;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Detects that a query rule is not being evaluated, although it has not reported an error.</summary>
/// <param name="loadedAtMs">The time at which the rule was loaded, in monotonic milliseconds.</param>
internal sealed class QueryRuleProgress(long loadedAtMs)
{
    /// <summary>Allows for several rounds, because slow rules take turns.</summary>
    private const long ResultTimeoutMs = 120_000;

    /// <summary>Allows agents to reconnect and the history to be read after a restart.</summary>
    private const long WaitTimeoutMs = 300_000;

    private long _lastResultMs = loadedAtMs;
    private long? _waitingSinceMs;

    /// <summary>The time of the latest successful evaluation in Unix milliseconds, or 0 if there is none.</summary>
    public long EvaluatedMs { get; private set; }

    /// <summary>The reason why the rule is considered stalled, or null.</summary>
    public string? Error { get; private set; }

    public void Record(QueryRuleResult result, ClockReading now)
    {
        _lastResultMs = now.MonotonicMs;
        _waitingSinceMs = result is { Series: null, Error: null } ? _waitingSinceMs ?? now.MonotonicMs : null;
        if (result.Series is not null)
        {
            EvaluatedMs = now.WallMs;
        }

        Update(now);
    }

    public void Update(ClockReading now)
    {
        if (now.MonotonicMs - _lastResultMs >= ResultTimeoutMs)
        {
            Error =
                $"it has not run for more than {Durations.Format(ResultTimeoutMs)}; the seed is overloaded or the evaluation has stalled";
        }
        else if (now.MonotonicMs - _waitingSinceMs >= WaitTimeoutMs)
        {
            Error = $"its history has been loading for more than {Durations.Format(WaitTimeoutMs)}";
        }
        else
        {
            Error = null;
        }
    }
}
