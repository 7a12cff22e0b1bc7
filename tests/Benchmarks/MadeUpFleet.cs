using ClusterMonitor.Hosting;
using ClusterMonitor.Load;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed;
using ClusterMonitor.Seed.Nodes;
using Hocon;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// A real seed whose fleet gets made-up samples without agents, links or history: more live nodes for a dashboard than one machine can run.
/// </summary>
internal static class MadeUpFleet
{
    /// <summary>Runs until the process is ended.</summary>
    public static async Task Run(string data, string port, int count)
    {
        var context = ProgramContext.OfThisProcess("Benchmarks", TimeProvider.System, new Random(1));
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = port }, HoconObject.Empty);
        var folder = new DataFolder(data);
        folder.Create(folder.Seed);
        using var log = ProgramLog.ToStandardError(context, settings);
        var seed = await SeedHost.StartAsync(new SeedOptions(settings, folder, "bench", context.Time, new Random(1)), log);
        var fleet = await seed.System.ActorSelection("/user/" + SeedPaths.Fleet).ResolveOne(TimeSpan.FromSeconds(20));
        var nodes = Enumerable.Range(1, count).Select(n => (Id: $"{n:x32}", Source: new LifelikeSource(n, 120))).ToList();
        foreach (var (n, node) in nodes.Index())
        {
            var standing = new NodeStanding { State = AvailabilityState.AvailabilityUp };
            fleet.Tell(new NodeStatusChanged(node.Id, new NodeIdentity { Name = $"load-{n + 1:d5}" }, standing));
        }

        var last = new Sample?[count];
        using var seconds = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await seconds.WaitForNextTickAsync())
        {
            var nowMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var (n, node) in nodes.Index())
            {
                var collected = node.Source.Collect();
                var sample = new Sample(nowMs / 1000 * 1000, collected.Values, []);
                var vitals = VitalsReader.Of(collected.Schema).Read(sample, last[n]);
                fleet.Tell(new NodeSampled(node.Id, 1, collected.Schema, last[n] = sample, vitals) { AtMs = nowMs });
            }
        }
    }
}
