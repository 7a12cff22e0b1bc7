using System.CommandLine;
using ClusterMonitor.Tui.Views.Workloads;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

internal static class WorkloadsCommand
{
    private static readonly (WorkloadKind Kind, string Noun, string Description)[] Kinds =
    [
        (WorkloadKind.WorkloadContainers, "container", "List the current containers on all nodes, busiest first"),
        (WorkloadKind.WorkloadUnits, "unit", "List the current systemd units on all nodes, busiest first"),
        (WorkloadKind.WorkloadJobs, "job", "List the last run of each job, failing jobs first"),
    ];

    public static void AddTo(ProgramCommand root)
    {
        foreach (var (kind, noun, description) in Kinds)
        {
            Configure(root.GetOrAddGroup(noun).AddCommand("list", description), kind, noun);
        }
    }

    private static void Configure(ProgramCommand command, WorkloadKind kind, string noun)
    {
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "Filter by node" };
        var json = JsonLinesOutput.CreateOption();
        command.Add(node, json);
        command.SetHandler(async run =>
        {
            var query = new WorkloadsQuery { Node = run.Arguments.GetValue(node) ?? "", Kind = kind };
            await using var link = SeedLink.Open(run);
            var list = await link.AskAsync<WorkloadList>(query).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, new WorkloadsDto(list).Workloads);
                WarnIfIncomplete(run.Context, list, noun);
                return ExitCodes.Success;
            }

            if (list.Workloads.Count > 0)
            {
                if (kind == WorkloadKind.WorkloadJobs)
                {
                    WriteJobTable(run.Output, list);
                }
                else
                {
                    WriteWorkloadTable(run.Output, list, hasTraffic: kind == WorkloadKind.WorkloadContainers);
                }
            }

            run.Output.WriteLine(FormatSummary(list, noun));
            return ExitCodes.Success;
        });
    }

    public static void WarnIfIncomplete(ProgramContext context, WorkloadList list, string noun)
    {
        if (list.Silent > 0 || list.Workloads.Count < list.Total)
        {
            context.WriteError($"the list is incomplete: {FormatSummary(list, noun)}");
        }
    }

    public static string FormatSummary(WorkloadList list, string noun)
    {
        var unresponsiveSuffix = list.Silent > 0 ? $"; {list.Silent} {(list.Silent == 1 ? "node" : "nodes")} did not respond" : "";
        var countText = list.Workloads.Count < list.Total ? $"{list.Workloads.Count} of {list.Total}" : $"{list.Total}";
        return $"{(list.Total == 0 ? "no" : countText)} {noun}{(list.Total == 1 ? "" : "s")}{unresponsiveSuffix}";
    }

    private static void WriteWorkloadTable(CommandOutput output, WorkloadList list, bool hasTraffic)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = list.Workloads.Select(workload => new[]
        {
            workload.Node,
            workload.Name,
            workload.State,
            workload.State == "stale" ? workload.Output : workload.Health,
            workload.State == "stale" ? "" : Quantity.Percent(workload.CpuPermyriad / 10_000.0, buffer).ToString(),
            workload.MemoryBytes < 0 ? "" : Quantity.Size(workload.MemoryBytes, buffer).ToString(),
            workload.MemoryLimitBytes < 0 ? "" : Quantity.Size(workload.MemoryLimitBytes, buffer).ToString(),
            workload.StartedMs == 0
                ? ""
                : Durations.Write(TimeSpan.FromMilliseconds(Math.Max(0, list.TimeMs - workload.StartedMs)), buffer).ToString(),
            workload.Image,
            workload.HasRxBytesPerS ? Quantity.Rate(workload.RxBytesPerS, buffer).ToString() : "",
            workload.HasTxBytesPerS ? Quantity.Rate(workload.TxBytesPerS, buffer).ToString() : "",
        }).ToList();

        // The traffic comes last, so that the earlier columns keep their positions for scripts.
        OutputColumn[] columns =
        [
            Value("NODE"), Value("NAME"), Status("STATE"), Status("HEALTH", 1), Number("CPU", 2), Number("MEM", 2), Number("LIMIT", 5),
            Number("AGE", 3), Text("IMAGE", 4), Number("RX/s", 6), Number("TX/s", 6),
        ];
        var shown = hasTraffic ? .. : ..^2;
        output.WriteTable(columns[shown], rows.Select(row => row[shown]));
    }

    internal static void WriteJobTable(CommandOutput output, WorkloadList list)
    {
        var buffer = new char[Quantity.BufferSize];
        var clock = new Clock(output.Context.Time);
        var rows = list.Workloads.Select(workload => new[]
        {
            workload.Node,
            workload.Name,
            WorkloadRowList.FormatState(workload),
            workload.StartedMs == 0 ? "" : clock.FormatLongTime(workload.StartedMs, buffer).ToString(),
            workload.DurationMs == 0 ? "" : Durations.Write(TimeSpan.FromMilliseconds(workload.DurationMs), buffer).ToString(),
            workload.NextMs == 0 ? "" : clock.FormatLongTime(workload.NextMs, buffer).ToString(),
            workload.Output,
        }).ToList();
        output.WriteTable(
            [
                Value("NODE"), Value("NAME"), Status("STATE"), Value("LAST RUN", 1), Number("DURATION", 4), Value("NEXT", 3),
                Text("OUTPUT"),
            ],
            rows);
    }
}
