namespace ClusterMonitor.Tui.Views.Checks;

/// <summary>Loads and draws the last 24 hours of the visible checks, with the worst state of each hour.</summary>
internal sealed class CheckHistoryBars
{
    private const int Hours = 24;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(1);

    private Dictionary<string, AvailabilityState[]> _statesByCheck = [];

    public static Column Layout { get; } = new("LAST 24 h", Hours, Hours, Hours, 6, MinTableWidth: 126);

    /// <summary>Gets or sets whether the last frame had room for the bars.</summary>
    public bool IsVisible { get; set; }

    /// <summary>The key changes when the list scrolls or a state changes, which reloads the history.</summary>
    public SeedRequest CreateRequest(CheckRowList list, long nowMs)
    {
        var checks = list.Rows.Skip(list.RowOffset).Take(Math.Min(list.Viewport.Height, HistoricalChecks.MaxChecksPerRequest)).ToList();
        var query = new CheckTimelinesQuery
        {
            Checks = { checks.Select(check => check.Name) },
            FromMs = nowMs - (Hours * TimeSpan.MillisecondsPerHour),
            ToMs = nowMs,
        };
        var key = $"check history {string.Join(' ', checks.Select(check => $"{check.Name} {check.Status.SinceMs}"))}";
        return new SeedRequest(key, query, response =>
        {
            if (response is CheckTimelines timelines)
            {
                _statesByCheck = timelines.Checks.ToDictionary(timeline => timeline.Check, timeline => Summarize(timeline, query.FromMs));
            }
        })
        { Interval = PollInterval, QueueName = "check history" };
    }

    public void Draw(TableCell cell, CheckInfo check)
    {
        IsVisible = true;
        var states = _statesByCheck.GetValueOrDefault(check.Name, []);
        for (var i = 0; i < states.Length; i++)
        {
            StateTimelineChart.DrawCell(cell.Screen, cell.Position.X + i, cell.Y, states[i], cell.DefaultStyle, cell.Theme);
        }
    }

    private static AvailabilityState[] Summarize(CheckTimeline timeline, long fromMs)
    {
        var states = new AvailabilityState[Hours];

        // A paused or new check has no results.
        foreach (var period in timeline.Periods.Where(p => p.ToMs > fromMs && p.State is not (AvailabilityLeft or AvailabilityJoining)))
        {
            var lastHour = Math.Min(Hours - 1, (period.ToMs - 1 - fromMs) / TimeSpan.MillisecondsPerHour);
            for (var hour = Math.Max(0, (period.FromMs - fromMs) / TimeSpan.MillisecondsPerHour); hour <= lastHour; hour++)
            {
                states[hour] = StateTimelineChart.MaxBySeverity(states[hour], period.State);
            }
        }

        return states;
    }
}
