using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>process list</c>.</summary>
internal static class ProcessListCommand
{
    /// <summary>The number of nodes that a warning names on a terminal.</summary>
    private const int MaxWarningNames = 3;

    /// <summary>The usual width of PID, USER, CPU and MEM. A long name displaces the remaining columns.</summary>
    private const int MainColumnsWidth = 42;

    private const int UsualUserWidth = 10;

    private static readonly TimeSpan FleetTimeout = TimeSpan.FromSeconds(30);

    public static void AddTo(ProgramCommand group)
    {
        var command = group.AddCommand("list", "List the processes of one or more nodes, busiest first");
        var node = new Argument<string?>("NODE")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "Node name or ID, or patterns such as web-*,db-1 [default: all nodes]",
        };
        var user = new Option<string>("--user")
        {
            HelpName = "ACCOUNT",
            Description = "Filter by the account that runs the process",
            Validators = { OptionValidators.CreateValidator("--user", OptionValidators.ValidateNotEmpty) },
        };
        var sort = new Option<string>("--sort")
        {
            HelpName = "COLUMN",
            Description = "Sort by cpu, memory, read or write [default: cpu]",
            CompletionSources = { ProcessListMerger.SortKeyNames },
            Validators = { OptionValidators.CreateValidator("--sort", OptionValidators.OneOf(ProcessListMerger.SortKeyNames)) },
        };
        var at = new Option<string>("--at")
        {
            HelpName = "TIME",
            Description = $"Show the top processes of a past time, such as {TimeParser.Examples}",
        };
        var limit = new Option<int?>("--limit", "-n")
        {
            HelpName = "COUNT",
            Description = $"Number of processes to list [default: {ProcessListMerger.DefaultLimit}, or all of a single node]",
        };
        var json = JsonLinesOutput.CreateOption();
        command.Add(node, user, sort, at, limit, json);
        command.SetHandler(async run =>
        {
            if (run.Arguments.GetValue(limit) is < 1 or > ProcessListMerger.MaxLimit)
            {
                throw new UsageError($"--limit must be between 1 and {ProcessListMerger.MaxLimit}");
            }

            var nodes = run.Arguments.GetValue(node) ?? "";
            var isFleet = nodes.Length == 0 || nodes.AsSpan().ContainsAny('*', '?', ',');
            var query = new FleetProcessesQuery
            {
                Nodes = nodes,
                User = run.Arguments.GetValue(user) ?? "",
                Sort = ProcessListMerger.FindSortKey(run.Arguments.GetValue(sort) ?? "") ?? ProcessSortKey.Cpu,
                Limit = run.Arguments.GetValue(limit) ?? (isFleet ? ProcessListMerger.DefaultLimit : ProcessListMerger.MaxLimit),
            };
            if (run.Arguments.GetValue(at) is { } time and not "now")
            {
                query.TimeMs = TimeRangeOptions.ParseTime("--at", time, run.Context.Time).ToUnixTimeMilliseconds();
            }

            await using var link = SeedLink.Open(run);
            var list = isFleet
                ? await link.AskAsync<FleetProcessList>(query, FleetTimeout).ConfigureAwait(false)
                : await ReadNodeAsync(link, query).ConfigureAwait(false);
            WriteWarnings(run.Output, list, isJson: run.Arguments.GetValue(json));
            if (ProcessListMerger.ExplainEmptyList(list, query.User) is { } explanation)
            {
                run.Output.WriteWarning(explanation);
            }

            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, new ProcessListDto(list).Processes);
            }
            else
            {
                WriteTable(run.Output, list, query, showNode: isFleet);
            }

