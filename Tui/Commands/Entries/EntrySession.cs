using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Reads and changes the entries of one kind during a command, and reports the outcome of each change.</summary>
internal sealed class EntrySession(CommandInvocation run, EntryKind kind, bool isDryRun) : IAsyncDisposable
{
    public const string ValidChangeText = "The change is valid (dry run)";

    /// <summary>Must exceed the database timeout so that database errors are reported instead of a request timeout.</summary>
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(30);

    private SeedLink? _link;

    public CommandInvocation Run => run;

    public bool IsDryRun => isDryRun;

    /// <summary>Gets the link. It is opened on first use, so that invalid arguments are reported before connection errors.</summary>
    public SeedLink Link => _link ??= SeedLink.Open(run);

    public string UserName => CurrentUser.GetName(run.Context.Environment.GetValueOrDefault);

    /// <summary>Sends a <see cref="PutConfig"/> or <see cref="DeleteConfig"/> request and prints the seed's warnings.</summary>
    /// <param name="conflictText">The error to report if the precondition fails, or null to report the seed's error.</param>
    public static async Task<ConfigResult> ChangeAsync(CommandInvocation run, SeedLink link, object request, string? conflictText = null)
    {
        var result = await SendAsync(link, request, conflictText).ConfigureAwait(false);
        await PrintWarningsAsync(run, link, request, result).ConfigureAwait(false);
        return result;
    }

    public static void PrintWarnings(CommandInvocation run, ConfigResult result)
    {
        foreach (var warning in result.Warnings)
        {
            run.Context.WriteError($"warning: {warning}");
        }
    }

    /// <summary>Also warns about names in the stored entry that match nothing.</summary>
    public static async Task PrintWarningsAsync(CommandInvocation run, SeedLink link, object request, ConfigResult result)
    {
        PrintWarnings(run, result);
        if (request is PutConfig put && result.Item is { } entry)
        {
            await UnmatchedNameReporter.ReportAsync(run, link, put.Kind, entry).ConfigureAwait(false);
        }
    }

    /// <param name="verb">The past participle to use, such as "Deleted".</param>
    public static string DescribeDeletion(string entry, ConfigResult result, bool isDryRun, string verb) =>
        isDryRun ? $"{entry} can be {verb.ToLowerInvariant()} (dry run)" : result.Item?.Source switch
        {
            ConfigItemSource.Default => $"Reset {entry} to its default",
            ConfigItemSource.File => $"{verb} the stored copy of {entry}; it is still defined in {result.Item.File}",
            _ => $"{verb} {entry}",
        };

    public async Task<List<LoadedEntry>> ListAsync(bool disabledOnly = false)
    {
        var list = await Link.AskAsync<ConfigList>(new ListConfig { Kind = kind.Name, DisabledOnly = disabledOnly }).ConfigureAwait(false);
        return [.. list.Items.Select(item => new LoadedEntry(item))];
    }

    /// <exception cref="UserError">The entry does not exist. The message suggests the closest name.</exception>
    public async Task<LoadedEntry> GetAsync(string name) => new(await Link.AskAsync<ConfigItem>(
        new GetConfig { Kind = kind.Name, Name = name },
        mapRejection: rejection => rejection.Reason == QueryRefusal.NotFound ? CreateNotFoundError(name, rejection) : null)
        .ConfigureAwait(false));

    /// <summary>Throws the error that <see cref="AddAsync"/> would throw, without storing the entry or printing warnings.</summary>
    public Task ValidateAddAsync(string name, HoconObject body) =>
        SendAsync(Link, CreatePut(name, body, new() { IfNoneMatch = { "*" } }, dryRun: true), FormatAlreadyExists(name));

    public async Task<int> AddAsync(string name, HoconObject body)
    {
        var request = CreatePut(name, body, new() { IfNoneMatch = { "*" } }, isDryRun);
        await ChangeAsync(run, Link, request, FormatAlreadyExists(name)).ConfigureAwait(false);
        return PrintOutcome($"Added {kind.Noun} {name}{(kind.GetNextStep is null ? "" : $". {kind.GetNextStep(name)}")}");
    }

    /// <summary>Replaces an entry unless it has changed since it was read. The seed restores the secrets behind placeholders.</summary>
    public async Task<int> ReplaceAsync(LoadedEntry entry, HoconObject body, string confirmation)
    {
        var name = entry.Item.Name;
        var precondition = new ConfigPrecondition { IfMatch = { entry.Item.Revision } };

        // A default entry without changes is not stored, so that it is not listed as modified.
        var isDefault = body.Fields.Count == 0 && entry.Defaults.Fields.Count > 0;
        if (!isDefault || entry.Item.Source != ConfigItemSource.Default)
        {
            object request = isDefault && entry.Item.Source == ConfigItemSource.Store
                ? new DeleteConfig { Kind = kind.Name, Name = name, Precondition = precondition, DryRun = isDryRun, User = UserName }
                : CreatePut(name, body, precondition, isDryRun);
            var result = await ChangeAsync(run, Link, request, FormatConflict(name)).ConfigureAwait(false);
            if (!result.IsUnchanged)
            {
                return PrintOutcome(confirmation);
            }
        }

        return run.Report($"The {kind.Noun} {name} is unchanged");
    }

