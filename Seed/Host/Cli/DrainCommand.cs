using System.CommandLine;
using System.Data.Common;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>seed drain</c>, which hands all work over to the other seeds that share the database. The drained process keeps running
/// until it is stopped.
/// </summary>
internal static class DrainCommand
{
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    public static void AddTo(ProgramCommand root)
    {
        var drain = root.AddCommand(
            "drain", "Move a seed's nodes to other seeds before a shutdown or upgrade. Requires a shared database", SeedLookup.Local);
        var name = new Argument<string?>("SEED")
        {
            Description = "Seed name [default: the seed using this data directory]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        drain.Command.Add(name);
        drain.SetHandler(run => RunAsync(run, run.Arguments.GetValue(name)));
    }

    private static async Task<int> RunAsync(CommandInvocation run, string? seed)
    {
        var folder = run.GetDataFolder();
        var settings = JoinSeedCommand.ApplySavedSettings(folder, run.Settings);
        if (!SeedStorageOptions.FromSettings(settings).IsShared)
        {
            run.EnsureLocalSeed();
            throw new UserError(
                "cannot drain a seed that does not use a shared database; stop it instead (agents buffer their samples until it restarts)");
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
                    throw new UserError(
                        $"timed out after {DrainTimeout.TotalMinutes} minutes waiting for seed {name} to drain; check its log");
                }

                await Task.Delay(PollInterval, run.Context.Time).ConfigureAwait(false);
            }
        }
        catch (DbException e)
        {
            throw DatabaseOwnershipValidator.CreateDatabaseError(settings, e);
        }

        return await run.PrintAsync($"Seed {name} is drained and can be stopped or upgraded. It will rejoin the cluster on restart.")
            .ConfigureAwait(false);
    }
}
