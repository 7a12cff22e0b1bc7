using System.CommandLine;
using Hocon;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements <c>clustermonitor config</c>, which reads and replaces whole entries of any kind.</summary>
internal static class ConfigCommand
{
    public static void AddTo(ProgramCommand config)
    {
        var kind = new Argument<string>("KIND") { Description = "Kind of entry, such as checks, rules, receivers, routes or maintenance" };
        var name = new Argument<string>("NAME") { Description = "Name of the entry" };
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Validate the change without applying it" };
        var ifMatch = new Option<string?>("--if-match") { HelpName = "REVISION", Description = "Fail if the revision does not match" };

        var list = config.AddCommand("list", "List the entries of a kind");
        var optionalKind = new Argument<string?>("KIND")
        {
            Description = "Kind of entry. If omitted, lists the available kinds",
            Arity = ArgumentArity.ZeroOrOne,
        };
        list.Add(optionalKind, json);
        list.SetHandler(run => run.Arguments.GetValue(optionalKind) is { } listed
            ? ListAsync(run, listed, run.Arguments.GetValue(json))
            : ListKindsAsync(run, run.Arguments.GetValue(json)));

        var get = config.AddCommand("get", "Print an entry with its secrets redacted");
        get.Add(kind, name, json);
        get.SetHandler(run => GetAsync(
            run, new GetConfig { Kind = run.Arguments.GetValue(kind), Name = run.Arguments.GetValue(name) }, run.Arguments.GetValue(json)));

        var set = config.AddCommand("set", "Create or replace an entry");
        var body = new Argument<string>("BODY") { Description = "Entry in HOCON or JSON. Use '-' to read from stdin (safer for secrets)" };
        var create = new Option<bool>("--create") { Description = "Fail if the entry already exists" };
        set.Add(kind, name, body, dryRun, ifMatch, create);
        set.SetHandler(run => SetAsync(run, new PutConfig
        {
            Kind = run.Arguments.GetValue(kind),
            Name = run.Arguments.GetValue(name),
            Body = run.Arguments.GetValue(body) is var text && text == "-" ? ReadStandardInput(run) : text,
            DryRun = run.Arguments.GetValue(dryRun),
            User = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault),
            Precondition = CreatePrecondition(run.Arguments.GetValue(ifMatch), mustNotExist: run.Arguments.GetValue(create)),
        }));