    public async Task<int> RemoveAsync(string name)
    {
        if ((await GetAsync(name).ConfigureAwait(false)).Item.Source == ConfigItemSource.Default)
        {
            throw new UserError(
                $"{name} is a default {kind.Noun} and cannot be removed; run `{CliProgram.Name} {kind.Command} pause {name}` instead");
        }

        var request = new DeleteConfig { Kind = kind.Name, Name = name, DryRun = isDryRun, User = UserName };
        var result = await ChangeAsync(run, Link, request).ConfigureAwait(false);
        return run.Report(DescribeDeletion($"{kind.Noun} {name}", result, isDryRun, "Removed"));
    }

    /// <summary>Prints the effective settings as HOCON, with their origin in a comment.</summary>
    public void PrintSettings(LoadedEntry entry)
    {
        var item = entry.Item;
        var change = item.UpdatedMs > 0 ? $", changed by {item.Author} at {TimestampFormat.Format(item.UpdatedMs)} UTC" : "";
        PrintComment($"{kind.Noun} {item.Name} (source: {entry.Source}{change})");
        if (item.Problem.Length > 0)
        {
            PrintComment($"problem: {item.Problem}");
        }

        // Rendered HOCON contains no control characters other than line breaks.
        run.Context.Out.WriteLine(entry.Settings.ToHocon().TrimEnd('\n'));
    }

    /// <summary>Prints a HOCON comment, which is wrapped on a terminal.</summary>
    public void PrintComment(string text)
    {
        const string Prefix = "# ";
        var escaped = ControlCharEscaper.Escape(text);
        foreach (var line in run.Output.Width is { } width ? LineFitter.Wrap(escaped, width - Prefix.Length, indent: 0) : [escaped])
        {
            Print(Prefix + line);
        }
    }

    /// <returns>The success exit code.</returns>
    public int Print(string line)
    {
        run.Context.Out.WriteLine(ControlCharEscaper.Escape(line));
        return ExitCodes.Success;
    }

    public ValueTask DisposeAsync() => _link?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Returns the error for a rejected change to an existing entry.</summary>
    public UserError CreateError(string name, QueryRefused rejection) => rejection.Reason == QueryRefusal.NotFound
        ? CreateNotFoundError(name, rejection)
        : MapRejection(rejection, FormatConflict(name)) ?? new UserError(rejection.Text);

    private static Task<ConfigResult> SendAsync(SeedLink link, object request, string? conflictText) =>
        link.AskAsync<ConfigResult>(request, ChangeTimeout, rejection => MapRejection(rejection, conflictText));

    private static UserError? MapRejection(QueryRefused rejection, string? conflictText) => rejection.Reason switch
    {
        QueryRefusal.PreconditionFailed when conflictText is not null => new UserError(conflictText),
        QueryRefusal.Unspecified => new UsageError(
            rejection.Text.Contains(rejection.Field, StringComparison.Ordinal) ? rejection.Text : $"{rejection.Field}: {rejection.Text}"),
        _ => null,
    };

    private string FormatConflict(string name) => $"someone else has just changed {kind.Noun} {name}; review it and retry";

    private PutConfig CreatePut(string name, HoconObject body, ConfigPrecondition precondition, bool dryRun) => new()
    {
        Kind = kind.Name,
        Name = name,
        Body = ConfigJson.Serialize(body),
        Precondition = precondition,
        DryRun = dryRun,
        User = UserName,
    };

    private UserError CreateNotFoundError(string name, QueryRefused rejection)
    {
        var error = rejection.Detail.Length > 0 ? $"{kind.Noun} {FreeTextTruncator.Truncate(name)} {rejection.Detail}" : rejection.Text;

        // A spelling suggestion ends the sentence.
        return new UserError($"{error}{(error.EndsWith('?') ? " Run" : "; run")} `{CliProgram.Name} {kind.Command} list` "
            + $"to list {kind.Noun}s{(kind.NotFoundHint is { } hint ? $". {hint}" : "")}");
    }

    private string FormatAlreadyExists(string name) =>
        $"{kind.Noun} {name} already exists; "
            + $"run `{CliProgram.Name} {kind.Command} edit {ShellQuoting.QuoteIfNeeded(name)} KEY=VALUE` to change it, "
            + "or choose a different name";

    private int PrintOutcome(string text) => run.Report(isDryRun ? ValidChangeText : text);
}
