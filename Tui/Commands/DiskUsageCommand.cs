using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>node disk</c>.</summary>
internal static class DiskUsageCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    public static void AddTo(ProgramCommand node)
    {
        var command = node.AddCommand("disk", "Scan a directory of a node, and show what uses its space and inodes");
        var name = new Argument<string>("NODE") { Description = "Node name or ID" };
        var path = new Argument<string?>("PATH")
        {
            Description = "Directory to scan [default: the file system that will be full first, or else the fullest]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var json = new Option<bool>("--json") { Description = "Print the result as a JSON object" };
        command.Add(name, path, json);
        command.SetHandler(async run =>
        {
            await using var link = SeedLink.Open(run);
            var query = new DiskUsageQuery { Node = run.Arguments.GetRequiredValue(name) };
            query.Path = run.Arguments.GetValue(path) ?? await FindDefaultPathAsync(link, query.Node).ConfigureAwait(false);
            var usage = await ScanAsync(run, link, query).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                run.Context.Out.WriteLine(Json.Serialize(new DiskUsageDto(usage)));
            }
            else
            {
                Write(run.Output, usage);
            }

            return ExitCodes.Success;
        });
    }

    private static async Task<string> FindDefaultPathAsync(SeedLink link, string node)
    {
        var query = new NodeQuery { Node = node, IncludeForecasts = true };
        var detail = await link.AskAboutNodeAsync<NodeDetail>(node, query).ConfigureAwait(false);
        return new NodeDetailMetrics(detail).FindFilesystemToScan()?.Mount ?? "/";
    }

    private static async Task<DiskUsage> ScanAsync(CommandInvocation run, SeedLink link, DiskUsageQuery query)
    {
        var usage = await link.AskAboutNodeAsync<DiskUsage>(query.Node, new DiskUsageQuery(query) { Start = true }, RequestTimeout)
            .ConfigureAwait(false);
        while (usage.State == DiskScanStates.Running)
        {
            await Task.Delay(PollInterval, run.Context.Time).ConfigureAwait(false);
            usage = await link.AskAsync<DiskUsage>(query, RequestTimeout).ConfigureAwait(false);
        }

        return usage.State switch
        {
            DiskScanStates.Failed => throw new UserError(string.Join("; ", usage.Notes)),
            DiskScanStates.None => throw new UserError("the agent restarted during the scan; try again"),
            _ => usage,
        };
    }

    private static void Write(CommandOutput output, DiskUsage usage)
    {
        output.WriteLine($"{usage.Path} on {usage.Node}: {DiskUsageFormatter.DescribeState(usage)}");
        foreach (var line in DiskUsageFormatter.Summarize(usage).Concat(DiskUsageFormatter.GetNotes(usage)))
        {
            output.WriteLine($"  {line}");
        }

        output.WriteLine();
        output.WriteTable(
            [Number("SIZE"), Number("LAST HOUR", 1), Number("ITEMS", 2), Value("NAME")],
            usage.Entries.Select(string[] (entry) => [.. DiskUsageFormatter.FormatValues(entry), DiskUsageFormatter.FormatName(entry)]),
            "no entries");
    }
}
