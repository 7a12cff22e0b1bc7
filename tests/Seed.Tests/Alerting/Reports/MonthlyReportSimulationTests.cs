using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Tests.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

/// <summary>
/// Simulates March 2026 in Berlin sample by sample and compares the report with the injected outages. Daylight saving time starts on March
/// 29 at 02:00.
/// </summary>
[Slow]
public sealed class MonthlyReportSimulationTests : AkkaTestKit
{
    /// <summary>The sampling interval. It must stay below 1.5 seconds, or the tracker treats the gap as a seed pause.</summary>
    private const long StepMs = 1_400;

    private static readonly TimeZoneInfo Berlin = TestTimeZones.Find("Europe/Berlin");

    private readonly Dictionary<string, NodeSampleReceived> _running = [];
    private readonly List<(long AtMs, Action Handler)> _schedule = [];
    private MembershipState _state = new();
    private AvailabilityTracker _tracker = null!;
    private ClockReading _now = new(ParseLocalTime("02-28 22:00"), 5_000);
    private ulong _incarnation;

    [Fact]
    public async Task Reports_a_month_with_known_outages_to_the_minute()
    {
        StartSeed();
        foreach (var name in new[] { "calm", "dns", "web", "db", "old", "build", "gone" })
        {
            StartAgent(name);
        }

        // These outages span both month boundaries and the DST change, and contribute 25 + 90 + 30 minutes.
        ScheduleOutage("web", "02-28 23:40", "03-01 00:25");
        ScheduleOutage("web", "03-29 01:30", "03-29 04:00");
        ScheduleOutage("web", "03-31 23:30", "04-01 00:30");

        // During the month, one node joins, one leaves, one is renamed, and one is forgotten.
        Schedule("03-10 12:00", () => StartAgent("new"));
        ScheduleOutage("new", "03-10 18:00", "03-10 18:07");
        Schedule("03-20 06:00", () => StopAgent("old"));
        ScheduleOutage("build", "03-05 10:00", "03-05 11:00");
        Schedule("03-06 10:00", () => StartAgent("ci", id: "build"));
        ScheduleOutage("build", "03-07 10:00", "03-07 10:30");
        ScheduleOutage("gone", "03-02 10:00", "03-02 20:00");
        Schedule("03-15 10:00", () => CrashAgent("gone"));
        Schedule("03-15 11:00", () => _tracker.RemoveNode(_state.Find("gone")!, "ann", _now));

        // The node is off for the last 90 minutes of a two-hour maintenance window and for 10 minutes after it.
        Schedule("03-12 02:00", () =>
            _tracker.HandleMaintenance(_state.Find("db")!, new SetMaintenance { ForMs = 2 * 3_600_000, Reason = "disks" }, _now));
        ScheduleOutage("db", "03-12 02:30", "03-12 04:10");

        // The seed is stopped for three hours during a node outage that lasts one hour longer.
        ScheduleOutage("dns", "03-25 08:00", "03-25 13:00");
        Schedule("03-25 09:00", () => _tracker = null!);
        Schedule("03-25 12:00", StartSeed);
        RunUntil(ParseLocalTime("04-01 01:00"));

        var report = await GenerateReportAsync("2026-03");
        var hour = 60.0;
        var month = (31 * 24 * hour) - hour; // One day has 23 hours.
        Assert.Equal(["calm", "ci", "db", "dns", "gone", "new", "old", "web"], report.Nodes.Select(n => n.Name));
        AssertReported("calm", month - (3 * hour), unmonitored: 3 * hour);
        AssertReported("web", month - 145 - (3 * hour), down: 145, unmonitored: 3 * hour);
        AssertReported("ci", month - 90 - (3 * hour), down: 90, unmonitored: 3 * hour);
        AssertReported("db", month - 100 - (3 * hour), down: 10, maintenance: 90, unmonitored: 3 * hour);
        AssertReported("dns", month - (5 * hour), down: 2 * hour, unmonitored: 3 * hour);
        AssertReported("gone", 14 * 24 * hour, down: 11 * hour);
        AssertReported("new", (21 * 24 * hour) + (12 * hour) - hour - 7 - (3 * hour), down: 7, unmonitored: 3 * hour);
        AssertReported("old", (19 * 24 * hour) + (6 * hour), off: (11 * 24 * hour) + (14 * hour), unmonitored: 3 * hour);

        Assert.Equal(3, report.Nodes.Single(n => n.Name == "web").Outages);
        Assert.Equal(90, Math.Round(report.Nodes.Single(n => n.Name == "web").LongestMs / 60_000.0));
        var last = report.Outages.Single(o => o.IsOngoing);
        Assert.Equal(("web", ParseLocalTime("04-01 00:00")), (last.Name, last.ToMs));
        var days = report.Nodes.Single(n => n.Name == "web").Days;
        Assert.Equal(31, days.Count);
        Assert.Equal(1 - (90 / (23 * 60.0)), days[28], 3);
        Assert.Equal(1, days[27]);

        void AssertReported(string name, double up, double down = 0, double maintenance = 0, double off = 0, double unmonitored = 0)
        {
            var node = report.Nodes.Single(n => n.Name == name);
            double[] expected = [up, down, maintenance, off, unmonitored];
            long[] actual = [node.UpMs, node.DownMs, node.MaintenanceMs, node.OffMs, node.UnobservedMs];

            // The tolerance covers the detection delay, which is 3 seconds normally and about 30 seconds after a seed restart.
            Assert.All(expected.Zip(actual, (e, a) => (a / 60_000.0) - e), errorMinutes => Assert.InRange(errorMinutes, -0.7, 0.7));
        }
    }

