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

    public void AddSwitch(string verb, string description, CheckAction action) => verbs.Add(
        verb, description, [_names, Filter, verbs.DryRun], session => ApplyAsync(session, GetNames(session), new() { Action = action }));

    public void AddRemove() => verbs.Add("remove", "Remove checks", [_names, Filter, _yes, verbs.DryRun], session =>
        session.Run.Arguments.GetValue(Filter) is null || session.IsDryRun || session.Run.Arguments.GetValue(_yes)
            ? ApplyAsync(session, GetNames(session), new() { Action = CheckAction.Remove })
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
                ? ApplyAsync(session, [.. isLabel[false]], CheckChange.Label(isLabel[true], newGroup))
                : throw new UsageError($"a label {error}");
        });
    }

    /// <param name="change">Null if the check already had the requested settings.</param>
    private static string DescribeOutcome(ChangeChecks request, string name, AppliedChange? change)
    {
        var verb = CheckChange.GetParticiple(request.Action);
        if (request.Action == CheckAction.Remove)
        {
            var result = new ConfigResult();
            if (change is { File.Length: > 0 })
            {
                result.Item = new ConfigItem { Source = ConfigItemSource.File, File = change.File };
            }

            return EntrySession.DescribeDeletion($"check {name}", result, request.DryRun, verb);
        }

        var prefix = request.DryRun && request.Names.Count > 1 ? $"{name}: " : "";
        if (change is null)
        {
            return $"{prefix}The check {name} is unchanged";
        }

        return request.DryRun ? prefix + EntrySession.ValidChangeText : $"{verb} check {name}";
    }

    private static int Report(EntrySession session, ChangeChecks request, ConfigApplyResult result)
    {
        if (request.Names.Count == 1 && result.Errors is [var only])
        {
            throw session.CreateError(only.Name, only.Refusal);
        }

        foreach (var warning in result.Warnings)
        {
            session.Run.Context.WriteError($"warning: {warning}");
        }

        var errors = result.Errors.ToDictionary(error => error.Name, error => error.Refusal);
        var changes = result.Changes.ToDictionary(change => change.Name);
        foreach (var name in request.Names)
        {
            if (errors.TryGetValue(name, out var rejection))
            {
                session.Run.Context.WriteError($"{name}: {session.CreateError(name, rejection).Message}");
            }
            else
            {
                session.Run.Report(DescribeOutcome(request, name, changes.GetValueOrDefault(name)));
            }
        }

        return errors.Count == 0 ? ExitCodes.Success : ExitCodes.Failure;
    }

    private string[] GetNames(EntrySession session) => session.Run.Arguments.GetValue(_names) ?? [];

    /// <summary>A check that cannot be changed is reported, and does not stop the others.</summary>
    private async Task<int> ApplyAsync(EntrySession session, string[] names, ChangeChecks request)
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

        if (names.Length == 0)
        {
            throw new UserError(FormatNoMatch(filter!));
        }

        request.Names.Add(names.Distinct());
        request.DryRun = session.IsDryRun;
        request.User = session.UserName;
        var result = await session.Link.AskAsync<ConfigApplyResult>(request, ConfigDocument.ApplyTimeout).ConfigureAwait(false);
        return Report(session, request, result);
    }
}
