using System.CommandLine;

namespace ClusterMonitor.Tui;

internal static class WorkloadsCommand
{
    public static void Add(ProgramRunner runner)
    {
        Add(runner, WorkloadKind.WorkloadContainers, "containers", "Lists the containers of all nodes as they are now, the busiest first");
        Add(runner, WorkloadKind.WorkloadUnits, "units", "Lists the services of systemd on all nodes as they are now, the busiest first");
        Add(runner, WorkloadKind.WorkloadJobs, "jobs", "Lists the last run of each job, those in trouble first");
    }

    private static void Add(ProgramRunner runner, WorkloadKind kind, string name, string about)
    {
        var verb = runner.Root.Verb(name, about);
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "Only those of this node" };
        var json = new Option<bool>("--json") { Description = "As one JSON object" };
        verb.Add(node, json);
        verb.OnRun(async run =>
        {
            var query = new WorkloadsQuery { Node = run.Arguments.GetValue(node) ?? "", Kind = kind };
            await using var link = SeedLink.Open(run);
            var list = await link.AskAsync<WorkloadList>(query).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                run.Context.Out.WriteLine(Json.Text(new WorkloadsDto(list)));
                return ExitCodes.Done;
            }

            if (list.Workloads.Count > 0)
            {
                if (kind == WorkloadKind.WorkloadJobs)
                {
                    WriteJobs(run.Context, list);
                }
                else
                {
                    WriteRunning(run.Context, list);
                }
            }

            var silent = list.Silent > 0 ? $"; {list.Silent} nodes did not answer" : "";
            var shown = list.Workloads.Count < list.Total ? $"{list.Workloads.Count} of {list.Total}" : $"{list.Total}";
            run.Context.Out.WriteLine($"{(list.Total == 0 ? "no" : shown)} {name}{silent}");
            return ExitCodes.Done;
        });
    }

    private static void WriteRunning(ProgramContext context, WorkloadList list)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = list.Workloads.Select(w => new[]
        {
            w.Node,
            w.Name,
            w.State,
            w.Health,
            Quantity.Percent(w.CpuPermyriad / 10_000.0, buffer).ToString(),
            w.MemoryBytes < 0 ? "" : Quantity.Size(w.MemoryBytes, buffer).ToString(),
            w.MemoryLimitBytes < 0 ? "" : Quantity.Size(w.MemoryLimitBytes, buffer).ToString(),
            w.StartedMs == 0 ? "" : Durations.Write(TimeSpan.FromMilliseconds(Math.Max(0, list.TimeMs - w.StartedMs)), buffer).ToString(),
            w.Image,
        }).ToList();
        ReportTables.Write(
            context, ["NODE", "NAME", "STATE", "HEALTH", "CPU", "MEM", "LIMIT", "AGE", "IMAGE"], rows, numbersFrom: 4, numbersTo: 7);
    }

    private static void WriteJobs(ProgramContext context, WorkloadList list)
    {
        var buffer = new char[Quantity.BufferSize];
        var clock = new Clock(context.Time);
        var rows = list.Workloads.Select(w => new[]
        {
            w.Node,
            w.Name,
            w.State,
            w.StartedMs == 0 ? "" : clock.Exact(w.StartedMs, buffer).ToString(),
            w.DurationMs == 0 ? "" : Durations.Write(TimeSpan.FromMilliseconds(w.DurationMs), buffer).ToString(),
            w.NextMs == 0 ? "" : clock.Exact(w.NextMs, buffer).ToString(),
            w.Output,
        }).ToList();
        ReportTables.Write(context, ["NODE", "NAME", "STATE", "LAST RUN", "TOOK", "NEXT", "OUTPUT"], rows, numbersFrom: 4, numbersTo: 4);
    }
}
