using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>process list</c>.</summary>
internal static class ProcessListCommand
{
    private static readonly string[] SortKeys = ["cpu", "memory", "read", "write"];

    public static void AddTo(ProgramCommand group)
    {
        var command = group.AddCommand("list", "List the processes of a node, busiest first");
        var node = new Argument<string>("NODE") { Description = "Node name or ID" };
        var sort = new Option<string>("--sort")
        {
            HelpName = "COLUMN",
            Description = "Sort by cpu, memory, read or write [default: cpu]",
            CompletionSources = { SortKeys },
            Validators = { OptionValidators.CreateValidator("--sort", OptionValidators.OneOf(SortKeys)) },
        };
        var at = new Option<string>("--at")
        {
            HelpName = "TIME",
            Description = $"Show the top processes of a past time, such as {TimeParser.Examples}",
        };
        var json = JsonLinesOutput.CreateOption();
        command.Add(node, sort, at, json);
        command.SetHandler(async run =>
        {
            var query = new ProcessesQuery { Node = run.Arguments.GetRequiredValue(node) };
            if (run.Arguments.GetValue(at) is { } time and not "now")
            {
                query.TimeMs = TimeRangeOptions.ParseTime("--at", time, run.Context.Time).ToUnixTimeMilliseconds();
            }

            await using var link = SeedLink.Open(run);
            var list = await link.AskAboutNodeAsync<ProcessList>(
                query.Node, query, mapRejection: refusal => SuggestPastTime(query, refusal)).ConfigureAwait(false);
            var sortKey = run.Arguments.GetValue(sort) ?? SortKeys[0];
            var processes = Sort(list.Processes.Select(process => new ListedProcessDto(process, list.BusiestOnly)), sortKey);
            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, processes);
            }
            else
            {
                WriteTable(run.Output, list, processes, sortKey);
            }

            if (list.Total > list.Processes.Count)
            {
                run.Output.WriteWarning($"the node sent only the busiest {list.Processes.Count} of its {list.Total} processes");
            }

            return ExitCodes.Success;
        });
    }

    private static UserError? SuggestPastTime(ProcessesQuery query, QueryRefused refusal) =>
        query.TimeMs == 0 && refusal.Reason == QueryRefusal.NoAgent
            ? new UserError($"cannot list the processes of {query.Node}: {refusal.Text}; add --at TIME to see those of a past time")
            : null;

    private static List<ListedProcessDto> Sort(IEnumerable<ListedProcessDto> processes, string sortKey) =>
    [
        .. processes
            .OrderByDescending(process => sortKey switch
            {
                "memory" => process.MemoryBytes,
                "read" => process.ReadBytesPerS ?? -1,
                "write" => process.WriteBytesPerS ?? -1,
                _ => process.Cpu,
            })
            .ThenByDescending(process => process.MemoryBytes)
            .ThenBy(process => process.Pid),
    ];

    private static void WriteTable(CommandOutput output, ProcessList list, List<ListedProcessDto> processes, string sortKey)
    {
        var buffer = new char[Quantity.BufferSize];
        if (list.BusiestOnly)
        {
            output.WriteLine($"Top processes at {new Clock(output.Context.Time).FormatTimestamp(list.TimeMs, buffer)}");
        }

        var ratePriority = sortKey is "read" or "write" ? Required : 3;
        var rows = processes.ConvertAll(process => new[]
        {
            process.Pid.ToString(CultureInfo.InvariantCulture),
            process.Name,
            process.User ?? "-",
            Quantity.Percent(process.Cpu, buffer).ToString(),
            Quantity.Size(process.MemoryBytes, buffer).ToString(),
            FormatRate(process.ReadBytesPerS),
            FormatRate(process.WriteBytesPerS),
            process.Threads?.ToString(CultureInfo.InvariantCulture) ?? "-",
            process.Started is { } started ? Durations.Format(Math.Max(0, list.TimeMs - started.ToUnixTimeMilliseconds())) : "-",
        });
        output.WriteTopRows(
            [
                Number("PID"), Value("NAME"), Value("USER", 1), Number("CPU"), Number("MEM"), Number("READ/s", ratePriority),
                Number("WRITE/s", ratePriority), Number("THREADS", 4), Number("AGE", 2),
            ],
            rows,
            output.RemainingLines,
            "processes");

        string FormatRate(long? bytesPerSecond) => bytesPerSecond is { } rate ? Quantity.Rate(rate, buffer).ToString() : "-";
    }
}
