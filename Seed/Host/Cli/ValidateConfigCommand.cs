using System.CommandLine;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Applying;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Tui.Commands.Entries;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>config validate</c>, which does not require a running seed.</summary>
internal sealed class ValidateConfigCommand(CommandInvocation run)
{
    private bool _hasErrors;

    public static void AddTo(ProgramCommand config)
    {
        var command = config.AddCommand("validate", "Validate files without a running seed", SeedLookup.Local);
        var paths = new Argument<string[]>("FILE")
        {
            Description = "seed.conf, checks.conf, rules.conf, or files and directories for `config apply` [default: the seed's files]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        command.Add(paths);
        command.SetHandler(run => new ValidateConfigCommand(run).RunAsync(run.Arguments.GetValue(paths) ?? []));
    }

    private async Task<int> RunAsync(string[] paths)
    {
        if (paths.Length == 0)
        {
            run.EnsureLocalSeed();
            await TryAsync(() => ValidateSettings(run.Settings)).ConfigureAwait(false);
            await TryAsync(() => ValidateChecks(run.GetDataFolder().ChecksFile)).ConfigureAwait(false);
            await TryAsync(() => ValidateRulesCommand.CheckAsync(run, path: null)).ConfigureAwait(false);
        }

        List<string> entryPaths = [];
        foreach (var path in paths)
        {
            List<string> files = [];
            await TryAsync(() => files = ConfigFileReader.FindFiles(path)).ConfigureAwait(false);
            foreach (var file in files)
            {
                await TryAsync(() => ValidateOrCollectAsync(file, entryPaths)).ConfigureAwait(false);
            }
        }

        if (entryPaths.Count > 0)
        {
            await TryAsync(() => ValidateEntries(entryPaths)).ConfigureAwait(false);
        }

        return _hasErrors ? ExitCodes.Usage : ExitCodes.Success;
    }

    private async Task TryAsync(Func<Task> validate)
    {
        try
        {
            await validate().ConfigureAwait(false);
        }
        catch (Exception e) when (e is UserError or HoconException)
        {
            run.Context.WriteError(CheckTarget.RedactMessage(e.Message));
            _hasErrors = true;
        }
    }

    private Task TryAsync(Action validate) => TryAsync(() =>
    {
        validate();
        return Task.CompletedTask;
    });

    private async Task ValidateOrCollectAsync(string path, List<string> entryPaths)
    {
        switch (Path.GetFileName(path))
        {
            case "seed.conf":
                ValidateSettings(LoadSettings(path));
                break;
            case "rules.conf" when !IsExport(path):
                await ValidateRulesCommand.CheckAsync(run, path).ConfigureAwait(false);
                break;
            case "checks.conf" when !IsExport(path):
                ValidateChecks(path);
                break;
            default:
                entryPaths.Add(path);
                break;
        }
    }

    /// <summary>An export is often saved under the name of its kind. Only an export has named routes, or checks in a block.</summary>
    private bool IsExport(string path)
    {
        using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
        var defaults = Path.GetFileName(path) == "rules.conf" ? DefaultRules.Document : null;
        var file = HoconFile.Read(path, run.Context.Environment.GetValueOrDefault, defaults);
        return file.Fields.Any(field => field is { Key: ChecksFile.Kind or RulesDocument.RoutesKey, Value: HoconObject entries }
            && !entries.Fields.Any(key => CheckCatalog.Find(key.Key) is not null && key.Value is HoconScalar));
    }

    private MonitorSettings LoadSettings(string path)
    {
        var file = new HoconScalar(path, quoted: true, new HoconOrigin("the command line", 0, 0));
        using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
        return SettingsLoader.Load(run.Context.Environment, HoconObject.Empty.WithValue(SettingsLoader.ConfigKey.Split('.'), file));
    }

    private void ValidateSettings(MonitorSettings settings)
    {
        var folder = run.GetDataFolder();
        var options = SeedOptions.Load(run.Context, settings, folder);
        var local = LocalSettings.Load(settings, folder, options.Name, options.Time);
        _ = options.CreateArchiveSettings(new SharedSettingsSource(local, StaticConfigSource.Empty));
        _ = options.ListenAddress;
        _ = AkkaConfig.ForSeed(settings, folder);
        run.Report($"{settings.GetOptionalString(SettingsLoader.ConfigKey) ?? "settings"}: valid");
    }

    private void ValidateChecks(string path)
    {
        var file = new ChecksFile(path, run.Context.Environment.GetValueOrDefault, run.ReadStoredConfig());
        using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
        var checks = file.Read();
        run.Report($"{path}: {Quantity.FormatCount(checks.Enabled.Count + checks.Paused.Count, "check")}");
        foreach (var warning in checks.Warnings)
        {
            run.Context.WriteError(warning);
        }

        _hasErrors |= checks.Problems.Count > 0;
    }

    /// <summary>Entries can refer to those that the local seed has, if there is one.</summary>
    private void ValidateEntries(List<string> paths)
    {
        var document = ConfigFileReader.Read(run.Context, paths);
        var request = document.CreateRequest(prune: false, isDryRun: true);
        var stored = run.ReadStoredConfig();
        using var log = ProgramLog.CreateForStandardError(run.Context, run.Settings);
        using var services = CreateServices(stored, log);
        var result = PlaceholderSamples.Validate(services.GetRequiredService<ConfigService>(), request, stored.Current);
        foreach (var line in document.FormatErrors(result).Concat(result.Warnings.Select(warning => $"warning: {warning}")))
        {
            run.Context.WriteError(line);
        }

        _hasErrors |= result.ErrorCount > 0;
        if (result.ErrorCount == 0)
        {
            var subject = paths is [var path] ? path : Quantity.FormatCount(paths.Count, "file");
            run.Report($"{subject}: {request.Entries.Count} valid {(request.Entries.Count == 1 ? "entry" : "entries")}");
        }
    }

    private ServiceProvider CreateServices(IConfigSource stored, ProgramLog log)
    {
        var options = SeedOptions.Load(run.Context, run.Settings, run.GetDataFolder());
        return new ServiceCollection().AddProgramLog(log).AddConfigStore(options).AddSingleton(stored).AddConfigKinds(options)
            .BuildServiceProvider();
    }
}
