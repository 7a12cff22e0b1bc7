using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Load;

/// <summary>
/// <c>Load ask</c>: one dashboard's questions about the past, one after the other, each timed from its sending to its whole answer, over
/// the real protocol. Nodes and instants are drawn at random.
/// </summary>
internal static class AskVerb
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;

    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("ask", "How long answers about the past take");
        var seed = new Option<string>("--seed") { HelpName = "HOST:PORT", Required = true };
        verb.Command.Add(seed);
        var only = verb.Command.Add("--only", "KIND", "One kind of questions: last_hour_1s, day_1min, month_1h or fleet_at", "");
        var count = verb.Command.Add("--count", "N", "Questions of each kind", 100);
        var within = verb.Command.Add("--within", "S", "Instants are within the last S seconds", 60);
        var ago = verb.Command.Add("--ago", "S", "Instants are at least S seconds old", 1);
        var prefix = verb.Command.Add("--prefix", "TEXT", "Nodes whose history is asked for begin with this", "");
        verb.OnRun(async run =>
        {
            var address = run.Arguments.GetRequiredValue(seed);
            var certificate = new DataFolder(run.Settings.Text("monitor.data")).DashboardCertificate;
            var system = MonitorSystem.Start(AkkaConfig.ForDashboard(run.Settings, certificate, "127.0.0.1"), log: null);
            var door = system.ActorSelection($"akka.ssl.tcp://{AkkaConfig.SystemName}@{address}/user/dashboards");
            var asker = new Asker(door, run.Context.Time, new Random(1));
            var report = await asker.Run(
                run.Arguments.GetValue(count),
                (run.Arguments.GetValue(ago), run.Arguments.GetValue(within)),
                run.Arguments.GetRequiredValue(prefix),
                run.Arguments.GetRequiredValue(only)).ConfigureAwait(false);
            await run.Context.Out.WriteLineAsync(report).ConfigureAwait(false);
            await system.Terminate().ConfigureAwait(false);
            return ExitCodes.Done;
        });
    }

    private sealed class Asker(ICanTell door, TimeProvider time, Random dice)
    {
        public async Task<string> Run(int count, (int Min, int Max) ageSeconds, string prefix, string only)
        {
            var fleet = (FleetFrame)await door.Ask<object>(new FleetPull(), Patience).ConfigureAwait(false);
            var names = fleet.Nodes.Select(n => n.Identity.Name).Where(n => n.StartsWith(prefix, StringComparison.Ordinal)).ToArray();
            var kinds = new (string Name, Func<object> Question)[]
            {
                ("last_hour_1s", () => History(names, Hour, 1000)),
                ("day_1min", () => History(names, 24 * Hour, Minute)),
                ("month_1h", () => History(names, 30 * 24 * Hour, Hour)),
                ("fleet_at", () => new FleetAtQuery { TimeMs = Now() - dice.NextInt64(ageSeconds.Min * 1000L, ageSeconds.Max * 1000L) }),
            };
            var report = new Dictionary<string, object> { ["nodes"] = fleet.Nodes.Count, ["asked_nodes"] = names.Length };
            foreach (var (name, question) in kinds.Where(k => only.Length == 0 || k.Name == only))
            {
                report[name] = await Time(name, count, question).ConfigureAwait(false);
            }

            return JsonSerializer.Serialize(report);
        }

        private async Task<object> Time(string name, int count, Func<object> question)
        {
            var took = new double[count];
            long points = 0;
            for (var i = -3; i < count; i++)
            {
                // The first ones compile what they run on, on both sides.
                var asked = question();
                var began = Stopwatch.GetTimestamp();
                var answer = await door.Ask<object>(asked, Patience).ConfigureAwait(false);
                var ms = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
                if (i >= 0)
                {
                    took[i] = ms;
                    points += answer switch
                    {
                        HistoryAnswer history => history.Series.Sum(s => s.TimeMs.Count),
                        FleetAt at => at.Nodes.Count(n => n.Vitals is not null),
                        QueryRefused refused => throw new UserError($"{name}: {refused.Text}"),
                        _ => 0,
                    };
                }
            }

            Array.Sort(took);
            return new
            {
                p50_ms = Math.Round(took[count / 2], 2),
                p95_ms = Math.Round(took[(int)(count * 0.95)], 2),
                max_ms = Math.Round(took[^1], 2),
                points = points / count,
            };
        }

        private long Now() => time.GetUtcNow().ToUnixTimeMilliseconds();

        private HistoryQuery History(string[] names, long spanMs, long stepMs)
        {
            var query = new HistoryQuery { Node = names[dice.Next(names.Length)], FromMs = Now() - spanMs, ToMs = Now(), StepMs = stepMs };
            query.Selectors.Add(new MetricSelector { Metric = "system.cpu.utilization" });
            return query;
        }
    }
}
