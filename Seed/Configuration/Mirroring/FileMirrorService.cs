using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Configuration.Mirroring;

/// <summary>Polls the mirrored files and reports any problems to the seed that evaluates alerts.</summary>
internal sealed class FileMirrorService(
    IReadOnlyList<FileMirror> mirrors,
    Func<MirrorSeed> getSeed,
    ConfigStore store,
    SeedProblemRegistry problems,
    TimeProvider time,
    ILogger<FileMirrorService> logger)
    : PollingService("config file synchronization", PollInterval, problems, time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private string _loggedProblems = "";

    /// <summary>Polls once before monitoring starts, so that a seed that was offline does not load outdated files.</summary>
    public void Poll() => Loop.RunOnce(Synchronize);

    /// <summary>A poll that is stuck on a hung mount must not prevent the shutdown.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(StopTimeout, Time);
        await base.StopAsync(timeout.Token).ConfigureAwait(false);
    }

    protected override Task PollAsync(CancellationToken stoppingToken)
    {
        Synchronize();
        return Task.CompletedTask;
    }

    private void Synchronize()
    {
        if (!store.IsSynchronized)
        {
            return;
        }

        var seed = getSeed();
        foreach (var mirror in mirrors)
        {
            mirror.Poll(seed);
        }

        var problems = seed.HasPeers ? mirrors.SelectMany(m => m.GetProblems()) : mirrors.Select(m => m.ValidationError).OfType<string>();
        ReportProblems(seed, string.Join("; ", problems));
    }

    private void ReportProblems(MirrorSeed seed, string problems)
    {
        // A standalone seed already logs the errors when it loads the files.
        if (seed.HasPeers && problems != _loggedProblems && problems.Length > 0)
        {
            logger.LogWarning("Settings problem on this seed: {Problems}", problems);
        }

        _loggedProblems = problems;
        if (ConfigProblems.GetChange(store.Current, seed.Name, problems, Time.GetUtcNow().ToUnixTimeMilliseconds()) is { } change)
        {
            try
            {
                // The report must reach the leader even if this seed's disk is full.
                store.UpdateEventually(seed.Name, [change]);
            }
            catch (DatabaseUnavailableError e)
            {
                logger.LogDebug("Failed to report settings problems; retrying: {Error}", e.Message);
            }
        }
    }
}
