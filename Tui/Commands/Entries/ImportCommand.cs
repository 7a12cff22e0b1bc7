using System.CommandLine;
using static ClusterMonitor.Tui.Forms.ImportFileReader;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements <c>clustermonitor import</c>. The seed converts the files.</summary>
internal static class ImportCommand
{
    private static readonly TimeSpan ImportTimeout = TimeSpan.FromMinutes(1);

    public static void AddTo(ProgramCommand group)
    {
        var files = new Argument<string[]>("FILE") { Description = "Rule files in YAML format", Arity = ArgumentArity.OneOrMore };
        var rules = group.AddCommand("prometheus-rules", "Import the alerting rules from Prometheus rule files");
        var replace = new Option<bool>("--replace") { Description = "Replace the query of a rule that was imported before" };
        rules.Add(files, replace);
        ConfigureQueryImport(rules, "rule", run => new ImportConfig
        {
            Files = { ReadFiles(run.Arguments.GetValue(files)!) },
            Replace = run.Arguments.GetValue(replace),
        });

        var file = new Argument<string>("FILE") { Description = "Dashboard in JSON format" };
        var ruleFiles = new Argument<string[]>("RULES")
        {
            Description = "Prometheus rule files with the recording rules that the dashboard uses",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var name = new Option<string>("--name") { HelpName = "NAME", Description = "Name of the board [default: derived from the title]" }
            .WithValidator(OptionValidators.ValidateNodeName);
        var grafana = group.AddCommand("grafana", "Import a Grafana dashboard as a board");
        grafana.Add(file, ruleFiles, name);
        ConfigureQueryImport(grafana, "board", run => new ImportConfig
        {
            Files = { ReadFiles([run.Arguments.GetRequiredValue(file), .. run.Arguments.GetValue(ruleFiles) ?? []]) },
            Name = run.Arguments.GetValue(name) ?? "",
        });

        var database = new Argument<string>("FILE") { Description = "kuma.db, or a JSON export of version 1" };
        var kuma = group.AddCommand("uptime-kuma", "Import checks, notifications and maintenance from Uptime Kuma");
        kuma.Add(database);
        ConfigureCheckImport(kuma, async (run, link) =>
            new ImportConfig { Files = { await ReadKumaFileAsync(run.Arguments.GetRequiredValue(database), link).ConfigureAwait(false) } });
        AddGatus(group);
    }

    private static async Task<ImportFile> ReadKumaFileAsync(string path, SeedLink link)
    {
        var (settings, database) = KumaFileReader.Open(path);
        while (settings is null)
        {
            var receipt = await link.AskAsync<KumaDatabaseReceipt>(database!.ReadPart(), KumaDatabaseUpload.PartTimeout)
                .ConfigureAwait(false);
            settings = receipt.Settings;
        }

        return settings;
    }

    private static void AddGatus(ProgramCommand group)
    {
        var paths = new Argument<string[]>("FILE") { Description = "Config files or directories", Arity = ArgumentArity.OneOrMore };
        var expand = new Option<bool>("--expand-env") { Description = "Expand variables from the environment of this command" };
        var command = group.AddCommand("gatus", "Import checks, notifications and maintenance from Gatus");
        command.Add(paths, expand);
        ConfigureCheckImport(command, (run, _) =>
        {
            var request = new ImportConfig { Files = { ReadFiles([.. run.Arguments.GetRequiredValue(paths).SelectMany(FindYamlFiles)]) } };
            if (run.Arguments.GetValue(expand))
            {
                var names = request.Files.SelectMany(file => GatusVariables.FindNames(file.Text)).ToHashSet();
                request.Variables.Add(run.Context.Environment.Where(variable => names.Contains(variable.Key)).ToDictionary());
            }

            return Task.FromResult(request);
        });
    }

    private static void ConfigureQueryImport(ProgramCommand command, string noun, Func<CommandInvocation, ImportConfig> readInput)
    {
        var jobs = new Option<string[]>("--job")
        {
            HelpName = "OLD=NEW",
            Description = "Map a job to an application, or to clustermonitor for host metrics (repeatable)",
        };
        jobs.Validators.Add(result =>
        {
            if (result.Tokens.Any(token => token.Value.Split('=') is not [{ Length: > 0 }, { Length: > 0 }]))
            {
                result.AddError("--job must be OLD=NEW, such as linux=clustermonitor");
            }
        });
        command.Add(jobs);
        Configure(
            command, noun, (run, _) => Task.FromResult(new ImportConfig(readInput(run)) { Jobs = { run.Arguments.GetValue(jobs) ?? [] } }));
    }

    private static void ConfigureCheckImport(ProgramCommand command, Func<CommandInvocation, SeedLink, Task<ImportConfig>> readInput)
    {
        var apprise = new Option<string>("--apprise-url")
        {
            HelpName = "URL",
            Description = "Apprise API server for notification services that have no built-in receiver",
        }.WithValidator(text => HostNames.TryParseUrl(text, out _) ? null : "must be a URL such as http://apprise.example:8000");
        var replace = new Option<bool>("--replace")
        {
            Description = "Replace a different imported entry that has the same name [default: keep both]",
        };
        command.Add(apprise, replace);
        Configure(command, "entry", async (run, link) => new ImportConfig(await readInput(run, link).ConfigureAwait(false))
        {
            AppriseUrl = run.Arguments.GetValue(apprise) ?? "",
            Replace = run.Arguments.GetValue(replace),
        });
    }

    private static void Configure(ProgramCommand command, string noun, Func<CommandInvocation, SeedLink, Task<ImportConfig>> readInput)
    {
        var dryRun = new Option<bool>("--dry-run") { Description = "Print the report without changing anything" };
        var json = new Option<bool>("--json") { Description = $"Print one JSON object per {noun}" };
        command.Add(dryRun, json);
        command.SetHandler(async run =>
        {
            await using var link = SeedLink.Open(run);
            var request = new ImportConfig(await readInput(run, link).ConfigureAwait(false))
            {
                Format = command.Command.Name,
                DryRun = run.Arguments.GetValue(dryRun),
                User = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault),
            };
            return await RunAsync(run, link, request, run.Arguments.GetValue(json)).ConfigureAwait(false);
        });
    }