        var delete = config.AddCommand("delete", "Delete an entry, or reset a default rule");
        delete.Add(kind, name, dryRun, ifMatch);
        delete.SetHandler(run => DeleteAsync(run, new DeleteConfig
        {
            Kind = run.Arguments.GetValue(kind),
            Name = run.Arguments.GetValue(name),
            DryRun = run.Arguments.GetValue(dryRun),
            User = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault),
            Precondition = CreatePrecondition(run.Arguments.GetValue(ifMatch), mustNotExist: false),
        }));

        var export = config.AddCommand("export", "Print the stored entries without their secrets, in the format of `config apply`");
        var kinds = new Argument<string[]>("KIND")
        {
            Description = "Kinds to export [default: all except incidents and the settings of one seed]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        export.Add(kinds);
        export.SetHandler(run => ExportAsync(run, run.Arguments.GetValue(kinds) ?? []));
        ConfigApplyCommands.AddTo(config);
    }

    private static ConfigPrecondition CreatePrecondition(string? revision, bool mustNotExist) => new()
    {
        IfMatch = { revision is null ? [] : new[] { revision.Trim('"') } },
        IfNoneMatch = { mustNotExist ? new[] { "*" } : [] },
    };

    private static string ReadStandardInput(CommandInvocation run)
    {
        var text = new StringBuilder();
        while (text.Length <= ConfigBody.MaxBytes && run.Context.ReadLine(false) is { } line)
        {
            text.Append(line).Append('\n');
        }

        return text.Length <= ConfigBody.MaxBytes
            ? text.ToString()
            : throw new UsageError($"the entry exceeds the maximum size of {ConfigBody.MaxBytes >> 10} KiB");
    }

    private static async Task<int> ListKindsAsync(CommandInvocation run, bool asJson)
    {
        var kinds = (await AskAsync<ConfigKindList>(run, new ListConfigKinds()).ConfigureAwait(false)).Kinds;
        if (!asJson)
        {
            return await PrintLinesAsync(run, string.Join('\n', kinds.Select(kind => kind.Name))).ConfigureAwait(false);
        }

        JsonLinesOutput.Write(run, kinds.Select(kind => new ConfigKindDto(kind.Name, kind.Writable)));
        return ExitCodes.Success;
    }

    private static async Task<int> ListAsync(CommandInvocation run, string kind, bool asJson)
    {
        var items = (await AskAsync<ConfigList>(run, new ListConfig { Kind = kind }).ConfigureAwait(false)).Items;
        if (asJson)
        {
            JsonLinesOutput.Write(run, items.Select(ConfigItemDto.From));
            return ExitCodes.Success;
        }

        run.Output.WriteTable(
            [Value("NAME"), Value("SOURCE", 2), Value("REVISION", 5), Value("AUTHOR", 4), Value("UPDATED (UTC)", 3), Text("PROBLEM", 1)],
            [
                .. items.Select(item => new[]
                {
                    item.Name,
                    item.Source == ConfigItemSource.File ? $"{item.File}:{item.Line}" : ConfigItemDto.GetSourceName(item.Source),
                    item.Revision,
                    item.Author,
                    item.UpdatedMs > 0 ? TimestampFormat.Format(item.UpdatedMs) : "",
                    item.Problem,
                }),
            ],
            $"no entries of kind {kind}");
        return ExitCodes.Success;
    }

    private static async Task<int> GetAsync(CommandInvocation run, GetConfig request, bool asJson)
    {
        var item = await AskAsync<ConfigItem>(run, request).ConfigureAwait(false);
        return await PrintLinesAsync(run, asJson ? item.Body : HoconReader.Read(item.Body, item.Name).ToHocon()).ConfigureAwait(false);
    }

    private static async Task<int> SetAsync(CommandInvocation run, PutConfig request)
    {
        var result = await ChangeAsync(run, request).ConfigureAwait(false);
        var entry = $"{request.Kind}/{request.Name}";
        await run.PrintAsync(result switch
        {
            { IsUnchanged: true } => $"{entry} is unchanged",
            _ when request.DryRun => $"{entry} is valid (dry run)",
            { Created: true } => $"Created {entry}",
            _ => $"Updated {entry}",
        }).ConfigureAwait(false);
        return await PrintLinesAsync(run, result.GeneratedSecret).ConfigureAwait(false);
    }

    private static async Task<int> DeleteAsync(CommandInvocation run, DeleteConfig request)
    {
        var result = await ChangeAsync(run, request).ConfigureAwait(false);
        return run.Report(EntrySession.DescribeDeletion($"{request.Kind}/{request.Name}", result, request.DryRun, "Deleted"));
    }

    private static async Task<int> ExportAsync(CommandInvocation run, IReadOnlyList<string> kinds)
    {
        await using var link = SeedLink.Open(run);
        if (kinds.Count == 0)
        {
            var readable = await link.AskAsync<ConfigKindList>(new ListConfigKinds()).ConfigureAwait(false);
            kinds = [.. readable.Kinds.Where(kind => !kind.IsOmittedFromExport).Select(kind => kind.Name)];
        }

        // Print nothing until all requests have succeeded, because the output is often appended to a file.
        var sections = new List<string>();
        foreach (var kind in kinds.Distinct().Order(StringComparer.Ordinal))
        {
            if ((await link.AskAsync<ConfigExport>(new ExportConfig { Kind = kind }).ConfigureAwait(false)).Text is { Length: > 0 } text)
            {
                sections.Add(text);
            }
        }

        return await PrintLinesAsync(run, string.Join('\n', sections)).ConfigureAwait(false);
    }

    private static async Task<ConfigResult> ChangeAsync(CommandInvocation run, object request)
    {
        await using var link = SeedLink.Open(run);
        return await EntrySession.ChangeAsync(run, link, request).ConfigureAwait(false);
    }

    private static async Task<T> AskAsync<T>(CommandInvocation run, object request)
        where T : class
    {
        await using var link = SeedLink.Open(run);
        return await link.AskAsync<T>(request).ConfigureAwait(false);
    }

    // Rendered HOCON and JSON contain no control characters other than line breaks, so they need no escaping.
    private static async Task<int> PrintLinesAsync(CommandInvocation run, string text)
    {
        if (text.Length > 0)
        {
            await run.Context.Out.WriteLineAsync(text.TrimEnd('\n')).ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }
}