            return ExitCodes.Success;
        });
    }

    /// <summary>Uses the query for one node, which also finds a retired node, and fails if the node does not respond.</summary>
    private static async Task<FleetProcessList> ReadNodeAsync(SeedLink link, FleetProcessesQuery selection)
    {
        var query = new ProcessesQuery { Node = selection.Nodes, TimeMs = selection.TimeMs };
        var list = await link.AskAboutNodeAsync<ProcessList>(
            query.Node, query, mapRejection: refusal => SuggestPastTime(query, refusal)).ConfigureAwait(false);
        var merger = new ProcessListMerger(selection);
        merger.Add(query.Node, list);
        return merger.ToList(list.TimeMs);
    }

    private static UserError? SuggestPastTime(ProcessesQuery query, QueryRefused refusal) =>
        query.TimeMs == 0 && refusal.Reason == QueryRefusal.NoAgent
            ? new UserError($"cannot list the processes of {query.Node}: {refusal.Text}; add --at TIME to see those of a past time")
            : null;

    /// <exception cref="UserError">No node could be read, so an empty list would be misleading.</exception>
    private static void WriteWarnings(CommandOutput output, FleetProcessList list, bool isJson)
    {
        var maxNames = output.Width is null ? int.MaxValue : MaxWarningNames;
        var warnings = list.Warnings.Select(warning => ProcessFormatter.FormatWarning(warning, maxNames)).ToList();
        if (list.NodeCount == 0 && warnings.Count > 0)
        {
            throw new UserError($"cannot list the processes of {string.Join("; ", warnings)}");
        }

        foreach (var warning in warnings)
        {
            output.WriteWarning(warning);
        }

        if (list.Total > list.Processes.Count && (isJson || output.Width is null))
        {
            output.WriteWarning($"listing the top {list.Processes.Count} of {list.Total} processes; see --limit");
        }
    }

    private static string[] GetMemoryLegend(List<ListedProcessDto> processes)
    {
        if (processes.Exists(process => process.MemoryEstimated))
        {
            return [$"{ProcessFormatter.EstimateLegend}: the memory that the processes share could not be measured"];
        }

        return ProcessFormatter.HasPool(processes.Select(process => (process.Node, process.Name, process.User ?? "", process.MemoryBytes)))
            ? [$"{ProcessFormatter.SharedMemoryLegend}; add --at 10s for the total of each program"]
            : [];
    }

    private static void WriteTable(CommandOutput output, FleetProcessList list, FleetProcessesQuery query, bool showNode)
    {
        var buffer = new char[Quantity.BufferSize];
        if (list.BusiestOnly)
        {
            output.WriteLine($"Top processes at {new Clock(output.Context.Time).FormatTimestamp(list.TimeMs, buffer)}");
        }

        var processes = new ProcessListDto(list).Processes.ToList();
        var rows = processes.Select(process => new[]
        {
            process.Node,
            process.Pid?.ToString(CultureInfo.InvariantCulture) ?? "-",
            process.Name,
            process.User ?? "-",
            Quantity.Percent(process.Cpu, buffer).ToString(),
            ProcessFormatter.FormatMemory(process.MemoryBytes, process.MemoryEstimated),
            FormatRate(process.ReadBytesPerS),
            FormatRate(process.WriteBytesPerS),
            process.Threads?.ToString(CultureInfo.InvariantCulture) ?? "-",
            process.Started is { } started ? Durations.Format(Math.Max(0, list.TimeMs - started.ToUnixTimeMilliseconds())) : "-",
        });
        var legend = GetMemoryLegend(processes);
        var nodeWidth = showNode ? processes.Select(process => process.Node.Length).DefaultIfEmpty().Max() : 0;
        var extraUserWidth = processes.Select(process => (process.User?.Length ?? 0) - UsualUserWidth).Append(0).Max();
        var name = Text("NAME") with
        {
            MinTextWidth = Math.Max(20, (output.Width ?? 0) - MainColumnsWidth - nodeWidth - extraUserWidth),
            Shorten = ProcessFormatter.ShortenName,
        };
        OutputColumn[] columns =
        [
            Value("NODE"), Number("PID", showNode ? 1 : Required), name, Value("USER"), Number("CPU"),
            Number("MEM") with { Footnotes = legend }, Number("READ/s", query.Sort == ProcessSortKey.Read ? Required : 3),
            Number("WRITE/s", query.Sort == ProcessSortKey.Write ? Required : 3), Number("THREADS", 4), Number("AGE", 2),
        ];
        var shown = showNode ? .. : 1..;
        var noun = list.BusiestOnly ? "top processes" : "processes";
        output.WriteTopRows(
            columns[shown],
            [.. rows.Select(row => row[shown])],
            output.RemainingLines - legend.Length,
            query.User.Length > 0 ? $"{noun} of {query.User}" : noun,
            omittedCount: output.Width is null ? 0 : list.Total - processes.Count);

        string FormatRate(long? bytesPerSecond) => bytesPerSecond is { } rate ? Quantity.Rate(rate, buffer).ToString() : "-";
    }
}
