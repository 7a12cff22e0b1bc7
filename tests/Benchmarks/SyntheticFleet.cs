using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Logging;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Load;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Host.Startup;
using Hocon;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Runs a real seed that is fed synthetic samples without agents, links or history, so that a dashboard can be tested with more live nodes
/// than one host can run.
/// </summary>
internal static class SyntheticFleet
{
    /// <summary>Runs until the process is terminated.</summary>
    public static async Task Run(string dataPath, string port, int count)
    {
        var context = ProgramContext.FromCurrentProcess("Benchmarks", TimeProvider.System, new Random(1));
        var environment = new Dictionary<string, string>
        {
            ["MONITOR_NAME"] = "bench",
            ["MONITOR_SEED_PORT"] = port,
            ["MONITOR_SEED_AGENT"] = "off",
        };
        var settings = SettingsLoader.Load(environment, HoconObject.Empty);
        var folder = new DataFolder(dataPath);
        folder.CreateSubdirectory(folder.SeedDirectory);
        using var log = ProgramLog.CreateForStandardError(context, settings);
        var options = SeedOptions.Load(context, settings, folder) with { Web = null };
        var seed = await SeedHost.StartAsync(options, log, new SeedHostEvents(OnListening: _ => { }, OnReady: _ => { }));
        var fleet = await seed.System.ActorSelection("/user/" + SeedPaths.GetSupervised(SeedPaths.Fleet))
            .ResolveOne(TimeSpan.FromSeconds(20));
        var nodes = Enumerable.Range(1, count).Select(n => (Id: $"{n:x32}", Source: new SyntheticSampleSource(n, 120))).ToList();
        foreach (var (n, node) in nodes.Index())
        {
            var status = new NodeStatus { State = AvailabilityState.AvailabilityUp };
            fleet.Tell(new NodeStatusChanged(node.Id, new NodeIdentity { Name = $"load-{n + 1:d5}" }, status));
        }

        var previousSamples = new Sample?[count];
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync())
        {
            var nowMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var (n, node) in nodes.Index())
            {
                var collected = node.Source.Collect();
                var sample = new Sample(nowMs / 1000 * 1000, collected.Values, []);
                var summary = NodeSummaryReader.ForSchema(collected.Schema).Read(sample, previousSamples[n]);
                fleet.Tell(
                    new NodeSampleReceived(node.Id, 1, collected.Schema, previousSamples[n] = sample, summary) { ReceivedAtMs = nowMs });
            }
        }
    }
}
