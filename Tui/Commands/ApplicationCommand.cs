using System.CommandLine;
using ClusterMonitor.Tui.Commands.Entries;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

internal static class ApplicationCommand
{
    private const string Noun = "application";

    public static void AddTo(ProgramCommand root)
    {
        var group = root.GetOrAddGroup(Noun);
        ConfigureList(group.AddCommand("list", "List the applications on all nodes, failing applications first"));
        ConfigureShow(group.AddCommand("show", "Show the status, required setup and latest metrics of an application"));
    }

    private static void ConfigureList(ProgramCommand command)
    {
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "Filter by node" };
        var json = JsonLinesOutput.CreateOption();
        var targetsOnly = new Option<bool>("--targets") { Description = "List only the scrape targets" };
        command.Add(node, targetsOnly, json);
        command.SetHandler(async run =>
        {
            var hasNode = run.Arguments.GetValue(node) is not null;
            if (hasNode && run.Arguments.GetValue(targetsOnly))
            {
                throw new UsageError("--targets cannot be combined with --node");
            }

            await using var link = SeedLink.Open(run);
            if (run.Arguments.GetValue(targetsOnly))
            {
                return await ScrapeTargetCommands.PrintListAsync(run, link, run.Arguments.GetValue(json)).ConfigureAwait(false);
            }

            var list = await ListAsync(link, run.Arguments.GetValue(node)).ConfigureAwait(false);
            var applications = new ApplicationsDto(list).Applications.ToList();
            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, applications);
                WorkloadsCommand.WarnIfIncomplete(run.Context, list, Noun);
                return ExitCodes.Success;
            }

            if (applications.Count > 0)
            {
                run.Output.WriteTable(
                    [
                        Value("NODE"), Value("NAME"), Value("TYPE", 2), Status("STATE"), Value("ADDRESS", 3),
                        Text("MESSAGE") with { MinTextWidth = 36 },
                    ],
                    [.. applications.Select(a => new[] { a.Node, a.Name, a.Type, a.State, a.Address ?? "", a.Message ?? "" })]);
            }

            run.Output.WriteLine(WorkloadsCommand.FormatSummary(list, Noun));
            if (applications.Exists(a => a.Setup is not null))
            {
                run.Output.WriteLine("run `clustermonitor application show NAME --node NODE` to see the required setup");
            }

            if (!hasNode && await ScrapeTargetCommands.ListVisibleAsync(link).ConfigureAwait(false) is [_, ..] targets)
            {
                run.Output.WriteLine();
                ScrapeTargetCommands.WriteTable(run.Output, targets);
            }

            return ExitCodes.Success;
        });
    }

    private static void ConfigureShow(ProgramCommand command)
    {
        var name = new Argument<string>("NAME") { Description = "Application name" };
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "The node, if the name exists on several nodes" };
        var json = new Option<bool>("--json") { Description = "Output a JSON object" };
        command.Add(name, node, json);
        command.SetHandler(async run =>
        {
            await using var link = SeedLink.Open(run);
            var list = await ListAsync(link, run.Arguments.GetValue(node)).ConfigureAwait(false);
            await ThrowIfNotScrapedAsync(link, list, run.Arguments.GetRequiredValue(name)).ConfigureAwait(false);
            var line = Find(list, run.Arguments.GetRequiredValue(name));
            var detail = await link.AskAsync<NodeDetail>(new NodeQuery { Node = run.Arguments.GetValue(node) ?? line.Node })
                .ConfigureAwait(false);
            var application = line.Application?.State == ApplicationState.ApplicationStale
                ? new ApplicationDto(line, [])
                : new ApplicationDto(line, ApplicationMetrics.Get(detail, line.Name));
            if (run.Arguments.GetValue(json))
            {
                run.Context.Out.WriteLine(Json.Serialize(application));
            }
            else
            {
                WriteDetails(run.Output, application);
            }

            return ExitCodes.Success;
        });
    }

    private static Task<WorkloadList> ListAsync(SeedLink link, string? node) =>
        link.AskAsync<WorkloadList>(new WorkloadsQuery { Node = node ?? "", Kind = WorkloadKind.WorkloadApplications });

    private static async Task ThrowIfNotScrapedAsync(SeedLink link, WorkloadList list, string name)
    {
        if (list.Workloads.Any(line => line.Name == name))
        {
            return;
        }

        var targets = await ScrapeTargetCommands.ListVisibleAsync(link).ConfigureAwait(false);
        if (targets.Find(target => target.Name == name)?.Status is { Scraping: 0 } status)
        {
            var reasons = string.Join("; ", status.Messages.DefaultIfEmpty(status.State));
            throw new UserError($"no agent scrapes application \"{name}\": {reasons}");
        }
    }

    private static WorkloadLine Find(WorkloadList list, string name)
    {
        var matches = list.Workloads.Where(line => line.Name == name).ToList();
        var hint = SpellingSuggester.FormatHint(name, list.Workloads.Select(line => line.Name).Distinct());
        return matches switch
        {
            [var only] => only,
            [] => throw new UserError(
                $"application \"{name}\" not found{(list.Silent > 0 ? " on the nodes that responded" : "")}"
                    + (hint.Length > 0 ? hint : "; run `clustermonitor application list` to list applications")),
            _ => throw new UserError(
                $"application \"{name}\" exists on {matches.Count} nodes; select one with --node, such as --node {matches[0].Node}"),
        };
    }

    private static void WriteDetails(CommandOutput output, ApplicationDto application)
    {
        var context = output.Context;
        var since = application.Since is { } time
            ? $" since {new Clock(context.Time).FormatLongTime(time.ToUnixTimeMilliseconds(), new char[Quantity.BufferSize])}"
            : "";
        var source = application.Discovered ? "discovered" : "configured";
        (string Label, string? Value)[] fields =
        [
            ("name", application.Name),
            ("node", application.Node),
            ("type", application.Type),
            ("version", application.Version),
            ("address", application.Address),
            ("container", application.Container),
            ("source", application.State == "stale" ? null : source),
            ("state", application.State + since),
            ("message", application.Message),
        ];
        output.WriteFields(fields.Select(field => (field.Label, field.Value ?? "")));
        if (application.Setup is { } setup)
        {
            // The snippet is not indented or wrapped, so that it can be copied as is.
            context.Out.WriteLine();
            foreach (var line in setup.Split('\n'))
            {
                context.Out.WriteLine(ControlCharEscaper.Escape(line));
            }
        }

        var rows = application.Metrics!.Select(m => new[] { ApplicationMetrics.FormatName(m), ApplicationMetrics.FormatValue(m) }).ToList();
        if (rows.Count > 0)
        {
            output.WriteLine();
            output.WriteTable([Value("METRIC"), Number("VALUE")], rows);
        }
    }
}
