using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class WorkloadsCommand
{
    public static void Register(ProgramRunner runner)
    {
        Register(runner, WorkloadKind.WorkloadContainers, "containers", "List the current containers on all nodes, busiest first");
        Register(runner, WorkloadKind.WorkloadUnits, "units", "List the current systemd units on all nodes, busiest first");
        Register(runner, WorkloadKind.WorkloadJobs, "jobs", "List the last run of each job, failing jobs first");
    }

    private static void Register(ProgramRunner runner, WorkloadKind kind, string name, string description)
    {
        var command = runner.Root.AddCommand(name, description);
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "Filter by node" };
        var json = new Option<bool>("--json") { Description = "Output a JSON object" };
        command.Add(node, json);
        command.SetHandler(async run =>
        {
            var query = new WorkloadsQuery { Node = run.Arguments.GetValue(node) ?? "", Kind = kind };
            await using var link = SeedLink.Open(run);
            var list = await link.AskAsync<WorkloadList>(query).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                run.Context.Out.WriteLine(Json.Serialize(new WorkloadsDto(list)));
                return ExitCodes.Success;
            }

            if (list.Workloads.Count > 0)
            {
                if (kind == WorkloadKind.WorkloadJobs)
                {
                    WriteJobTable(run.Context, list);
                }
                else
                {
                    WriteWorkloadTable(run.Context, list);
                }
            }

            var unresponsiveSuffix = list.Silent > 0 ? $"; {list.Silent} {(list.Silent == 1 ? "node" : "nodes")} did not respond" : "";
            var countText = list.Workloads.Count < list.Total ? $"{list.Workloads.Count} of {list.Total}" : $"{list.Total}";
            run.Context.Out.WriteLine(
                $"{(list.Total == 0 ? "no" : countText)} {(list.Total == 1 ? name.TrimEnd('s') : name)}{unresponsiveSuffix}");
            return ExitCodes.Success;
        });
    }

    private static void WriteWorkloadTable(ProgramContext context, WorkloadList list)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = list.Workloads.Select(workload => new[]
        {
            workload.Node,
            workload.Name,
            workload.State,
            workload.Health,
            Quantity.Percent(workload.CpuPermyriad / 10_000.0, buffer).ToString(),
            workload.MemoryBytes < 0 ? "" : Quantity.Size(workload.MemoryBytes, buffer).ToString(),
            workload.MemoryLimitBytes < 0 ? "" : Quantity.Size(workload.MemoryLimitBytes, buffer).ToString(),
            workload.StartedMs == 0
                ? ""
                : Durations.Write(TimeSpan.FromMilliseconds(Math.Max(0, list.TimeMs - workload.StartedMs)), buffer).ToString(),
            workload.Image,
        }).ToList();
        ReportTableWriter.Write(
            context,
            ["NODE", "NAME", "STATE", "HEALTH", "CPU", "MEM", "LIMIT", "AGE", "IMAGE"],
            rows,
            firstNumericColumn: 4,
            lastNumericColumn: 7);
    }

    private static void WriteJobTable(ProgramContext context, WorkloadList list)
    {
        var buffer = new char[Quantity.BufferSize];
        var clock = new Clock(context.Time);
        var rows = list.Workloads.Select(workload => new[]
        {
            workload.Node,
            workload.Name,
            workload.State,
            workload.StartedMs == 0 ? "" : clock.FormatLongTime(workload.StartedMs, buffer).ToString(),
            workload.DurationMs == 0 ? "" : Durations.Write(TimeSpan.FromMilliseconds(workload.DurationMs), buffer).ToString(),
            workload.NextMs == 0 ? "" : clock.FormatLongTime(workload.NextMs, buffer).ToString(),
            workload.Output,
        }).ToList();
        ReportTableWriter.Write(context,
        [
            "NODE",
            "NAME",
            "STATE",
            "LAST RUN",
            "DURATION",
            "NEXT",
            "OUTPUT",
        ], rows, firstNumericColumn: 4, lastNumericColumn: 4);
    }
}
