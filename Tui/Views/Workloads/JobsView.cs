namespace ClusterMonitor.Tui.Views.Workloads;

/// <summary>Lists the last run of each job, failing jobs first.</summary>
internal sealed class JobsView() : WorkloadsView("jobs", WorkloadKind.WorkloadJobs, CreateTable(), SortOrders)
{
    private static readonly WorkloadOrder?[] SortOrders =
        [WorkloadOrder.Name, WorkloadOrder.Node, WorkloadOrder.State, WorkloadOrder.Age, null, null, null];

    protected override string OpenLabel => SelectedPushCheck is null ? base.OpenLabel : "check";

    protected override string EmptyHint => "agents detect systemd timers, and `clustermonitor agent job` monitors a cron job";

    private string? SelectedPushCheck => Rows.Selected is { } job && job.Engine == CheckKind.Push.ToName() ? job.Name : null;

    protected override void Open(AppState state)
    {
        if (SelectedPushCheck is { } check)
        {
            state.OpenCheck(check);
            return;
        }

        OpenNode(state);
    }

    private static ViewTable<WorkloadLine> CreateTable() => new()
    {
        { new("NAME", 10, 24, 48, 0), (cell, job, _) => cell.DrawName(job.Name, cell.NameStyle) },
        { new("NODE", 8, 14, 24, 1), (cell, job, _) => cell.DrawText(job.Node.Length > 0 ? job.Node : "(push)", cell.DefaultStyle) },
        {
            new("STATE", 12, 12, 14, 0),
            (cell, job, _) => cell.DrawText(WorkloadRowList.FormatState(job), cell.GetStyle(GetStateColor(job.State, cell.Theme)))
        },
        { new("LAST RUN", 12, 12, 15, 2), (cell, job, state) => DrawTime(cell, job.StartedMs, state) },
        { new("DURATION", 8, 8, 8, 3, RightAligned: true, MinTableWidth: 90), (cell, job, _) => DrawDuration(cell, job.DurationMs) },
        { new("NEXT RUN", 12, 12, 15, 4), (cell, job, state) => DrawTime(cell, job.NextMs, state) },
        { new("OUTPUT", 10, 60, 200, 5, MinTableWidth: 110), (cell, job, _) => cell.DrawText(job.Output, cell.MutedStyle) },
    };

    private static uint GetStateColor(string state, Theme theme) => state switch
    {
        "good" or "running" => theme.Success,
        "waiting" or "paused" or "stale" => theme.Muted,
        "unconfirmed" => theme.Warning,
        _ => theme.Error,
    };

    private static void DrawTime(TableCell cell, long timeMs, AppState state)
    {
        if (timeMs > 0)
        {
            // Jobs can be days apart, so a narrow column omits the seconds instead of the date.
            var text = state.Clock.FormatLongTime(timeMs, cell.Buffer);
            cell.DrawText(text.Length > cell.Position.Width ? state.Clock.FormatShortTime(timeMs, cell.Buffer) : text, cell.DefaultStyle);
        }
    }

    private static void DrawDuration(TableCell cell, long durationMs)
    {
        if (durationMs > 0)
        {
            cell.DrawNumber(Durations.Write(TimeSpan.FromMilliseconds(durationMs), cell.Buffer), cell.MutedStyle);
        }
    }
}
