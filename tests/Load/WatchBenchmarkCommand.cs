using System.CommandLine;
using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Load;

/// <summary>
/// Implements <c>Load watch</c>, which polls the fleet like a dashboard and reports the age of samples on arrival and the longest gap
/// between samples. All processes must share one clock. The first sample of each node is excluded because it predates the measurement.
/// </summary>
internal static class WatchBenchmarkCommand
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    public static void Add(ProgramRunner runner)
    {
        var subcommand = runner.Root.AddCommand("watch", "Measure the age of samples when they reach a dashboard");
        var seed = new Option<string>("--seed") { HelpName = "HOST:PORT", Required = true };
        subcommand.Command.Add(seed);
        var seconds = subcommand.Command.Add("--seconds", "S", "Duration in seconds", 15);
        subcommand.SetHandler(async run =>
        {
            var certificate = new DataFolder(run.Settings.GetString("monitor.data")).DashboardCertificate;
            var system = ActorSystemFactory.Start(AkkaConfig.ForDashboard(run.Settings, certificate, "127.0.0.1"), log: null);
            var router = system.ActorSelection(
                $"akka.ssl.tcp://{AkkaConfig.SystemName}@{run.Arguments.GetRequiredValue(seed)}/user/dashboards");
            var benchmark = new FreshnessBenchmark(run.Context.Time);
            await benchmark.RunAsync(router, TimeSpan.FromSeconds(run.Arguments.GetValue(seconds))).ConfigureAwait(false);
            await run.Context.Out.WriteLineAsync(benchmark.FormatReport()).ConfigureAwait(false);
            await system.Terminate().ConfigureAwait(false);
            return ExitCodes.Success;
        });
    }

    private sealed class FreshnessBenchmark(TimeProvider time)
    {
        private readonly Dictionary<string, (long TimeMs, long SeenAt)> _latestByNode = [];
        private readonly List<long> _agesMs = [];
        private long _maxGapMs;

        public async Task RunAsync(ICanTell router, TimeSpan duration)
        {
            var startTimestamp = time.GetTimestamp();
            var pull = new FleetPull { MaxWaitMs = 1000 };
            while (time.GetElapsedTime(startTimestamp) < duration)
            {
                var frame = (FleetFrame)await router.Ask<object>(pull, RequestTimeout).ConfigureAwait(false);
                pull = new FleetPull { SeedIncarnation = frame.SeedIncarnation, KnownVersion = frame.Version, MaxWaitMs = 1000 };
                RecordFrame(frame);
            }
        }

        public string FormatReport()
        {
            _agesMs.Sort();
            return JsonSerializer.Serialize(new
            {
                nodes = _latestByNode.Count,
                samples = _agesMs.Count,
                median_ms = _agesMs.ElementAtOrDefault(_agesMs.Count / 2),
                p99_ms = _agesMs.ElementAtOrDefault((int)(_agesMs.Count * 0.99)),
                max_ms = _agesMs.LastOrDefault(),
                longest_gap_ms = _maxGapMs,
            });
        }

        private void RecordFrame(FleetFrame frame)
        {
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var node in frame.Nodes.Where(n => n.Summary is not null))
            {
                if (_latestByNode.TryGetValue(node.NodeId, out var previous))
                {
                    if (previous.TimeMs == node.Summary.TimeMs)
                    {
                        continue;
                    }

                    _agesMs.Add(now - node.Summary.TimeMs);
                    _maxGapMs = Math.Max(_maxGapMs, now - previous.SeenAt);
                }

                _latestByNode[node.NodeId] = (node.Summary.TimeMs, now);
            }
        }
    }
}
