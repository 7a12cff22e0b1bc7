using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Reports;
using ClusterMonitor.Seed.Tests.Membership;

namespace ClusterMonitor.Seed.Tests.Reports;

/// <summary>
/// March 2026 in Berlin, where clocks were set forward on the 29th at 2:00: a fleet is judged by each sample, as by a seed, and its
/// report is compared with what was done to it.
/// </summary>
public sealed class ReportedMonthTests : TestKit
{
    /// <summary>Between two samples of a node; a seed takes it for held up when nothing happens for longer than 1.5 s.</summary>
    private const long StepMs = 1_400;

    private static readonly TimeZoneInfo Berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");

    private readonly Dictionary<string, NodeSampled> _running = [];
    private readonly List<(long AtMs, Action Act)> _plan = [];
    private MembershipState _book = new();
    private AvailabilityTracker _judge = null!;
    private ClockReading _now = new(At("02-28 22:00"), 5_000);
    private ulong _incarnation;

    [Fact]
    public async Task A_month_with_known_outages_is_reported_to_the_minute()
    {
        StartSeed();
        foreach (var name in new[] { "calm", "dns", "web", "db", "old", "build", "gone" })
        {
            Run(name);
        }

        // Over both ends of the month, and over the hour that clocks skip: 25 + 90 + 30 minutes.
        Outage("web", "02-28 23:40", "03-01 00:25");
        Outage("web", "03-29 01:30", "03-29 04:00");
        Outage("web", "03-31 23:30", "04-01 00:30");

        // In the middle of the month one comes, one is switched off, one gets another name, and one is forgotten.
        Do("03-10 12:00", () => Run("new"));
        Outage("new", "03-10 18:00", "03-10 18:07");
        Do("03-20 06:00", () => Leave("old"));
        Outage("build", "03-05 10:00", "03-05 11:00");
        Do("03-06 10:00", () => Run("ci", id: "build"));
        Outage("build", "03-07 10:00", "03-07 10:30");
        Outage("gone", "03-02 10:00", "03-02 20:00");
        Do("03-15 10:00", () => Crash("gone"));
        Do("03-15 11:00", () => _judge.Forget(_book.Find("gone")!, "ann", _now));

        // Two hours of maintenance, of which the node is off for one and a half, and for ten minutes after it.
        Do("03-12 02:00", () => _judge.Maintenance(_book.Find("db")!, new SetMaintenance { ForMs = 2 * 3_600_000, Why = "disks" }, _now));
        Outage("db", "03-12 02:30", "03-12 04:10");

        // The seed is off for three hours while one node is down, which then stays down for an hour.
        Outage("dns", "03-25 08:00", "03-25 13:00");
        Do("03-25 09:00", () => _judge = null!);
        Do("03-25 12:00", StartSeed);
        Live(At("04-01 01:00"));

        var report = await ReadAsync("2026-03");
        var hour = 60.0;
        var month = (31 * 24 * hour) - hour; // with a day of 23 hours
        Assert.Equal(["calm", "ci", "db", "dns", "new", "old", "web"], report.Nodes.Select(n => n.Name));
        IsReported("calm", month - (3 * hour), unwatched: 3 * hour);
        IsReported("web", month - 145 - (3 * hour), down: 145, unwatched: 3 * hour);
        IsReported("ci", month - 90 - (3 * hour), down: 90, unwatched: 3 * hour);
        IsReported("db", month - 100 - (3 * hour), down: 10, maintenance: 90, unwatched: 3 * hour);
        IsReported("dns", month - (5 * hour), down: 2 * hour, unwatched: 3 * hour);
        IsReported("new", (21 * 24 * hour) + (12 * hour) - hour - 7 - (3 * hour), down: 7, unwatched: 3 * hour);
        IsReported("old", (19 * 24 * hour) + (6 * hour), off: (11 * 24 * hour) + (18 * hour) - hour);

        Assert.Equal(3, report.Nodes.Single(n => n.Name == "web").Outages);
        Assert.Equal(90, Math.Round(report.Nodes.Single(n => n.Name == "web").LongestMs / 60_000.0));
        var last = report.Outages.Single(o => o.Lasts);
        Assert.Equal(("web", At("04-01 00:00")), (last.Name, last.ToMs));
        var days = report.Nodes.Single(n => n.Name == "web").Days;
        Assert.Equal(31, days.Count);
        Assert.Equal(1 - (90 / (23 * 60.0)), days[28], 3);
        Assert.Equal(1, days[27]);

        void IsReported(string name, double up, double down = 0, double maintenance = 0, double off = 0, double unwatched = 0)
        {
            var node = report.Nodes.Single(n => n.Name == name);
            double[] expected = [up, down, maintenance, off, unwatched];
            long[] actual = [node.UpMs, node.DownMs, node.MaintenanceMs, node.OffMs, node.UnwatchedMs];

            // A silence is noticed after 3 s, and after the seed's own absence one that lasts after half a minute.
            Assert.All(expected.Zip(actual, (e, a) => (a / 60_000.0) - e), wrong => Assert.InRange(wrong, -0.7, 0.7));
        }
    }

