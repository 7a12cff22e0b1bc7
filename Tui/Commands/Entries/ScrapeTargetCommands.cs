using System.CommandLine;
using ClusterMonitor.Tui.Forms.Config;
using Hocon;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>The <c>application</c> commands that manage scrape targets.</summary>
internal sealed class ScrapeTargetCommands
{
    private static readonly EntryKind Kind = new(ScrapeTargetCatalog.Kind, "application", "interval=30s")
    {
        GetNextStep = _ => $"Run `{CliProgram.Name} application list` to see its status",
        NotFoundHint = "Only scrape targets can be changed here; configure other applications in the node's agent.conf",
        ExpandShorthands = changes =>
            changes.Select(change => change.Path is ["url"] ? change with { Path = [ScrapeTargetCatalog.UrlKey] } : change),
    };

    private readonly EntryVerbs _verbs;
    private readonly Option<string[]> _nodes = new("--node")
    {
        HelpName = "NODES",
        Description = "Nodes that scrape the URL: a name, a pattern or LABEL=VALUE (repeatable)",
    };

    private readonly Option<string[]> _keep = new("--keep") { HelpName = "PATTERN", Description = "Metrics to keep (repeatable)" };
    private readonly Option<int?> _maxSeries = new("--max-series") { HelpName = "N", Description = "Series limit per node" };

    private ScrapeTargetCommands(ProgramCommand root) => _verbs = new EntryVerbs(root, Kind);

    private Symbol[] CommonSymbols => [_verbs.Settings, _nodes, _keep, _maxSeries, _verbs.DryRun];

    public static void AddTo(ProgramCommand root)
    {
        var commands = new ScrapeTargetCommands(root);
        commands.AddAdd();
        commands.AddEdit();
        commands._verbs.AddRemove("Remove a scrape target");
    }

    public static async Task<int> PrintListAsync(CommandInvocation run, SeedLink link, bool isJson)
    {
        var list = await link.AskAsync<ConfigList>(new ListConfig { Kind = Kind.Name }).ConfigureAwait(false);
        if (isJson)
        {
            JsonLinesOutput.Write(run, list.Items.Select(ConfigItemDto.From));
        }
        else if (list.Items.Count == 0)
        {
            run.Output.WriteLine($"no scrape targets; run `{CliProgram.Name} application add NAME URL --node NODES` to add one");
        }
        else
        {
            WriteTable(run.Output, [.. list.Items.Select(item => new ScrapeTargetEntry(item))]);
        }

        return ExitCodes.Success;
    }

    /// <summary>Returns no targets if the caller has a scope.</summary>
    public static async Task<List<ScrapeTargetEntry>> ListVisibleAsync(SeedLink link)
    {
        var kinds = await link.AskAsync<ConfigKindList>(new ListConfigKinds()).ConfigureAwait(false);
        if (!kinds.Kinds.Any(kind => kind.Name == Kind.Name))
        {
            return [];
        }

        var list = await link.AskAsync<ConfigList>(new ListConfig { Kind = Kind.Name }).ConfigureAwait(false);
        return [.. list.Items.Select(item => new ScrapeTargetEntry(item))];
    }

    public static void WriteTable(CommandOutput output, List<ScrapeTargetEntry> targets)
    {
        output.WriteTable(
            [Value("TARGET"), Status("STATE"), Value("SCRAPING", 1), Text("NODES", 2), Text("URL", 3)],
            targets.ConvertAll(target => new[] { target.Name, target.Status.State, target.ScrapingCount, target.Nodes, target.Url }));
        foreach (var target in targets)
        {
            foreach (var message in target.Status.Messages)
            {
                output.WriteNote($"{target.Name}: {message}");
            }
        }
    }

    private static EntryChange SetList(string key, string[] values)
    {
        var items = values.SelectMany(value => value.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries));
        return new EntryChange([key], new HoconArray([.. items.Select(item => new HoconScalar(item, quoted: true, default))], default));
    }

    private static bool IsUrl(string text) =>
        text.StartsWith("http://", StringComparison.Ordinal) || text.StartsWith("https://", StringComparison.Ordinal);

    private void AddAdd()
    {
        var url = new Argument<string>("URL") { Description = "Prometheus endpoint, as seen from each node" };
        _verbs.Add("add", "Add a scrape target", [_verbs.Name, url, .. CommonSymbols], session =>
        {
            if (IsUrl(_verbs.GetName(session)))
            {
                throw new UsageError("specify the name before the URL");
            }

            var body = EntryChange.ApplyAll(GetChanges(session, session.Run.Arguments.GetRequiredValue(url)), HoconObject.Empty);
            if (body.Find([ScrapeTargetCatalog.NodesKey]) is null)
            {
                throw new UsageError("missing --node; select the nodes that scrape the URL, such as --node role=web or --node '*'");
            }

            return session.AddAsync(_verbs.GetName(session), body);
        });
    }

    private void AddEdit()
    {
        var url = new Option<string>("--url") { HelpName = "URL", Description = "New URL" };
        var unset = new Option<string[]>("--unset") { HelpName = "KEY", Description = "Restore the default value of a key (repeatable)" };
        _verbs.Add("edit", "Update a scrape target", [_verbs.Name, url, unset, .. CommonSymbols], async session =>
        {
            var arguments = session.Run.Arguments;
            if ((arguments.GetValue(_verbs.Settings) ?? []).Any(IsUrl))
            {
                throw new UsageError("use --url to change the URL");
            }

            List<EntryChange> changes =
                [.. (arguments.GetValue(unset) ?? []).Select(EntryChange.Unset), .. GetChanges(session, arguments.GetValue(url))];
            if (changes.Count == 0)
            {
                throw new UsageError($"nothing to change; specify --url, --node or settings such as {Kind.Example}");
            }

            var entry = await session.GetAsync(_verbs.GetName(session)).ConfigureAwait(false);
            return await session.ReplaceAsync(entry, EntryChange.ApplyAll(changes, entry.OwnSettings), $"Updated application {entry.Name}")
                .ConfigureAwait(false);
        });
    }

    private List<EntryChange> GetChanges(EntrySession session, string? url)
    {
        var arguments = session.Run.Arguments;
        List<EntryChange> changes = [];
        if (url is not null)
        {
            changes.Add(EntryChange.Set(ScrapeTargetCatalog.UrlKey, url));
        }

        if (arguments.GetValue(_nodes) is [_, ..] nodes)
        {
            changes.Add(SetList(ScrapeTargetCatalog.NodesKey, nodes));
        }

        if (arguments.GetValue(_keep) is [_, ..] patterns)
        {
            changes.Add(SetList("keep", patterns));
        }

        if (arguments.GetValue(_maxSeries) is { } limit)
        {
            changes.Add(new(["max-series"], new HoconScalar(limit.ToString(CultureInfo.InvariantCulture), quoted: false, default)));
        }

        return [.. changes, .. _verbs.ParseSettings(session)];
    }
}
