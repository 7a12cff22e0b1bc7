namespace ClusterMonitor.Seed.Reports;

/// <summary>Sums up the states of a node or service. The percentages are those of its ledger. Pure.</summary>
internal sealed class UptimeCalculator
{
    /// <summary>An outage continues across an unwatched gap of up to this length, such as a restart of the seed.</summary>
    private const long MaxGapMs = 3_600_000;

    private readonly List<ReportedOutage> _outages = [];
    private readonly List<ReportedOutage> _merged = [];
    private readonly long[] _days;
    private readonly long[] _upOfDay;
    private readonly long[] _downOfDay;
    private bool _isOutageOpen;

    /// <param name="days">The beginnings of the days of the report, Unix milliseconds, and its end.</param>
    public UptimeCalculator(StateTimeline life, IReadOnlyList<long> days)
    {
        _days = [.. days];
        _upOfDay = new long[days.Count - 1];
        _downOfDay = new long[days.Count - 1];
        Thing = new ReportedThing { Name = life.Name, ReceivedBytes = double.NaN, SentBytes = double.NaN, CountedBytes = double.NaN };
        foreach (var span in life.Spans)
        {
            Add(life.Name, span);
        }

        Thing.Outages = _merged.Count;
        Thing.LongestMs = _merged.Count == 0 ? 0 : _merged.Max(o => o.ToMs - o.FromMs);
        Thing.Days.Add(_upOfDay.Zip(_downOfDay, (up, down) => up + down == 0 ? float.NaN : (float)((double)up / (up + down))));
    }

    public ReportedThing Thing { get; }

    /// <summary>Oldest first; what follows on one without a break is one.</summary>
    public IReadOnlyList<ReportedOutage> Outages => _outages;

    /// <summary>The outages as reports count them: those that only a short unwatched gap separates are one.</summary>
    public IReadOnlyList<ReportedOutage> MergedOutages => _merged;

    private static void Extend(List<ReportedOutage> outages, bool continues, string name, in StateInterval span)
    {
        if (continues)
        {
            outages[^1].ToMs = span.ToMs;
        }
        else
        {
            outages.Add(new ReportedOutage { Name = name, FromMs = span.FromMs, ToMs = span.ToMs, Reason = span.Reason });
        }
    }

    private void Add(string name, in StateInterval span)
    {
        var length = span.ToMs - span.FromMs;
        var wasOutageOpen = _isOutageOpen;
        _isOutageOpen = false;
        switch (span.State)
        {
            case AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect:
                Thing.UpMs += length;
                AddDays(_upOfDay, span);
                break;
            case AvailabilityState.AvailabilityExpectedOff:
                Thing.MaintenanceMs += length;
                break;
            case AvailabilityState.AvailabilityLeft:
                Thing.OffMs += length;
                break;
            case AvailabilityState.AvailabilityUnknown:
                Thing.UnwatchedMs += length;
                _isOutageOpen = wasOutageOpen;
                break;
            default:
                Thing.DownMs += length;
                AddDays(_downOfDay, span);
                Extend(_outages, _outages is [.., var last] && last.ToMs == span.FromMs, name, span);
                Extend(_merged, wasOutageOpen && span.FromMs - _merged[^1].ToMs <= MaxGapMs, name, span);
                _isOutageOpen = true;
                break;
        }
    }

    private void AddDays(long[] sums, in StateInterval span)
    {
        var day = Array.BinarySearch(_days, span.FromMs);
        for (day = day < 0 ? Math.Max(0, ~day - 1) : day; day < sums.Length && _days[day] < span.ToMs; day++)
        {
            sums[day] += Math.Max(0, Math.Min(span.ToMs, _days[day + 1]) - Math.Max(span.FromMs, _days[day]));
        }
    }
}
