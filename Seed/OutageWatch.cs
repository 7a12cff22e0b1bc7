using System.Data.Common;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed;

/// <summary>Decides when a seed with a shared database reports an outage through the <see cref="OutageNotifier"/>.</summary>
internal static class OutageWatch
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    /// <summary>A start has failed. Only a seed that has used the database before reports it: a new one is still being set up.</summary>
    public static Task StartFailedAsync(SeedOptions options, UserError error, Action<string> warn) =>
        error.InnerException is DbException && SeedStorage.Of(options.Settings).IsShared && File.Exists(options.Folder.StoreMarker)
            ? new OutageNotifier(options, warn).ReportAsync()
            : Task.CompletedTask;

    /// <summary>Runs until the actor system shuts down.</summary>
    public static async Task RunAsync(ActorSystem system, SeedOptions options, SeedHealth health, HistoryDatabase database)
    {
        var notifier = new OutageNotifier(options, text => system.Log.Warning("{Text}", text));
        var cluster = Cluster.Get(system);
        var shutdown = ProgramShutdown.Get(system);
        while (shutdown.Reason is null && !system.WhenTerminated.IsCompleted)
        {
            if (health.IsEvaluating)
            {
                await notifier.ResolveAsync().ConfigureAwait(false);
            }
            else if (health.IsBlind && cluster.SelfAddress.Equals(cluster.State.Leader))
            {
                await notifier.ReportAsync().ConfigureAwait(false);
            }

            await Task.WhenAny(Task.Delay(s_interval, options.Time, shutdown.Begun), system.WhenTerminated).ConfigureAwait(false);
        }

        // Without the database and without a majority, the last seed downs itself.
        if (CoordinatedShutdown.Get(system).ShutdownReason is CoordinatedShutdown.ClusterDowningReason && !IsReachable(database))
        {
            await notifier.ReportAsync(isLastCall: true).ConfigureAwait(false);
        }
    }

    private static bool IsReachable(HistoryDatabase database)
    {
        try
        {
            using var connection = database.Open();
            HistoryDatabase.Execute(connection, "SELECT 1");
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }
}
