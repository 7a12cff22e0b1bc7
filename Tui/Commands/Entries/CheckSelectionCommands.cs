using System.CommandLine;
using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements the verbs of <c>clustermonitor check</c> that apply to several checks.</summary>
internal sealed class CheckSelectionCommands(EntryVerbs verbs)
{
    private readonly Argument<string[]> _names = new("NAME") { Description = "Names of the checks", Arity = ArgumentArity.ZeroOrMore };
    private readonly Option<bool> _yes = new("--yes") { Description = "Confirm the removal of all checks that match --filter" };

    public Option<string?> Filter { get; } = new("--filter") { HelpName = "FILTER", Description = $"Select checks, {CheckFilter.Hint}" };

    /// <summary>The shell removes the quotes from <c>--filter group="Web shop"</c>, which then has two terms.</summary>
    public static string FormatNoMatch(string filter) => $"no checks match the filter {filter}"
        + (filter.Split(' ') is [.., var label, var word] && label.Contains('=') && !label.Contains('"') && word.All(char.IsLetterOrDigit)
            ? "; if a value has spaces, quote it as in --filter 'group=\"Web shop\"'"
            : "");

    /// <summary>Returns the running and the paused checks that match <see cref="Filter"/>.</summary>
    public async Task<(ChecksFrame Frame, List<CheckInfo> Paused)> ListAsync(EntrySession session)
    {
        var filter = CheckFilter.Parse(session.Run.Arguments.GetValue(Filter) ?? "");
        var frame = await session.Link.GetChecksAsync().ConfigureAwait(false);

        // The settings of all checks can exceed the frame size.
        var entries = await session.ListAsync(disabledOnly: true).ConfigureAwait(false);
        var paused = entries.Select(entry => entry.ToPausedCheck()).ToList();
        if (filter.FindError([.. frame.Checks, .. paused]) is { } error)
        {
            throw new UsageError($"invalid --filter: {error}");
        }

        var running = frame.Checks.Where(filter.Matches).ToList();
        frame.Checks.Clear();
        frame.Checks.Add(running);
        return (frame, paused.FindAll(filter.Matches));
    }

    public void AddSwitch(string verb, string description, CheckChange change) =>
        verbs.Add(verb, description, [_names, Filter, verbs.DryRun], session => ApplyAsync(session, GetNames(session), change));

    public void AddRemove() => verbs.Add("remove", "Remove checks", [_names, Filter, _yes, verbs.DryRun], session =>
        session.Run.Arguments.GetValue(Filter) is null || session.IsDryRun || session.Run.Arguments.GetValue(_yes)
            ? ApplyAsync(session, GetNames(session), CheckChange.Remove)
            : throw new UsageError("add --dry-run to list the matching checks, or --yes to remove them"));

    public void AddLabel()
    {
        var terms = new Argument<string[]>("NAME|KEY=VALUE")
        {
            Description = "Names of the checks, and the labels to set. KEY= removes a label",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var group = new Option<string?>("--group") { HelpName = "GROUP", Description = "Move the checks to a group, or to none if empty" };
        verbs.Add("label", "Set the labels or the group of checks", [terms, group, Filter, verbs.DryRun], session =>
        {
            var isLabel = (session.Run.Arguments.GetValue(terms) ?? []).ToLookup(term => term.Contains('=', StringComparison.Ordinal));
            var newGroup = session.Run.Arguments.GetValue(group);
            var error = isLabel[true].Any() || newGroup is not null
                ? isLabel[true].Select(CheckChange.ValidateLabel).FirstOrDefault(text => text is not null)
                : "must be KEY=VALUE, such as team=web";
            return error is null
                ? ApplyAsync(session, [.. isLabel[false]], CheckChange.Label([.. isLabel[true]], newGroup))
                : throw new UsageError($"a label {error}");
        });
    }

    private string[] GetNames(EntrySession session) => session.Run.Arguments.GetValue(_names) ?? [];

    /// <summary>A check that cannot be changed is reported, and does not stop the others.</summary>
    private async Task<int> ApplyAsync(EntrySession session, string[] names, CheckChange change)
    {
        var filter = session.Run.Arguments.GetValue(Filter);
        if (string.IsNullOrWhiteSpace(filter) == (names.Length == 0))
        {
            throw new UsageError("specify either the names of checks or --filter, such as --filter group=shop");
        }

        if (names.Length == 0)
        {
            var (frame, paused) = await ListAsync(session).ConfigureAwait(false);
            names = [.. frame.Checks.Concat(paused).Select(check => check.Name)];
        }

        var exitCode = names.Length > 0 ? ExitCodes.Success : throw new UserError(FormatNoMatch(filter!));
        foreach (var name in names.Distinct())
        {
            try
            {
                var entry = await session.GetAsync(name).ConfigureAwait(false);
                if (session.IsDryRun && names.Length > 1 && change != CheckChange.Remove)
                {
                    await session.Run.Context.Out.WriteAsync($"{name}: ").ConfigureAwait(false);
                }

                await (change.Apply(entry.OwnSettings) is { } body
                    ? session.ReplaceAsync(entry, body, $"{change.Verb} check {name}")
                    : session.RemoveAsync(name)).ConfigureAwait(false);
            }
            catch (UserError e) when (names.Length > 1)
            {
                session.Run.Context.WriteError($"{name}: {e.Message}");
                exitCode = ExitCodes.Failure;
            }
        }

        return exitCode;
    }
}
