using System.CommandLine;
using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Adds the verbs that work the same way for all kinds of entries to the command of one kind.</summary>
internal sealed class EntryVerbs(ProgramCommand root, EntryKind kind)
{
    private const int MaxListedWarnings = 3;
    private const int SourcePriority = 9;

    public ProgramCommand Group { get; } = root.GetOrAddGroup(kind.Command);

    public Argument<string> Name { get; } = new("NAME") { Description = $"Name of the {kind.Noun}" };

    public Argument<string[]> Settings { get; } = new("KEY=VALUE")
    {
        Description = $"Settings such as {kind.Example}. A value that starts with [ or {{ is a HOCON list or object",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public Option<bool> DryRun { get; } = new("--dry-run") { Description = "Validate the change without applying it" };

    public Option<bool> Json { get; } = JsonLinesOutput.CreateOption();

    /// <summary>Gets the option that restricts changes to some nodes, or null if the kind has no overrides.</summary>
    public RuleOverrideOption? Override { get; init; }

    public void Add(string verb, string description, IEnumerable<Symbol> symbols, Func<EntrySession, Task<int>> handler) =>
        Configure(Group.AddCommand(verb, description), symbols, handler);

    public void Configure(ProgramCommand command, IEnumerable<Symbol> symbols, Func<EntrySession, Task<int>> handler)
    {
        command.Add(symbols);
        command.SetHandler(async run =>
        {
            await using var session = new EntrySession(run, kind, run.Arguments.GetValue(DryRun));
            return await handler(session).ConfigureAwait(false);
        });
    }

    public string GetName(EntrySession session) => session.Run.Arguments.GetRequiredValue(Name);

    public List<EntryChange> ParseSettings(EntrySession session) =>
    [
        .. kind.ExpandShorthands(
            (session.Run.Arguments.GetValue(Settings) ?? []).Select((text, index) => EntryChange.Parse(text, index + 1, kind.Example))),
    ];

    public void AddList() => AddList(WriteTable);

    /// <param name="write">Writes the entries unless JSON is requested.</param>
    public void AddList(Action<EntrySession, List<LoadedEntry>> write, params Symbol[] options) =>
        AddList(session => session.ListAsync(), write, options);

    /// <param name="write">Writes the entries unless JSON is requested.</param>
    public void AddList<T>(Func<EntrySession, Task<List<T>>> load, Action<EntrySession, List<T>> write, params Symbol[] options)
        where T : LoadedEntry =>
        Add("list", $"List {kind.Noun}s", [Json, .. options], session => ListAsync(session, load, write));

    public void WriteTable(EntrySession session, List<LoadedEntry> entries)
    {
        EntryColumn[] columns =
        [
            new(OutputColumn.Value("NAME"), entry => entry.Item.Name),
            .. kind.Columns,
            new(OutputColumn.Value("SOURCE", SourcePriority), entry => entry.Source),
        ];
        session.Run.Output.WriteTable(
            [.. columns.Select(column => column.Column)],
            entries.ConvertAll(entry => Array.ConvertAll(columns, column => column.GetText(entry))));
    }

    private async Task<int> ListAsync<T>(EntrySession session, Func<EntrySession, Task<List<T>>> load, Action<EntrySession, List<T>> write)
        where T : LoadedEntry
    {
        var entries = await load(session).ConfigureAwait(false);

        // The seed refuses the request while its alerts are loading. The list is still useful without the warnings.
        if (kind.Name == "routes" && await session.Link.AskAsync<object>(new AlertsPull()).ConfigureAwait(false) is AlertsFrame alerts)
        {
            AlertTableWriter.WriteWarnings(session.Run.Output, alerts.Warnings);
        }

        if (session.Run.Arguments.GetValue(Json))
        {
            JsonLinesOutput.Write(session.Run, entries.Select(entry => entry.ToDto()));
            return ExitCodes.Success;
        }

        if (entries.Count == 0)
        {
            session.Run.Output.WriteLine(
                $"no {kind.Noun}s configured; run `{CliProgram.Name} {kind.Command} add {kind.AddUsage}` to add one");
            return ExitCodes.Success;
        }

        write(session, entries);
        foreach (var item in entries.Select(entry => entry.Item).Where(item => item.Problem.Length > 0))
        {
            session.Run.Output.WriteWarning($"{kind.Noun} {item.Name}: {item.Problem}");
        }

        var warnings = entries.Select(entry => entry.Item.RuleStatus?.Warning ?? "").Where(warning => warning.Length > 0).ToList();
        if (warnings.Count > MaxListedWarnings)
        {
            warnings = [$"{warnings.Count} rules have warnings; run `{CliProgram.Name} rule show NAME` to see them"];
        }

        foreach (var warning in warnings)
        {
            session.Run.Output.WriteWarning(warning);
        }

        return ExitCodes.Success;
    }

    public void AddShow() => Add("show", $"Show the effective settings of a {kind.Noun}", [Name, Json], async session =>
    {
        var entry = await session.GetAsync(GetName(session)).ConfigureAwait(false);

        // Only the list has the status of a rule.
        var listed = kind.Name == "rules" ? await session.ListAsync().ConfigureAwait(false) : [];
        var status = listed.Find(other => other.Item.Name == entry.Item.Name)?.Item.RuleStatus;
        if (session.Run.Arguments.GetValue(Json))
        {
            JsonLinesOutput.Write(session.Run, [entry.ToDto() with { Status = status is null ? null : RuleStatusDto.From(status) }]);
            return ExitCodes.Success;
        }

        session.PrintSettings(entry);
        if (status is { EvaluatedMs: > 0 })
        {
            session.PrintComment($"last evaluated: {TimestampFormat.Format(status.EvaluatedMs)} UTC");
        }

        if (status is { Warning.Length: > 0 })
        {
            session.Run.Context.WriteError($"warning: {status.Warning}");
        }

        return ExitCodes.Success;
    });

    public void AddAdd() => Add("add", $"Add a {kind.Noun}", [Name, Settings, DryRun], session =>
        ParseSettings(session) is { Count: > 0 } changes
            ? session.AddAsync(GetName(session), EntryChange.ApplyAll(changes, HoconObject.Empty))
            : throw new UsageError($"missing settings, such as {kind.Example}"));

    public void AddEdit()
    {
        var unset = new Option<string[]>("--unset") { HelpName = "KEY", Description = "Restore the default value of a key (repeatable)" };
        Add("edit", $"Update individual settings of a {kind.Noun}", [Name, Settings, unset, .. GetChangeOptions()], session =>
        {
            var keys = session.Run.Arguments.GetValue(unset) ?? [];
            List<EntryChange> changes = [.. keys.Select(EntryChange.Unset), .. ParseSettings(session)];
            return changes.Count > 0
                ? EditAsync(session, "Updated", _ => changes)
                : throw new UsageError($"nothing to change; specify settings such as {kind.Example}, or --unset KEY");
        });
    }

    /// <summary>Adds a verb that sets the <c>enabled</c> key.</summary>
    /// <param name="verb">A verb that ends with "e", such as "pause".</param>
    public ProgramCommand AddSwitch(string verb, string description, bool enable)
    {
        var command = Group.AddCommand(verb, description);
        Configure(command, [Name, .. GetChangeOptions()], session => EditAsync(session, enable ? "Resumed" : "Paused", entry =>
        {
            string[] path = [ConfigBody.EnabledKey];
            var matchesDefault = Override?.GetNodes(session) is null && entry.Defaults.IsEnabled() == enable;
            return !matchesDefault ? [new(path, new HoconScalar(enable ? "true" : "false", quoted: false, default))]
                : entry.OwnSettings.Find(path) is not null ? [new(path, null)]
                : [];
        }));
        return command;
    }

    public void AddRemove(string? description = null) =>
        Add("remove", description ?? $"Remove a {kind.Noun}", [Name, .. GetChangeOptions()], session => Override?.GetNodes(session) is null
            ? session.RemoveAsync(GetName(session))
            : EditAsync(session, "Removed the override from", _ => [new([], null)]));

    private Symbol[] GetChangeOptions() => Override is null ? [DryRun] : [Override.Option, DryRun];

    private async Task<int> EditAsync(EntrySession session, string verb, Func<LoadedEntry, List<EntryChange>> getChanges)
    {
        var entry = await session.GetAsync(GetName(session)).ConfigureAwait(false);
        var changes = getChanges(entry);
        var nodes = Override?.GetNodes(session);
        if (nodes is not null)
        {
            changes = changes.ConvertAll(change => change with { Path = ["overrides", nodes, .. change.Path] });
        }

        var body = EntryChange.ApplyAll(changes, entry.OwnSettings, entry.Defaults);
        return await session.ReplaceAsync(entry, body, $"{verb} {kind.Noun} {entry.Item.Name}{(nodes is null ? "" : $" for {nodes}")}")
            .ConfigureAwait(false);
    }
}
