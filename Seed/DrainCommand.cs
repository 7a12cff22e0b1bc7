using System.CommandLine;
using System.Data.Common;
using ClusterMonitor.Seed.Care;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Sharding;
using ClusterMonitor.Seed.Trust;

namespace ClusterMonitor.Seed;

/// <summary><c>Seed drain</c>: the other seeds with the same database take over, and the process stays until somebody stops it.</summary>
internal static class DrainCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    public static void AddTo(ProgramCommand root)
    {
        var drain = root.Verb("drain", "Hands everything that a seed does to the others with its database; then stop or upgrade it");
        var name = new Argument<string?>("SEED")
        {
            Description = "Its name [default: the one on this data folder]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        drain.Command.Add(name);
        drain.OnRun(run => RunAsync(run, run.Arguments.GetValue(name)));
    }

    private static async Task<int> RunAsync(ProgramRun run, string? seed)
    {
        var folder = run.Folder();
        var settings = JoinSeedCommand.Remembered(folder, run.Settings);
        if (!SeedStorage.Of(settings).IsShared)
        {
            throw new UserError(
                "this seed has a database of its own, so no other one can take over: stop it, agents keep their samples meanwhile");
        }

        var table = new SeedTable(HistoryDatabase.Of(AkkaConfig.ForSeed(settings, folder)));
        var name = seed ?? settings.Name("monitor.name", Environment.MachineName);
        try
        {
            table.Drain(name);
            var began = run.Context.Time.GetTimestamp();
            while (table.Has(name))
            {
                if (run.Context.Time.GetElapsedTime(began) > Patience)
                {
                    throw new UserError($"seed {name} still hands over after {Patience.TotalMinutes} minutes: look into its log");
                }

                await Task.Delay(Pause, run.Context.Time).ConfigureAwait(false);
            }
        }
        catch (DbException e)
        {
            throw StoreGuard.Unusable(settings, e);
        }

        return await run.PrintAsync($"Seed {name} has handed over everything: stop or upgrade it. It takes part again when it starts")
            .ConfigureAwait(false);
    }
}