    private static async Task<int> RunAsync(CommandInvocation run, SeedLink link, ImportConfig request, bool asJson)
    {
        var report = await link.AskAsync<ImportReport>(request, ImportTimeout).ConfigureAwait(false);
        var entries = report.Entries.Select(ImportedEntryDto.From).ToList();
        foreach (var warning in report.Warnings)
        {
            run.Context.WriteError($"warning: {warning}");
        }

        var isCheckImport = request.Format is "uptime-kuma" or "gatus";
        var isUnusable = request.Format != "prometheus-rules" && entries.Count > 0 && Count(ImportStatus.Unsupported) == entries.Count;
        var exitCode = isUnusable || Count(ImportStatus.Conflict) > 0 ? ExitCodes.Failure : ExitCodes.Success;
        if (asJson)
        {
            JsonLinesOutput.Write(run, entries);
            return exitCode;
        }

        foreach (var entry in entries)
        {
            await run.PrintAsync(isCheckImport
                ? $"{entry.Change,-12} {entry.Kind}/{entry.Name}"
                : $"{(HasDifferences(entry) ? "differs" : entry.Status.Replace('-', ' ')),-12} {entry.Name}").ConfigureAwait(false);
            foreach (var detail in GetDetails(entry))
            {
                run.Output.WriteLine($"{"",-14} {detail}");
            }
        }

        var differing = entries.Count(HasDifferences);
        await run.PrintAsync(
            (isCheckImport
                ? $"{Count(ImportStatus.Working) - differing} equivalent, {differing} with differences, "
                : $"{Count(ImportStatus.Working) - differing} working, {differing} with differences, "
                    + $"{Count(ImportStatus.NoData)} lacking data, ")
                + (Count(ImportStatus.Inlined) > 0 ? $"{Count(ImportStatus.Inlined)} inlined, " : "")
                + (Count(ImportStatus.Conflict) > 0 ? $"{Count(ImportStatus.Conflict)} in conflict, " : "")
                + $"{Count(ImportStatus.Unsupported)} unsupported. "
                + $"{(request.DryRun ? "Would create" : "Created")} {CountChanges("created")}, "
                + $"{(request.DryRun ? "update" : "updated")} {CountChanges("updated")}; {CountChanges("unchanged")} unchanged"
                + (request.DryRun ? " (dry run)" : "")).ConfigureAwait(false);
        return exitCode;

        int Count(ImportStatus status) => report.Entries.Count(entry => entry.Status == status);

        int CountChanges(string change) => entries.Count(entry => entry.Change == change);
    }

    private static bool HasDifferences(ImportedEntryDto entry) => entry is { Status: "working", Notes.Count: > 0 };

    private static IEnumerable<string> GetDetails(ImportedEntryDto entry) =>
    [
        .. entry.Reason is null ? [] : new[] { $"{entry.Source}: {entry.Reason}" },
        .. entry.MissingMetrics.Chunk(3).Select(metrics => $"no node reports {string.Join(", ", metrics)}"),
        .. entry.Notes,
    ];
}
