using System.CommandLine;
using System.Data.Common;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Backup;

namespace ClusterMonitor.Seed.Cli;

/// <summary>
/// Implements <c>Seed drain</c>, which hands all work over to the other seeds that share the database. The drained process keeps running
/// until it is stopped.
/// </summary>
internal static class DrainCommand
{
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    public static void AddTo(ProgramCommand root)
    {
        var drain = root.AddCommand("drain", "Hands everything that a seed does to the others with its database; then stop or upgrade it");
        var name = new Argument<string?>("SEED")
        {
            Description = "Its name [default: the one on this data folder]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        drain.Command.Add(name);
        drain.SetHandler(run => RunAsync(run, run.Arguments.GetValue(name)));
    }

    private static async Task<int> RunAsync(ProgramRun run, string? seed)
    {
        var folder = run.GetDataFolder();
        var settings = JoinSeedCommand.ApplySavedSettings(folder, run.Settings);
        if (!SeedStorage.FromSettings(settings).IsShared)
        {
            throw new UserError(
                "this seed has a database of its own, so no other one can take over: stop it, agents keep their samples meanwhile");
        }

        var table = new SeedTable(HistoryDatabase.FromConfig(AkkaConfig.ForSeed(settings, folder)));
        var name = seed ?? settings.GetNodeName("monitor.name", Environment.MachineName);
        try
        {
            table.Drain(name);
            var startTimestamp = run.Context.Time.GetTimestamp();
            while (table.IsSeedActive(name))
            {
                if (run.Context.Time.GetElapsedTime(startTimestamp) > DrainTimeout)
                {
                    throw new UserError($"seed {name} still hands over after {DrainTimeout.TotalMinutes} minutes: look into its log");
                }

                await Task.Delay(PollInterval, run.Context.Time).ConfigureAwait(false);
            }
        }
        catch (DbException e)
        {
            throw StoreGuard.CreateDatabaseError(settings, e);
        }

        return await run.PrintAsync($"Seed {name} has handed over everything: stop or upgrade it. It takes part again when it starts")
            .ConfigureAwait(false);
    }
}
