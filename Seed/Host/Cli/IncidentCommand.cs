using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Web.StatusPage;
using ClusterMonitor.Tui.Commands.Access;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>Seed web incident</c>, which manages status page incidents. It writes directly to the configuration store, so it
/// also works while the seed is stopped.
/// </summary>
internal static class IncidentCommand
{
    public static void AddTo(ProgramCommand web)
    {
        var command = web.AddCommand("incident", "Manage status page incidents and maintenance");
        IncidentCommands.AddOpen(
            command,
            run => new StatusPageTimeProvider(run.Context.Time, GetTimeZone(run)),
            (run, request) => Task.FromResult(Open(run, request)));
        IncidentCommands.AddUpdates(command, "end", UpdateAsync);
        command.AddCommand("list", "List incidents from the last three months").SetHandler(ListAsync);
    }

    private static int Open(CommandInvocation run, OpenIncident request)
    {
        var incident = IncidentRequestHandler.Create(request, GetPages(run), GetUserName(run), run.Context.Time.GetUtcNow());
        var retentionTime = ClockFile.Load(run.GetDataFolder(), run.Context.Time).GetRetentionTime();
        var opened = OpenStore(run).Update(GetUserName(run), incidents => incidents.Open(incident, retentionTime));
        run.Audit(CommandDescriptions.Describe(new OpenIncident(request) { Title = opened.Title }));
        return opened.Id;
    }

    private static Task<string> UpdateAsync(CommandInvocation run, UpdateIncident request)
    {
        var update = new IncidentUpdate(run.Context.Time.GetUtcNow(), request.Text, GetUserName(run));
        var incident = OpenStore(run).Update(
            update.User, incidents => request.Resolve ? incidents.Resolve(request.Id, update) : incidents.AddUpdate(request.Id, update));
        run.Audit(CommandDescriptions.Describe(request));
        return Task.FromResult(incident.Title);
    }

    private static async Task<int> ListAsync(CommandInvocation run)
    {
        var now = run.Context.Time.GetUtcNow();
        foreach (var incident in OpenStore(run).Current.Incidents)
        {
            var state = IncidentDto.Create(StatusPageMapper.ToMessage(incident), now).State;
            await run.PrintAsync($"{incident.Id}  {state}  {incident.From.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z  {incident.Title}")
                .ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }

    /// <summary>Returns the enabled pages. Falls back to <c>incidents.json</c> if no seed has published its settings yet.</summary>
    private static ImmutableArray<StatusPageSettings> GetPages(CommandInvocation run)
    {
        var settings = run.ReadSharedSettings();
        var pages = StatusPageSettings.ParseAll(settings).Pages;
        if (StatusPageSettings.From(run.Settings) is { } configured)
        {
            return [configured, .. pages.Where(page => !page.IsDefault)];
        }

        if (!pages.IsEmpty)
        {
            return pages;
        }

        if (settings.Seeds.Length == 1 && OpenLegacyFile(run).Read().Page is { } saved)
        {
            return [new(
                "", [new ComponentGroup("", [.. saved.Components.Select(name => new StatusComponent(name, new ComponentSource()))])])];
        }

        throw new UserError(
            "the status page is disabled; set monitor.seed.web.status-page.enabled = on. If the seed was started with --config FILE, pass "
                + "the same option to this command");
    }

    private static string GetUserName(CommandInvocation run) => CurrentUser.GetLoginName(run.Context.Environment.GetValueOrDefault);

    private static string? GetTimeZone(CommandInvocation run) =>
        run.ReadSharedSettings().Seeds.Skip(1).Select(seed => seed.TimeZone).FirstOrDefault(zone => zone.Length > 0)
        ?? OpenLegacyFile(run).Read().Page?.Zone;

    private static LegacyIncidentsFile OpenLegacyFile(CommandInvocation run) => new(WebCommand.GetSeedDataFolder(run));

    private static IncidentStore OpenStore(CommandInvocation run)
    {
        var legacyFile = OpenLegacyFile(run);
        var config = run.OpenConfigStore();
        config.Refresh();
        var settings = JoinSeedCommand.ApplySavedSettings(run.GetDataFolder(), run.Settings);
        var store = new IncidentStore(config, IncidentStore.GetNumberOffset(run.LoadLocalSettings(), settings));
        if (legacyFile.ImportInto(store) is { } message)
        {
            run.Context.Error.WriteLine(message);
        }

        return store;
    }

    /// <summary>Provides the time zone of the status page for parsing times.</summary>
    /// <param name="zone">The time zone ID of the seed. The local time zone is used if the ID is null or unknown.</param>
    private sealed class StatusPageTimeProvider(TimeProvider time, string? zone) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone { get; } =
            zone is not null && TimeZoneLookup.TryFind(zone, out var timeZone) ? timeZone : time.LocalTimeZone;

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();
    }
}
