namespace ClusterMonitor.Tui.Views.Checks;

/// <summary>Loads the states that checks had at the selected time.</summary>
internal sealed class HistoricalChecks
{
    /// <summary>The limit of <see cref="CheckTimelinesQuery"/>.</summary>
    public const int MaxChecksPerRequest = 100;

    /// <summary>The value is null for a check that did not exist or was paused.</summary>
    private readonly Dictionary<string, NodeStatus?> _statusByName = new(StringComparer.Ordinal);

    /// <summary>The selected time, or null if live data is shown.</summary>
    public long? TimeMs { get; private set; }

    public string Error { get; private set; } = "";

    /// <summary>The checks that have been deleted or paused since the selected time, or null if the seed has not responded yet.</summary>
    public IReadOnlyList<string>? StoppedChecks { get; private set; }

    public void Reset(long? timeMs)
    {
        TimeMs = timeMs;
        Error = "";
        StoppedChecks = null;
        _statusByName.Clear();
    }

    public bool IsLoaded(CheckInfo check) => _statusByName.ContainsKey(check.Name);

    /// <summary>Returns the check with its past state, or null if it was not running or has not been loaded.</summary>
    public CheckInfo? Find(CheckInfo check)
    {
        if (_statusByName.GetValueOrDefault(check.Name) is not { } status)
        {
            return null;
        }

        // The locations are needed for the chart, but their results are current.
        var past = new CheckInfo(check) { Status = status, HasWarning = false };
        foreach (var location in past.Locations.Where(location => location.Result != LocationResult.NotRun))
        {
            location.Result = default;
        }

        return past;
    }

    /// <summary>Returns the request for the next checks, or null if all have been loaded.</summary>
    public SeedRequest? CreateRequest(IEnumerable<CheckInfo> checks, Action onLoaded)
    {
        if (TimeMs is not { } timeMs)
        {
            return null;
        }

        var query = new CheckTimelinesQuery
        {
            Checks = { checks.Where(check => !IsLoaded(check)).Take(MaxChecksPerRequest).Select(check => check.Name) },
            FromMs = timeMs - TimeSpan.MillisecondsPerDay,
            ToMs = timeMs + 1,
        };
        if (query.Checks.Count == 0 && StoppedChecks is not null)
        {
            return null;
        }

        return new SeedRequest($"checks at {timeMs} {string.Join(' ', query.Checks)}", query, response =>
        {
            if (TimeMs == timeMs)
            {
                Apply(query, response);
                onLoaded();
            }
        })
        { QueueName = "past checks" };
    }

    private void Apply(CheckTimelinesQuery query, object response)
    {
        if (response is not CheckTimelines timelines)
        {
            Error = response is QueryRefused refused ? refused.Text : "no response from the seed";
            return;
        }

        Error = "";
        StoppedChecks = timelines.StoppedChecks;
        foreach (var name in query.Checks)
        {
            _statusByName[name] = null;
        }

        foreach (var timeline in timelines.Checks)
        {
            if (timeline.Periods is [.., { State: not AvailabilityLeft } period] && period.ToMs >= query.ToMs)
            {
                _statusByName[timeline.Check] = new NodeStatus
                {
                    State = period.State,
                    Reason = period.Reason,
                    Availability24H = timeline.Availability,
                    Unobserved24H = timeline.Unobserved,
                };
            }
        }
    }
}
