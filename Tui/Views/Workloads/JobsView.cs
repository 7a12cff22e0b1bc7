namespace ClusterMonitor.Tui.Views.Workloads;

/// <summary>Lists the last run of each job, failing jobs first.</summary>
internal sealed class JobsView() : WorkloadsView("jobs", WorkloadKind.WorkloadJobs, CreateTable(), SortOrders)
{
    private static readonly WorkloadOrder?[] SortOrders =
        [WorkloadOrder.Name, WorkloadOrder.Node, WorkloadOrder.State, WorkloadOrder.Age, null, null, null];

    private static ViewTable<WorkloadLine> CreateTable() => new()
    {
        { new("NAME", 10, 24, 48, 0), (cell, job, _) => cell.DrawText(job.Name, cell.NameStyle) },
        { new("NODE", 8, 14, 24, 1), (cell, job, _) => cell.DrawText(job.Node, cell.DefaultStyle) },
        {
            new("STATE", 9, 11, 14, 0),
            (cell, job, _) => cell.DrawText(WorkloadRowList.FormatState(job), cell.GetStyle(GetStateColor(job.State, cell.Theme)))
        },
        { new("LAST RUN", 8, 15, 19, 2), (cell, job, state) => DrawTime(cell, job.StartedMs, state) },
        { new("ELAPSED", 7, 8, 8, 3, RightAligned: true), (cell, job, _) => DrawDuration(cell, job.DurationMs) },
        { new("NEXT", 8, 15, 19, 4), (cell, job, state) => DrawTime(cell, job.NextMs, state) },
        { new("OUTPUT", 10, 24, 200, 5), (cell, job, _) => cell.DrawText(job.Output, cell.MutedStyle) },
    };

    private static uint GetStateColor(string state, Theme theme) => state switch
    {
        "good" or "running" => theme.Success,
        "waiting" => theme.Muted,
        _ => theme.Error,
    };

    private static void DrawTime(TableCell cell, long timeMs, AppState state)
    {
        if (timeMs > 0)
        {
            cell.DrawText(cell.FormatTime(timeMs, state.Clock), cell.DefaultStyle);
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
