using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Load;

/// <summary>
/// Implements <c>Load ask</c>, which sends history queries sequentially over the dashboard protocol and measures the time until each
/// complete response arrives. Nodes and timestamps are chosen at random.
/// </summary>
internal static class QueryBenchmarkCommand
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);

    private const long MinuteMs = 60_000;
    private const long HourMs = 60 * MinuteMs;

    public static void Add(ProgramRunner runner)
    {
        var subcommand = runner.Root.AddCommand("ask", "Measure history query latency");
        var seed = new Option<string>("--seed") { HelpName = "HOST:PORT", Required = true };
        subcommand.Command.Add(seed);
        var kindFilter = subcommand.Command.Add(
            "--only", "KIND", "Run only one query type: last_hour_1s, day_1min, month_1h or fleet_at", "");
        var count = subcommand.Command.Add("--count", "N", "Number of queries per type", 100);
        var maxAge = subcommand.Command.Add("--within", "S", "Maximum age of fleet_at timestamps, in seconds", 60);
        var minAge = subcommand.Command.Add("--ago", "S", "Minimum age of fleet_at timestamps, in seconds", 1);
        var prefix = subcommand.Command.Add("--prefix", "TEXT", "Query only nodes whose names start with this prefix", "");
        subcommand.SetHandler(async run =>
        {
            var address = run.Arguments.GetRequiredValue(seed);
            var certificate = new DataFolder(run.Settings.GetString("monitor.data")).DashboardCertificate;
            var system = ActorSystemFactory.Start(AkkaConfig.ForDashboard(run.Settings, certificate, "127.0.0.1"), log: null);
            var router = system.ActorSelection($"akka.ssl.tcp://{AkkaConfig.SystemName}@{address}/user/dashboards");
            var benchmark = new QueryBenchmark(router, run.Context.Time, new Random(1));
            var report = await benchmark.RunAsync(
                run.Arguments.GetValue(count),
                (run.Arguments.GetValue(minAge), run.Arguments.GetValue(maxAge)),
                run.Arguments.GetRequiredValue(prefix),
                run.Arguments.GetRequiredValue(kindFilter)).ConfigureAwait(false);
            await run.Context.Out.WriteLineAsync(report).ConfigureAwait(false);
            await system.Terminate().ConfigureAwait(false);
            return ExitCodes.Success;
        });
    }

    private sealed class QueryBenchmark(ICanTell router, TimeProvider time, Random random)
    {
        public async Task<string> RunAsync(int count, (int Min, int Max) ageSeconds, string prefix, string kindFilter)
        {
            var fleet = (FleetFrame)await router.Ask<object>(new FleetPull(), RequestTimeout).ConfigureAwait(false);
            var names = fleet.Nodes.Select(n => n.Identity.Name).Where(n => n.StartsWith(prefix, StringComparison.Ordinal)).ToArray();
            var queryKinds = new (string Name, Func<object> Field)[]
            {
                ("last_hour_1s", () => CreateHistoryQuery(names, HourMs, 1000)),
                ("day_1min", () => CreateHistoryQuery(names, 24 * HourMs, MinuteMs)),
                ("month_1h", () => CreateHistoryQuery(names, 30 * 24 * HourMs, HourMs)),
                ("fleet_at",
                    () => new FleetAtQuery { TimeMs = GetNowMs() - random.NextInt64(ageSeconds.Min * 1000L, ageSeconds.Max * 1000L) }),
            };
            var report = new Dictionary<string, object> { ["nodes"] = fleet.Nodes.Count, ["asked_nodes"] = names.Length };
            foreach (var (name, createRequest) in queryKinds.Where(k => kindFilter.Length == 0 || k.Name == kindFilter))
            {
                report[name] = await MeasureAsync(name, count, createRequest).ConfigureAwait(false);
            }

            return JsonSerializer.Serialize(report);
        }

        private async Task<object> MeasureAsync(string name, int count, Func<object> createRequest)
        {
            var latenciesMs = new double[count];
            long points = 0;
            for (var i = -3; i < count; i++)
            {
                // The first three requests are not measured, because they trigger JIT compilation on both the client and the seed.
                var request = createRequest();
                var startTimestamp = Stopwatch.GetTimestamp();
                var response = await router.Ask<object>(request, RequestTimeout).ConfigureAwait(false);
                var elapsedMs = Stopwatch.GetElapsedTime(startTimestamp).TotalMilliseconds;
                if (i >= 0)
                {
                    latenciesMs[i] = elapsedMs;
                    points += response switch
                    {
                        HistoryResponse history => history.Series.Sum(s => s.TimeMs.Count),
                        FleetAt at => at.Nodes.Count(n => n.Summary is not null),
                        QueryRefused rejection => throw new UserError($"{name}: {rejection.Text}"),
                        _ => 0,
                    };
                }
            }

            Array.Sort(latenciesMs);
            return new
            {
                p50_ms = Math.Round(latenciesMs[count / 2], 2),
                p95_ms = Math.Round(latenciesMs[(int)(count * 0.95)], 2),
                max_ms = Math.Round(latenciesMs[^1], 2),
                points = points / count,
            };
        }

        private long GetNowMs() => time.GetUtcNow().ToUnixTimeMilliseconds();

        private HistoryQuery CreateHistoryQuery(string[] names, long spanMs, long stepMs)
        {
            var query = new HistoryQuery
            {
                Node = names[random.Next(names.Length)],
                FromMs = GetNowMs() - spanMs,
                ToMs = GetNowMs(),
                StepMs = stepMs,
            };
            query.Selectors.Add(new MetricSelector { Metric = "system.cpu.utilization" });
            return query;
        }
    }
}
