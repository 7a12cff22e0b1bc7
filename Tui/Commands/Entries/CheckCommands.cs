using System.CommandLine;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements <c>clustermonitor check</c>.</summary>
internal static class CheckCommands
{
    private const string SnmpScheme = "snmp://";

    private static readonly string[] SnmpKeys = ["community", "user", "snmp-version", "auth-password", "privacy-password"];
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(3);

    private static readonly EntryKind Kind = new("checks", "check", "every=30s timeout=10s")
    {
        GetNextStep = name => $"Run `{CliProgram.Name} check show {name}` to see its state",
    };

    public static void AddTo(ProgramCommand root)
    {
        var verbs = new EntryVerbs(root, Kind);
        var selection = new CheckSelectionCommands(verbs);
        verbs.Add(
            "list",
            "List checks and their states",
            [selection.Filter, verbs.Json],
            session => ListAsync(session, selection, session.Run.Arguments.GetValue(verbs.Json)));
        verbs.Add(
            "show",
            "Show the results, outages and settings of a check",
            [verbs.Name, verbs.Json],
            session => ShowAsync(session, verbs.GetName(session), session.Run.Arguments.GetValue(verbs.Json)));
        AddAddCommand(verbs);
        verbs.AddEdit();
        var newName = new Argument<string>("NEW-NAME") { Description = "Name of the copy" };
        verbs.Add("clone", "Copy a check, except for its secrets", [verbs.Name, newName, verbs.Settings, verbs.DryRun], session =>
            CloneAsync(session, verbs.GetName(session), session.Run.Arguments.GetRequiredValue(newName), verbs.ParseSettings(session)));
        selection.AddLabel();
        selection.AddSwitch("pause", "Pause checks without deleting their history", CheckAction.Pause);
        selection.AddSwitch("resume", "Resume paused checks", CheckAction.Resume);
        verbs.Add("replace-url", "Generate a new URL for a push check and revoke the old URL", [verbs.Name], async session =>
            session.Print((await GetPushUrlAsync(session, verbs.GetName(session), replace: true).ConfigureAwait(false)).Url));
        verbs.Add("test", "Run a check once from each location and show the timing of each phase", [verbs.Name], async session =>
        {
            var name = verbs.GetName(session);
            return (await session.GetAsync(name).ConfigureAwait(false)).IsEnabled
                ? await TestAsync(session.Run, session.Link, name).ConfigureAwait(false)
                : throw new UserError($"check {name} is paused; run `{CliProgram.Name} check resume {name}` first");
        });
        selection.AddRemove();
    }

    /// <returns>The success exit code if the check passed from at least one location.</returns>
    private static async Task<int> TestAsync(CommandInvocation run, SeedLink link, string name)
    {
        var response = await link.AskAsync<CheckTestResult>(new TestCheck { Check = name }, TestTimeout).ConfigureAwait(false);
        CheckTableWriter.WriteLocations(run.Output, response.Locations);
        return response.Locations.Any(p => p.Result == LocationResult.Passed) ? ExitCodes.Success : ExitCodes.Failure;
    }

    private static void AddAddCommand(EntryVerbs verbs)
    {
        string[] types = [.. CheckTarget.Kinds.Select(kind => kind.Key)];
        var target = new Argument<string>("TARGET")
        {
            Description = "Target to check: a URL, HOST:PORT (TCP), HOST (ping), or an SNMP device if community or user is set. "
                + "With --type push, the name of the check",
        };
        var name = new Option<string?>("--name") { HelpName = "NAME", Description = "Name of the check [default: the host name]" };
        var type = new Option<string?>("--type")
        {
            HelpName = "TYPE",
            Description = $"Type of the check: {string.Join(", ", types)} [default: inferred from TARGET]",
        }.WithChoices(types);
        verbs.Add("add", "Add a check", [target, verbs.Settings, name, type, verbs.DryRun], session =>
        {
            var arguments = session.Run.Arguments;
            var changes = verbs.ParseSettings(session);
            return AddAsync(session, arguments.GetRequiredValue(target), arguments.GetValue(type), arguments.GetValue(name), changes);
        });
    }

    private static async Task<int> AddAsync(EntrySession session, string address, string? type, string? name, List<EntryChange> changes)
    {
        if (type == CheckKind.Push.ToName())
        {
            name ??= address;
            await session.AddAsync(name, EntryChange.ApplyAll([EntryChange.Set(type, "on"), .. changes], HoconObject.Empty))
                .ConfigureAwait(false);
            return await PrintPushCommandAsync(session, name).ConfigureAwait(false);
        }

        var hasSnmpScheme = type is null or "snmp" && address.StartsWith(SnmpScheme, StringComparison.OrdinalIgnoreCase);
        if (hasSnmpScheme)
        {
            address = address[SnmpScheme.Length..].TrimEnd('/');
        }

        // A misspelled key also selects SNMP, so that the error suggests the correct key.
        var hasSnmpKey = changes.Exists(change => change.Path is [var key] && SpellingSuggester.FindClosest(key, SnmpKeys) is not null);
        var (parsed, error) = type is null
            ? hasSnmpScheme || (hasSnmpKey && !address.Contains("://", StringComparison.Ordinal))
                ? CheckTarget.Parse(CheckKind.Snmp, address)
                : CheckTarget.ParseAddress(address)
            : CheckTarget.Parse(CheckTarget.Kinds.Single(kind => kind.Key == type).Kind, address);
        var target = parsed ?? throw new UsageError($"invalid target \"{CheckTarget.RedactInvalid(address)}\": {error}");
        var body = EntryChange.ApplyAll([EntryChange.Set(target.Kind.ToName(), address), .. changes], HoconObject.Empty);
        name ??= target.GetDefaultName();
        await session.AddAsync(name, body).ConfigureAwait(false);
        if (target.Kind == CheckKind.Snmp && !session.IsDryRun)
        {
            await PrintFirstPollAsync(session, name).ConfigureAwait(false);
        }

        return !session.IsDryRun && type is null && !body.TryGet("from", out _)
            && target.GetHint($"run `{CliProgram.Name} check edit {name} from=NODE`") is { } hint
            ? session.Run.Report(hint)
            : ExitCodes.Success;
    }

