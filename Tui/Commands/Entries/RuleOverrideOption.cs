using System.CommandLine;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>The <c>--node</c> option, which applies the changes of a <c>rule</c> command to an override.</summary>
internal sealed class RuleOverrideOption
{
    public Option<string?> Option { get; } = new("--node")
    {
        HelpName = "NAME|LABEL=VALUE",
        Description = "Change the rule only for a node, a name pattern such as 'db-*', or the nodes with a label",
        Validators = { OptionValidators.CreateValidator("--node", OptionValidators.ValidateNotEmpty) },
    };

    /// <summary>Moves the changes into the override. Prints a warning if it matches nothing, because the node may join later.</summary>
    public static async Task<List<EntryChange>> RestrictAsync(
        EntrySession session, LoadedEntry rule, string nodes, List<EntryChange> changes)
    {
        if (changes.Exists(change => change.Value is not null) && !nodes.Contains('!', StringComparison.Ordinal)
            && await FindMismatchAsync(session.Link, rule, nodes).ConfigureAwait(false) is { } warning)
        {
            session.Run.Context.WriteError($"warning: {warning}");
        }

        return changes.ConvertAll(change => change with { Path = ["overrides", nodes, .. change.Path] });
    }

    public string? GetNodes(EntrySession session) => session.Run.Arguments.GetValue(Option);

    private static async Task<string?> FindMismatchAsync(SeedLink link, LoadedEntry rule, string nodes)
    {
        List<(string Name, IDictionary<string, string> Labels)> subjects;
        var appliesToChecks = RuleCommands.AppliesToChecks(rule.Settings);
        if (appliesToChecks)
        {
            var frame = await link.AskAsync<ChecksFrame>(new ChecksPull()).ConfigureAwait(false);
            subjects = [.. frame.Services.Select(check => (check.Name, (IDictionary<string, string>)check.Labels))];
            subjects.AddRange(frame.Paused.Select(check => (check.Name, (IDictionary<string, string>)check.Labels)));
        }
        else
        {
            var fleet = new FleetState();
            await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
            subjects = [.. fleet.Rows.Select(node => (node.Name, (IDictionary<string, string>)node.Identity.Labels))];
        }

        var noun = appliesToChecks ? "check" : "node";
        return nodes.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value]
            ? UnmatchedNameWarnings.ForLabel(
                noun, key, value, subjects.Select(s => s.Labels.TryGetValue(key, out var text) ? text : ""))
            : UnmatchedNameWarnings.ForName(noun, nodes, subjects.Select(subject => subject.Name));
    }
}
