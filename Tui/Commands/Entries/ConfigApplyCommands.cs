using System.CommandLine;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Implements <c>config apply</c> and <c>config diff</c>.</summary>
internal sealed class ConfigApplyCommands
{
    /// <summary>The exit code of <c>diff</c> for a difference. Every error has <see cref="ExitCodes.Usage"/> instead.</summary>
    private const int DifferenceExitCode = 1;

    private readonly Argument<string[]> _paths = new("FILE")
    {
        Description = "Files in the format of `config export`, directories with .conf files, or '-' for stdin",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _prune = new("--prune")
    {
        Description = "Include the deletion of stored entries that are missing from the files, for the kinds that the files contain",
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show the changed keys without storing anything" };
    private readonly Option<bool> _yes = new("--yes") { Description = "Delete entries without asking" };
    private readonly Option<bool> _json = new("--json") { Description = "Print JSON" };

    private readonly Option<bool> _showSecrets = new("--show-secrets")
    {
        Description = "Print the secrets of new tokens and wall links even if the output is not a terminal",
    };

    public static void AddTo(ProgramCommand config)
    {
        var commands = new ConfigApplyCommands();
        var apply = config.AddCommand("apply", "Store the entries of files, all or none");
        apply.Add(commands._paths, commands._prune, commands._yes, commands._dryRun, commands._showSecrets, commands._json);
        apply.SetHandler(commands.ApplyAsync);

        var diff = config.AddCommand("diff", "Compare files with the stored entries. Exits with 1 for a difference and 2 for an error");
        diff.Add(commands._paths, commands._prune, commands._json);
        diff.SetHandler(commands.DiffAsync);
    }

    /// <exception cref="UserError">An entry was rejected. The errors have been printed.</exception>
    private static async Task<ConfigApplyResult> SendAsync(CommandInvocation run, SeedLink link, ConfigDocument files, ApplyConfig request)
    {
        request.User = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault);
        var result = await link.AskAsync<ConfigApplyResult>(request, ConfigDocument.ApplyTimeout).ConfigureAwait(false);
        foreach (var error in files.FormatErrors(result))
        {
            run.Context.WriteError(error);
        }

        return result.ErrorCount == 0 ? result : throw new UserError("nothing was changed") { ExitCode = ExitCodes.Usage };
    }

    /// <summary>Replaces the pruning with the confirmed deletions, so that an entry that is added in the meantime is kept.</summary>
    /// <returns>False if the user has declined.</returns>
    private static async Task<bool> ConfirmDeletionsAsync(CommandInvocation run, SeedLink link, ConfigDocument files, ApplyConfig request)
    {
        var preview = await SendAsync(run, link, files, new ApplyConfig(request) { DryRun = true }).ConfigureAwait(false);
        request.PruneKinds.Clear();
        foreach (var change in preview.Changes.Where(change => change.Type == AppliedChangeType.Deleted))
        {
            run.Context.WriteRemark($"{change.Kind}/{change.Name} is not in the files");
            request.Deletions.Add(new DeleteConfig { Kind = change.Kind, Name = change.Name });
        }

        // The user must see these before deciding, and the result will not repeat why an entry is kept.
        foreach (var warning in preview.Warnings)
        {
            run.Context.WriteError($"warning: {warning}");
        }

        var count = request.Deletions.Count;
        return count == 0 || ActionCommand.Confirm(run.Context, count == 1 ? "Delete this entry" : $"Delete these {count} entries");
    }

    private static void PrintKey(CommandInvocation run, ConfigKeyChange key)
    {
        if (key.HasBefore)
        {
            run.Output.WriteLine($"  - {key.Key} = {key.Before}", indent: 6);
        }

        if (key.HasAfter)
        {
            run.Output.WriteLine($"  + {key.Key} = {key.After}", indent: 6);
        }

        if (key is { HasBefore: false, HasAfter: false })
        {
            run.Output.WriteLine($"  ~ {key.Key}");
        }
    }

    private async Task<int> ApplyAsync(CommandInvocation run)
    {
        var files = ReadFiles(run);
        var request = files.CreateRequest(run.Arguments.GetValue(_prune), run.Arguments.GetValue(_dryRun));
        var needsConfirmation = request is { PruneKinds.Count: > 0, DryRun: false } && !run.Arguments.GetValue(_yes);
        await using var link = SeedLink.Open(run);
        if (needsConfirmation && !await ConfirmDeletionsAsync(run, link, files, request).ConfigureAwait(false))
        {
            throw new UserError("nothing was changed");
        }

        var result = await SendAsync(run, link, files, request).ConfigureAwait(false);
        if (needsConfirmation)
        {
            result.Warnings.Clear();
        }

        // The output of a CI job is readable by many people.
        var showsSecrets = run.Output.IsTerminal || run.Arguments.GetValue(_showSecrets);
        foreach (var change in result.Changes.Where(change => change.GeneratedSecret.Length > 0 && !showsSecrets))
        {
            change.GeneratedSecret = "";
            result.Warnings.Add(
                $"{change.Kind}/{change.Name}: its secret is not printed; to get one, delete it and apply again with --show-secrets");
        }

        Print(run, result, request.DryRun);
        return ExitCodes.Success;
    }

    private async Task<int> DiffAsync(CommandInvocation run)
    {
        ConfigApplyResult result;
        try
        {
            var files = ReadFiles(run);
            var request = files.CreateRequest(run.Arguments.GetValue(_prune), isDryRun: true);
            await using var link = SeedLink.Open(run);
            result = await SendAsync(run, link, files, request).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not UsageError)
        {
            throw new UserError(e.Message, e) { ExitCode = ExitCodes.Usage };
        }

        Print(run, result, isDryRun: true);
        return result.Changes.Count > 0 ? DifferenceExitCode : ExitCodes.Success;
    }

    private ConfigDocument ReadFiles(CommandInvocation run)
    {
        try
        {
            return ConfigFileReader.Read(run.Context, run.Arguments.GetRequiredValue(_paths));
        }
        catch (Hocon.HoconException e)
        {
            throw new UserError(CheckTarget.RedactMessage(e.Message), e) { ExitCode = ExitCodes.Usage };
        }
    }

    private void Print(CommandInvocation run, ConfigApplyResult result, bool isDryRun)
    {
        foreach (var warning in result.Warnings)
        {
            run.Output.WriteWarning(warning);
        }

        if (run.Arguments.GetValue(_json))
        {
            JsonLinesOutput.Write(run, [ConfigApplyResultDto.From(result, isDryRun)]);
            return;
        }

        foreach (var change in result.Changes)
        {
            run.Output.WriteLine($"{AppliedChangeDto.GetName(change.Type)} {change.Kind}/{change.Name}");
            if (isDryRun)
            {
                foreach (var key in change.Keys)
                {
                    PrintKey(run, key);
                }
            }

            if (change.GeneratedSecret.Length > 0)
            {
                run.Context.Out.WriteLine($"  {change.GeneratedSecret}");
            }
        }

        var counts = result.Changes.CountBy(change => change.Type).OrderBy(count => count.Key)
            .Select(count => $"{count.Value} {AppliedChangeDto.GetName(count.Key)}")
            .Append($"{result.UnchangedCount} unchanged");
        run.Report($"{string.Join(", ", counts)}{(isDryRun && result.Changes.Count > 0 ? " (dry run)" : "")}");
    }
}