    private static async Task<int> CloneAsync(EntrySession session, string name, string newName, List<EntryChange> changes)
    {
        var body = EntryChange.ApplyAll(changes, CheckChange.Copy((await session.GetAsync(name).ConfigureAwait(false)).Settings));
        var secrets = body.GetDescendants()
            .Where(field => field.Value is HoconScalar { Text: ConfigFields.SecretPlaceholder })
            .Select(field => $"{HoconPath.Render(field.Path)}=VALUE")
            .ToList();
        if (secrets.Count > 0)
        {
            throw new UsageError($"secrets are not copied; add {string.Join(' ', secrets)} to the command");
        }

        await session.AddAsync(newName, body).ConfigureAwait(false);
        return body.TryGet(CheckKind.Push.ToName(), out _)
            ? await PrintPushCommandAsync(session, newName).ConfigureAwait(false)
            : ExitCodes.Success;
    }

    private static async Task<int> PrintPushCommandAsync(EntrySession session, string name)
    {
        if (session.IsDryRun)
        {
            return ExitCodes.Success;
        }

        var push = await GetPushUrlAsync(session, name).ConfigureAwait(false);
        session.Print($"After each run, call: {PushUrlForm.FormatCommand(push)}");
        return PushUrlForm.GetHint(push.Url) is { } hint ? session.Run.Report(hint) : ExitCodes.Success;
    }

    private static Task<PushUrl> GetPushUrlAsync(EntrySession session, string name, bool replace = false) =>
        session.Link.AskAsync<PushUrl>(new PushUrlQuery { Check = name, Replace = replace });

    /// <summary>The check has already been added, so a failed poll does not affect the exit code.</summary>
    private static async Task PrintFirstPollAsync(EntrySession session, string name)
    {
        try
        {
            await TestAsync(session.Run, session.Link, name).ConfigureAwait(false);
        }
        catch (UserError e)
        {
            session.Run.Report($"The device has not been polled yet: {e.Message}");
        }
    }

    private static async Task<int> ListAsync(EntrySession session, CheckSelectionCommands selection, bool asJson)
    {
        var (frame, paused) = await selection.ListAsync(session).ConfigureAwait(false);
        if (asJson)
        {
            JsonLinesOutput.Write(session.Run, frame.Checks.Select(check => new CheckDto(check)));
            JsonLinesOutput.Write(session.Run, paused.Select(check => new CheckDto(check, isPaused: true)));
        }
        else if (frame.Checks.Count + paused.Count == 0 && session.Run.Arguments.GetValue(selection.Filter) is { } filter)
        {
            session.Run.Output.WriteLine(CheckSelectionCommands.FormatNoMatch(filter));
        }
        else
        {
            CheckTableWriter.WriteTable(session.Run.Output, frame, new Clock(session.Run.Context.Time), paused);
        }

        return ExitCodes.Success;
    }

    private static async Task<int> ShowAsync(EntrySession session, string name, bool asJson)
    {
        var context = session.Run.Context;
        var entry = await session.GetAsync(name).ConfigureAwait(false);
        var check = entry.IsEnabled
            ? (await session.Link.AskAsync<ChecksFrame>(new ChecksPull { Check = name }).ConfigureAwait(false)).Checks[0]
            : entry.ToPausedCheck();
        var push = new PushUrl();
        try
        {
            if (check.Kind == CheckKind.Push && entry.IsEnabled)
            {
                push = await GetPushUrlAsync(session, name).ConfigureAwait(false);
            }
        }
        catch (UserError e)
        {
            context.WriteError($"warning: cannot show the push URL: {e.Message}");
        }

        if (asJson)
        {
            var dto = new CheckDto(check, includeHistory: true, isPaused: !entry.IsEnabled)
            {
                PushUrl = Json.NullIfEmpty(push.Url),
                PushPublicKeyPin = Json.NullIfEmpty(push.PublicKeyPin),
            };
            JsonLinesOutput.Write(session.Run, [dto]);
            return ExitCodes.Success;
        }

        if (entry.IsEnabled)
        {
            CheckTableWriter.WriteDetails(session.Run.Output, check, new Clock(context.Time));
        }
        else
        {
            session.Run.Output.WriteLine($"{name} ({CheckTableWriter.FormatTarget(check)}) is paused");
        }

        if (push.Url.Length > 0)
        {
            session.Print($"push URL: {push.Url}");
        }

        if (push.PublicKeyPin.Length > 0)
        {
            session.Print($"push command: {PushUrlForm.FormatCommand(push)}");
        }

        session.Print("");
        session.PrintSettings(entry);
        return ExitCodes.Success;
    }
}
