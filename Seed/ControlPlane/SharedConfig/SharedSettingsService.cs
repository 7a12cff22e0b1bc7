using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.ControlPlane.SharedConfig;

/// <summary>Shares this seed's explicit settings with the other seeds, and reports changes and conflicts.</summary>
internal sealed class SharedSettingsService(
    SharedSettingsSource source,
    ConfigStore store,
    SeedRosterStore seeds,
    RetentionUpdater retentionUpdater,
    SeedProblemRegistry problems,
    TimeProvider time,
    ILogger<SharedSettingsService> logger)
    : PollingService("settings publication", PollInterval, problems, time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a joined seed waits for the settings of the first seed before it warns.</summary>
    private static readonly TimeSpan SyncGracePeriod = TimeSpan.FromSeconds(30);

    private readonly long _startTimestamp = time.GetTimestamp();
    private bool _isPublished;
    private string? _previousRetention;
    private bool _hadPeers;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // Publish before the seed reports readiness, so that commands and joining seeds find its settings.
        Loop.RunOnce(Poll);
        return base.StartAsync(cancellationToken);
    }

    protected override Task PollAsync(CancellationToken stoppingToken)
    {
        Poll();
        return Task.CompletedTask;
    }

    private void Poll()
    {
        // This comes first, because publishing replaces the values of the previous run.
        if (source.Current is { IsComplete: true } current)
        {
            retentionUpdater.Update(current);
        }

        // Republish this seed's entry if it was deleted, because the values are still in effect here.
        if (!_isPublished || store.Current.Find(SharedKinds.SeedSettings, source.Local.Explicit.Seed) is null)
        {
            Publish();
        }

        var settings = source.Current;
        Problems.SetAndLog(SeedProblemKind.Notice, "settings", string.Join("; ", GetWarnings(settings)));
        if (settings.IsComplete)
        {
            LogRetention(FormatRetention(settings), hasPeers: settings.Seeds.Length > 1);
        }
    }

    /// <summary>
    /// Logs the retention periods when they change or are first shared with other seeds. A standalone seed does not log its initial values.
    /// </summary>
    private void LogRetention(string retention, bool hasPeers)
    {
        if (_previousRetention is null ? hasPeers : retention != _previousRetention || (hasPeers && !_hadPeers))
        {
            logger.LogInformation("Retention for all seeds: {Retention}", retention);
        }

        _previousRetention = retention;
        _hadPeers = hasPeers;
    }

    private void Publish()
    {
        try
        {
            store.Update(source.Local.Explicit.Seed, s => GetChanges(s).Where(c => s.Find(c.Kind, c.Name)?.Body != c.Body));
            _isPublished = true;
            Problems.SetAndLog(SeedProblemKind.Persistence, "seed settings", "");
        }
        catch (DatabaseUnavailableError e)
        {
            Problems.SetAndLog(
                "seed settings", new SeedProblem(SeedProblemKind.Persistence, "failed to share the settings of this seed", e.Message));
        }
    }

    private IEnumerable<ConfigChange> GetChanges(ConfigSnapshot snapshot)
    {
        var own = source.Local.Explicit;
        yield return own.ToChange();
        if (source.Local.IsJoined)
        {
            yield break;
        }

        // If the only seed last ran under a different name, it was renamed, so delete the entry for the old name.
        var (kind, name) = SharedSettings.PublishedMarker;
        if (snapshot.Find(kind, name)?.Author is { } previous && previous != own.Seed
            && seeds.Current.Removed.IsEmpty && seeds.Current.Seeds.All(s => s.Name == own.Seed))
        {
            yield return new ConfigChange(SharedKinds.SeedSettings, previous, null);
        }

        yield return new ConfigChange(kind, name, HoconBuilder.CreateObject(("seed", HoconBuilder.CreateString(own.Seed))).ToHocon());
    }

    private IEnumerable<string> GetWarnings(SharedSettings settings)
    {
        var revoked = settings.Seeds.Where(s => !s.Values.IsEmpty && seeds.Current.Removed.Any(removed => removed.Name == s.Seed));
        var messages = settings.Warnings.Concat(revoked.Select(s =>
            $"the settings of the revoked seed {s.Seed} still apply; remove them with "
                + $"`clustermonitor config delete {SharedKinds.SeedSettings} {ShellQuoting.QuoteIfNeeded(s.Seed)}`"));
        return settings.IsComplete || Time.GetElapsedTime(_startTimestamp) < SyncGracePeriod
            ? messages
            : messages.Append(
                "the first seed has not shared its settings, so only explicitly configured retention periods apply; "
                    + "upgrade and start the first seed");
    }

    private static string FormatRetention(SharedSettings settings) => string.Join(", ", SettingDefinition.All
        .Where(d => d.Block == SettingDefinition.KeepRaw.Block)
        .Select(d => $"{d.Key} {Durations.Format((long)settings.GetDuration(d).TotalMilliseconds)}"));
}