    private static long At(string local) => TimeParser.FirstAt(
        DateTime.ParseExact("2026-" + local, "yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture), Berlin).ToUnixTimeMilliseconds();

    private void Do(string local, Action act) => _plan.Add((At(local), act));

    private void Outage(string id, string from, string to)
    {
        Do(from, () => Crash(id));
        Do(to, () => Run(_book.Find(id)!.Hello.Name, id));
    }

    private void Crash(string id) => _running.Remove(id);

    private void Run(string name, string? id = null)
    {
        id ??= name;
        var hello = new NodeHello { NodeId = id, Name = name, Incarnation = ++_incarnation, StartedMs = _now.WallMs };
        _judge.Hello(hello, AddressOf(id), _now, out var refusal);
        Assert.Null(refusal);
        _running[id] = SampledNode.Of(id, _incarnation, _now.WallMs, 0);
    }

    private void Leave(string id)
    {
        _judge.Goodbye(AddressOf(id), _now);
        _running.Remove(id);
    }

    private static Address AddressOf(string id) => new("akka.ssl.tcp", "clustermonitor", id + ".example", 4100);

    /// <summary>The first one, or one that goes on from what is written down.</summary>
    private void StartSeed()
    {
        var saved = _book.ToSnapshot(_now.WallMs);
        _book = new MembershipState();
        _book.Load(saved);
        _judge = new AvailabilityTracker(_book, new NodeStateMachine("seed-1", AvailabilityTiming.Usual(20_000)));
        _judge.Start(_now);
        foreach (var id in _running.Keys.ToList())
        {
            Run(_book.Find(id)!.Hello.Name, id);
        }
    }

    private void Live(long toMs)
    {
        var due = new Queue<(long AtMs, Action Act)>(_plan.OrderBy(p => p.AtMs));
        var links = new NoLinks();
        for (var i = 0; _now.WallMs < toMs; i++)
        {
            _now = new ClockReading(_now.WallMs + StepMs, _now.MonoMs + StepMs);
            while (due.TryPeek(out var next) && next.AtMs <= _now.WallMs)
            {
                due.Dequeue().Act();
            }

            if (_judge is null)
            {
                continue;
            }

            foreach (var sample in _running.Values)
            {
                _judge.Sample(sample, _now);
            }

            _judge.Tick(links, _now);
            if (i % 4 == 0)
            {
                _book.Apply(new SeedWatched { TimeMs = _now.WallMs });
            }
        }
    }

    private Task<ReportAnswer> ReadAsync(string month)
    {
        var book = _book;
        var membership = Sys.ActorOf(Props.Create(() => new Answers(q => book.Lives((StateTimelinesQuery)q))));
        var checks = Sys.ActorOf(Props.Create(() => new Answers(_ => new StateTimelines(Array.Empty<StateTimeline>()))));
        var alerts = Sys.ActorOf(Props.Create(() => new Answers(_ => new AlertsAnswer())));
        var clock = new HandClock(DateTimeOffset.FromUnixTimeMilliseconds(_now.WallMs));
        Assert.True(ReportPeriod.TryParse(month, Berlin, out var period));
        return new ReportReader(new ReportSources(membership, checks, alerts, new NoHistory(), clock)).ReadAsync(period, []);
    }

    private sealed class Answers : ReceiveActor
    {
        public Answers(Func<object, object> answer) => ReceiveAny(question => Sender.Tell(answer(question)));
    }
}
