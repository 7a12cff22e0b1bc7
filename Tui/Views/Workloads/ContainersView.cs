namespace ClusterMonitor.Tui.Views.Workloads;

internal sealed class ContainersView()
    : WorkloadsView("containers", WorkloadKind.WorkloadContainers, WorkloadColumns.CreateContainerTable(), WorkloadColumns.ContainerOrders)
{
    protected override string EmptyHint => "agents detect Docker, Podman and Kubernetes containers automatically";
}

internal sealed class UnitsView()
    : WorkloadsView("units", WorkloadKind.WorkloadUnits, WorkloadColumns.CreateUnitTable(), WorkloadColumns.UnitOrders)
{
    protected override string EmptyHint => "agents list systemd units and Windows services automatically";
}

/// <summary>Defines the table columns for long-running workloads (containers and systemd units).</summary>
internal static class WorkloadColumns
{
    public static readonly WorkloadOrder?[] UnitOrders =
    [
        WorkloadOrder.Name, WorkloadOrder.Node, WorkloadOrder.State, WorkloadOrder.Cpu, WorkloadOrder.Memory, null, WorkloadOrder.Read,
        WorkloadOrder.Write, WorkloadOrder.Age,
    ];

    public static readonly WorkloadOrder?[] ContainerOrders =
        [.. UnitOrders[..^1], WorkloadOrder.Received, WorkloadOrder.Sent, WorkloadOrder.Age, null];

    public static ViewTable<WorkloadLine> CreateUnitTable()
    {
        var table = CreateUsageTable(limitMinWidth: 96, diskMinWidth: 126);
        table.Add(new("AGE", 7, 8, 8, 4, RightAligned: true), (cell, workload, state) => DrawAge(cell, workload.StartedMs, state));
        return table;
    }

    public static ViewTable<WorkloadLine> CreateContainerTable()
    {
        var table = CreateUsageTable(limitMinWidth: 110, diskMinWidth: 146);
        table.Add(
            new("RX/s", 7, 7, 9, 3, RightAligned: true),
            (cell, workload, _) => DrawRate(cell, workload.HasRxBytesPerS ? workload.RxBytesPerS : -1, cell.Theme.Accent));
        table.Add(
            new("TX/s", 7, 7, 9, 3, RightAligned: true),
            (cell, workload, _) => DrawRate(cell, workload.HasTxBytesPerS ? workload.TxBytesPerS : -1, cell.Theme.SevereWarning));
        table.Add(
            new("AGE", 7, 8, 8, 4, RightAligned: true, MinTableWidth: 96),
            (cell, workload, state) => DrawAge(cell, workload.StartedMs, state));
        table.Add(new("IMAGE", 10, 24, 80, 3, MinTableWidth: 126), (cell, workload, _) => cell.DrawText(workload.Image, cell.MutedStyle));
        return table;
    }

    public static void DrawState(TableCell cell, WorkloadLine workload)
    {
        var (text, color) = workload switch
        {
            { Health: "unhealthy" } => ("unhealthy", cell.Theme.Error),
            { State: "failed" or "restarting" or "dead" } => (workload.State, cell.Theme.Error),
            { HasProblem: true } => (workload.State, cell.Theme.Error),
            { State: "running" } => (workload.Health.Length > 0 ? workload.Health : workload.State, cell.Theme.Success),
            _ => (workload.State, cell.Theme.Muted),
        };
        cell.DrawText(text, cell.GetStyle(color));
    }

    /// <param name="limitMinWidth">The table width from which the memory limit is shown.</param>
    /// <param name="diskMinWidth">The table width from which the disk rates are shown.</param>
    private static ViewTable<WorkloadLine> CreateUsageTable(int limitMinWidth, int diskMinWidth) => new()
    {
        { new("NAME", 10, 36, 48, 0), (cell, workload, _) => cell.DrawName(workload.Name, cell.NameStyle), workload => workload.Name },
        { new("NODE", 8, 14, 24, 1), (cell, workload, _) => cell.DrawName(workload.Node, cell.DefaultStyle) },
        { new("STATE", 12, 12, 14, 2), (cell, workload, _) => DrawState(cell, workload) },
        { new("CPU", 5, 5, 6, 0, RightAligned: true), (cell, workload, _) => DrawCpu(cell, workload) },
        { new("MEM", 8, 8, 9, 0, RightAligned: true), (cell, workload, _) => DrawSize(cell, workload.MemoryBytes) },
        { new("LIMIT", 8, 8, 9, 5, RightAligned: true, MinTableWidth: limitMinWidth), (cell, workload, _) => DrawLimit(cell, workload) },
        {
            new("READ/s", 7, 8, 9, 6, RightAligned: true, MinTableWidth: diskMinWidth),
            (cell, workload, _) => DrawRate(cell, workload.ReadBytesPerS, cell.Theme.Accent)
        },
        {
            new("WRITE/s", 7, 8, 9, 6, RightAligned: true, MinTableWidth: diskMinWidth),
            (cell, workload, _) => DrawRate(cell, workload.WriteBytesPerS, cell.Theme.SevereWarning)
        },
    };

    private static void DrawCpu(TableCell cell, WorkloadLine workload)
    {
        var fraction = workload.CpuPermyriad / 10_000.0;
        cell.DrawNumber(
            workload.State == "stale" ? "-" : Quantity.Percent(fraction, cell.Buffer),
            cell.GetStyle(fraction > 0.005 ? cell.Theme.GetHeatColor(Math.Min(1, fraction)) : cell.Theme.Muted));
    }

    private static void DrawSize(TableCell cell, long bytes) =>
        cell.DrawNumber(bytes < 0 ? "-" : Quantity.Size(bytes, cell.Buffer), cell.GetStyle(cell.Theme.Mauve));

    /// <summary>Draws the memory limit in a color that indicates how close usage is to the limit.</summary>
    private static void DrawLimit(TableCell cell, WorkloadLine workload)
    {
        if (workload.MemoryLimitBytes > 0)
        {
            var usedFraction = workload.MemoryBytes / (double)workload.MemoryLimitBytes;
            cell.DrawNumber(Quantity.Size(workload.MemoryLimitBytes, cell.Buffer), cell.GetStyle(cell.Theme.GetLevelColor(usedFraction)));
        }
    }

    private static void DrawRate(TableCell cell, long bytesPerSecond, uint color) =>
        cell.DrawNumber(bytesPerSecond < 0 ? "-" : Quantity.Rate(bytesPerSecond, cell.Buffer), bytesPerSecond > 0
            ? cell.GetStyle(color)
            : cell.MutedStyle);

    private static void DrawAge(TableCell cell, long startedMs, AppState state)
    {
        if (startedMs > 0)
        {
            cell.DrawNumber(Durations.Write(state.Clock.GetAge(startedMs), cell.Buffer), cell.MutedStyle);
        }
    }
}