    private static long ParseLocalTime(string localTime) => TimeParser.GetFirstOccurrence(
        DateTime.ParseExact("2026-" + localTime, "yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture), Berlin).ToUnixTimeMilliseconds();

    private void Schedule(string localTime, Action action) => _schedule.Add((ParseLocalTime(localTime), action));

    private void ScheduleOutage(string id, string from, string to)
    {
        Schedule(from, () => CrashAgent(id));
        Schedule(to, () => StartAgent(_state.Find(id)!.Hello.Name, id));
    }

    private void CrashAgent(string id) => _running.Remove(id);

    private void StartAgent(string name, string? id = null)
    {
        id ??= name;
        var hello = new NodeHello { NodeId = id, Name = name, Incarnation = ++_incarnation, StartedMs = _now.WallMs };
        _tracker.HandleHello(hello, GetAddress(id), _now, out var refusal);
        Assert.Null(refusal);
        _running[id] = NodeSampledFactory.Create(id, _incarnation, _now.WallMs, 0);
    }

    private void StopAgent(string id)
    {
        _tracker.HandleGracefulShutdown(GetAddress(id), _now);
        _running.Remove(id);
    }

    private static Address GetAddress(string id) => new("akka.ssl.tcp", "clustermonitor", id + ".example", 4100);

    /// <summary>Starts a seed from a snapshot of the current state and reconnects the running agents.</summary>
    private void StartSeed()
    {
        var snapshot = _state.ToSnapshot(_now.WallMs);
        _state = new MembershipState();
        _state.Load(snapshot);
        _tracker = new AvailabilityTracker(_state, new NodeStateMachine("seed-1", FailureDetectionTimeouts.CreateDefault(20_000)));
        _tracker.Start(_now);
        foreach (var id in _running.Keys.ToList())
        {
            StartAgent(_state.Find(id)!.Hello.Name, id);
        }
    }

    private void RunUntil(long toMs)
    {
        var due = new Queue<(long AtMs, Action Handler)>(_schedule.OrderBy(p => p.AtMs));
        var evidence = new NullPeerEvidence();
        for (var i = 0; _now.WallMs < toMs; i++)
        {
            _now = new ClockReading(_now.WallMs + StepMs, _now.MonotonicMs + StepMs);
            while (due.TryPeek(out var next) && next.AtMs <= _now.WallMs)
            {
                due.Dequeue().Handler();
            }

            if (_tracker is null)
            {
                continue;
            }

            foreach (var sample in _running.Values)
            {
                _tracker.HandleSample(sample, new Fleet.Membership.NullPeerEvidence(), _now);
            }

            _tracker.Tick(evidence, _now);
            if (i % 4 == 0)
            {
                _state.Apply(new SeedLivenessMarker { TimeMs = _now.WallMs });
            }
        }
    }

    private Task<ReportResponse> GenerateReportAsync(string month)
    {
        var state = _state;
        var membership = Sys.ActorOf(Props.Create(() => new ResponderActor(q => state.GetTimelines((StateTimelinesQuery)q))));
        var checks = Sys.ActorOf(Props.Create(() => new ResponderActor(_ => new StateTimelines(Array.Empty<StateTimeline>()))));
        var alerts = Sys.ActorOf(Props.Create(() => new ResponderActor(_ => new AlertsResponse())));
        var clock = new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(_now.WallMs));
        Assert.True(ReportPeriod.TryParse(month, Berlin, out var period));
        return new ReportReader(new ReportSources(membership, checks, alerts, new EmptyNodeHistory(), clock))
            .ReadAsync(period, [], ScopeMatcher.All);
    }

    private sealed class ResponderActor : ReceiveActor
    {
        public ResponderActor(Func<object, object> handler) => ReceiveAny(request => Sender.Tell(handler(request)));
    }
}
