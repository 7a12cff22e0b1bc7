namespace ClusterMonitor.Seed.Reports;

/// <summary>Aggregates the availability history of a node or check into uptime totals and outages.</summary>
internal sealed class UptimeCalculator
{
    /// <summary>The maximum duration of a monitoring gap within a single outage. Such a gap can be caused by a seed restart.</summary>
    private const long MaxGapMs = 3_600_000;

    private readonly List<ReportedOutage> _outages = [];
    private readonly List<ReportedOutage> _mergedOutages = [];
    private readonly long[] _dayBoundariesMs;
    private readonly long[] _dailyUpMs;
    private readonly long[] _dailyDownMs;
    private bool _isOutageOpen;

    /// <param name="dayBoundariesMs">The start of each day in the report followed by the end of the report, in Unix milliseconds.</param>
    public UptimeCalculator(StateTimeline timeline, IReadOnlyList<long> dayBoundariesMs)
    {
        _dayBoundariesMs = [.. dayBoundariesMs];
        _dailyUpMs = new long[dayBoundariesMs.Count - 1];
        _dailyDownMs = new long[dayBoundariesMs.Count - 1];
        Summary = new ReportedThing { Name = timeline.Name, ReceivedBytes = double.NaN, SentBytes = double.NaN, CountedBytes = double.NaN };
        foreach (var interval in timeline.Spans)
        {
            AddInterval(timeline.Name, interval);
        }

        Summary.Outages = _mergedOutages.Count;
        Summary.LongestMs = _mergedOutages.Count == 0 ? 0 : _mergedOutages.Max(o => o.ToMs - o.FromMs);
        Summary.Days.Add(_dailyUpMs.Zip(_dailyDownMs, (up, down) => up + down == 0 ? float.NaN : (float)((double)up / (up + down))));
    }

    public ReportedThing Summary { get; }

    /// <summary>Gets the outages in chronological order. Adjacent down intervals form a single outage.</summary>
    public IReadOnlyList<ReportedOutage> Outages => _outages;

    /// <summary>Gets the outages as counted in reports, where outages separated only by a short monitoring gap are merged.</summary>
    public IReadOnlyList<ReportedOutage> MergedOutages => _mergedOutages;

    private static void AddOrExtendOutage(List<ReportedOutage> outages, bool isContinuation, string name, in StateInterval interval)
    {
        if (isContinuation)
        {
            outages[^1].ToMs = interval.ToMs;
        }
        else
        {
            outages.Add(new ReportedOutage { Name = name, FromMs = interval.FromMs, ToMs = interval.ToMs, Reason = interval.Reason });
        }
    }

    private void AddInterval(string name, in StateInterval interval)
    {
        var durationMs = interval.ToMs - interval.FromMs;
        var wasOutageOpen = _isOutageOpen;
        _isOutageOpen = false;
        switch (interval.State)
        {
            case AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect:
                Summary.UpMs += durationMs;
                AddToDailyTotals(_dailyUpMs, interval);
                break;
            case AvailabilityState.AvailabilityExpectedOff:
                Summary.MaintenanceMs += durationMs;
                break;
            case AvailabilityState.AvailabilityLeft:
                Summary.OffMs += durationMs;
                break;
            case AvailabilityState.AvailabilityUnknown:
                Summary.UnwatchedMs += durationMs;
                _isOutageOpen = wasOutageOpen;
                break;
            default:
                Summary.DownMs += durationMs;
                AddToDailyTotals(_dailyDownMs, interval);
                AddOrExtendOutage(_outages, _outages is [.., var last] && last.ToMs == interval.FromMs, name, interval);
                AddOrExtendOutage(_mergedOutages, wasOutageOpen && interval.FromMs - _mergedOutages[^1].ToMs <= MaxGapMs, name, interval);
                _isOutageOpen = true;
                break;
        }
    }

    private void AddToDailyTotals(long[] totals, in StateInterval interval)
    {
        var index = Array.BinarySearch(_dayBoundariesMs, interval.FromMs);
        var firstDay = index < 0 ? Math.Max(0, ~index - 1) : index;
        for (var day = firstDay; day < totals.Length && _dayBoundariesMs[day] < interval.ToMs; day++)
        {
            totals[day] += Math.Max(
                0, Math.Min(interval.ToMs, _dayBoundariesMs[day + 1]) - Math.Max(interval.FromMs, _dayBoundariesMs[day]));
        }
    }
}
