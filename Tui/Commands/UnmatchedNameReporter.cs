using ClusterMonitor.Tui.Commands.Entries;
using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Warns about names and labels that match no node or check. They are not errors, because a node may join later.</summary>
internal sealed class UnmatchedNameReporter(List<FleetRow> rows, ChecksFrame frame, List<HoconObject> rules)
{
    /// <summary>The node name in alerts about the seed itself.</summary>
    private static readonly Subject Seed = new("seed", new Dictionary<string, string>());

    private IEnumerable<Subject> Nodes => rows.Select(row => new Subject(row.Name, row.Identity.Labels));

    private IEnumerable<Subject> Checks => frame.Checks.Select(check => new Subject(check.Name, check.Labels))
        .Concat(frame.Paused.Select(check => new Subject(check.Name, check.Labels)));

    public static Task ReportAsync(CommandInvocation run, SeedLink link, string kind, ConfigItem entry) => ReportAsync(
        run, link, reporter => reporter.FindInEntry(kind, ConfigValueText.GetEffectiveBody(entry)), needsRules: kind == "routes");

    public static Task ReportAsync(CommandInvocation run, SeedLink link, InviteUser invitation) =>
        ReportAsync(run, link, reporter => reporter.FindInScope(invitation.Nodes, invitation.Checks), needsRules: false);

    private static async Task ReportAsync(
        CommandInvocation run, SeedLink link, Func<UnmatchedNameReporter, IEnumerable<string?>> find, bool needsRules)
    {
        // Avoid downloading the node list if the entry does not refer to any node or check.
        if (find(new UnmatchedNameReporter([], new ChecksFrame(), [])).All(warning => warning is null))
        {
            return;
        }

        try
        {
            var fleet = new FleetState();
            await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
            var checks = await link.GetChecksAsync().ConfigureAwait(false);
            var ruleList = needsRules ? await link.AskAsync<ConfigList>(new ListConfig { Kind = "rules" }).ConfigureAwait(false) : new();
            var reporter = new UnmatchedNameReporter([.. fleet.Rows], checks, [.. ruleList.Items.Select(ConfigValueText.GetEffectiveBody)]);
            foreach (var warning in find(reporter).OfType<string>().Distinct())
            {
                run.Context.WriteError($"warning: {warning}");
            }
        }
        catch (UserError e)
        {
            // The change has been saved, so the command must still print its result, which can be a new token.
            run.Context.WriteError($"warning: cannot verify node and check names: {e.Message}");
        }
    }

    private static IEnumerable<string?> FindInTerms(string noun, IEnumerable<Subject> subjects, IEnumerable<string> terms) =>
        UnmatchedNameWarnings.ForSelector(noun, NodeSelector.Parse([.. terms]), subjects, s => s.Name, s => s.Labels);

    private static IEnumerable<KeyValuePair<string, HoconValue>> GetFields(HoconValue? value) => (value as HoconObject)?.Fields ?? [];

    /// <summary>Returns name patterns and <c>LABEL=PATTERN</c> terms. Accepts any value, because paused checks are not validated.</summary>
    private static IEnumerable<string> GetTerms(HoconValue? value) => value switch
    {
        HoconScalar { IsNull: false, Text.Length: > 0 } scalar => [scalar.Text],
        HoconArray list => list.Items.SelectMany(GetTerms),
        _ => GetFields(value).SelectMany(label => GetTerms(label.Value).Select(pattern => $"{label.Key}={pattern}")),
    };

    private static IEnumerable<string> GetTerms(HoconValue? block, string key) => GetTerms((block as HoconObject)?.Find([key]));

    private static IEnumerable<string> GetNodeTerms(HoconObject body) => body.Find(["nodes"]) is HoconObject nodes
        ? GetTerms(nodes, "name").Concat(GetTerms(nodes, "labels")).Concat(GetTerms(nodes, "group").Select(name => $"group={name}"))
        : GetTerms(body, "nodes");

    private IEnumerable<string?> FindInEntry(string kind, HoconObject body) => kind switch
    {
        "checks" => FindInTerms("node", Nodes, GetTerms(body, "from").Where(term => term != "all").Concat(GetTerms(body, "runs-on"))),
        "rules" => FindInRule(body),
        ScrapeTargetCatalog.Kind => FindInTerms("node", Nodes, GetNodeTerms(body)),
        "routes" => FindInRoute(body.Find(["match"]) as HoconObject),
        "maintenance" => FindInTerms("node or check", Nodes.Concat(Checks), GetNodeTerms(body)),
        "status-pages" => GetFields(body.Find(["groups"])).SelectMany(g => GetFields(g.Value)).Select(c => FindInComponent(c.Value)),
        "users" or "tokens" => FindInScope(GetTerms(body, "nodes"), GetTerms(body, "checks")),
        _ => [],
    };

    private IEnumerable<string?> FindInRule(HoconObject rule)
    {
        var terms = GetNodeTerms(rule).Concat(GetFields(rule.Find(["overrides"])).Select(pair => pair.Key));
        return RuleCommands.AppliesToChecks(rule) ? FindInTerms("check", Checks, terms) : FindInTerms("node", Nodes.Append(Seed), terms);
    }

    /// <summary>Skips <c>match.rule</c>, which the seed validates when it saves the route.</summary>
    private IEnumerable<string?> FindInRoute(HoconObject? match)
    {
        List<Subject> subjects = [.. Nodes, .. Checks, Seed];
        List<IReadOnlyDictionary<string, string>> labels =
        [
            .. subjects.Select(s => s.Labels),
            .. rules.Select(r => GetFields(r.Find(["labels"])).ToDictionary(l => l.Key, l => GetTerms(l.Value).FirstOrDefault(""))),
        ];
        return
            from term in GetFields(match).Where(f => f.Key is "node" or "owner").Concat(GetFields(match?.Find(["labels"])))
            from pattern in GetTerms(term.Value)
            where !pattern.StartsWith('!')
            select term.Key == "node"
                ? UnmatchedNameWarnings.ForName("node or check", pattern, subjects.Select(s => s.Name))
                : UnmatchedNameWarnings.ForAlertLabel(
                    term.Key, pattern, labels, rules.SelectMany(r => GetTerms(r, "metric")), rules.Any(r => GetTerms(r, "query").Any()));
    }

    private IEnumerable<string?> FindInScope(IEnumerable<string> nodes, IEnumerable<string> checks) =>
        FindInTerms("node", Nodes, nodes).Concat(FindInTerms("check", Checks, checks));

    private string? FindInComponent(HoconValue component)
    {
        var selector = new ComponentSource
        {
            Nodes = component is HoconScalar filter ? filter.Text : GetTerms(component, "nodes").FirstOrDefault(""),
            Node = GetTerms(component, "node").FirstOrDefault(""),
            Check = GetTerms(component, "check").FirstOrDefault(""),
        };
        return UnmatchedNameWarnings.ForComponent(selector, rows, [.. Checks.Select(check => check.Name)]);
    }

    private sealed record Subject(string Name, IReadOnlyDictionary<string, string> Labels);
}
