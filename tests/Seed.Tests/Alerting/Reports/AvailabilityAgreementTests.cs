using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Quorum;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Tests.Web;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Tests.Alerting.Reports;

/// <summary>Verifies that all views report the same availability and outages.</summary>
public sealed class AvailabilityAgreementTests
{
    private const long StartMs = 1_793_491_200_000; // 2026-11-01 00:00 UTC
    private const long StepMs = 600_000;
    private const int StepsPerDay = 144;
    private const int Steps = 9 * StepsPerDay;
    private const long NowMs = StartMs + (Steps * StepMs);

    private static readonly AvailabilityState[] States =
    [
        AvailabilityUp, AvailabilityDown, AvailabilityLeft, AvailabilityUnknown, AvailabilityExpectedOff, AvailabilitySuspect,
        AvailabilityUnreachable, AvailabilityJoining,
    ];

    [Theory]
    [InlineData(1, 0, "100%")]
    [InlineData(0.99999999, 0.009, "99.99%")]
    [InlineData(0.57, 0.01, "57.00% (1% not observed)")]
    [InlineData(0.999599, 0.29, "99.95% (29% not observed)")]
    public void The_browser_and_the_seed_format_a_ratio_alike(double value, double unobserved, string expected)
    {
        Assert.Equal(expected, new AvailabilityRatio(value, unobserved).Format());
        Assert.Equal(expected, EmbeddedModuleLoader.Evaluate($$"""
            import { formatAvailability } from './js/lib/format.js';
            export const result = formatAvailability({{value}}, {{unobserved}});
            """));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_views_match_a_step_by_step_count_for_random_corrected_histories(bool isCheck) =>
        Assert.All(Enumerable.Range(0, 100), seed =>
        {
            var node = new NodeRecord(new NodeHello { NodeId = "shop", Name = "shop" }, StartMs);
            var checks = new ChecksState();
            var history = isCheck ? checks.GetOrCreateHistory("shop") : node.History;
            var steps = AddRandomEvents(history, new Random(seed));
            var expected = Count(steps);
            var outages = history.GetOutages(NowMs - StartMs, NowMs).Select(o => (o.FromMs, o.ToMs)).ToList();

            var status = node.GetStatus(NowMs);
            if (isCheck)
            {
                status = new MonitoredCheck(new Check("shop", new CheckTask()), history).ToStatus(NowMs);
                var states = ((CheckTimelines)checks.GetTimelines(new CheckTimelinesQuery { Checks = { "shop" }, ToMs = NowMs })).Checks[0];
                Assert.Equal(expected, new AvailabilityRatio(states.Availability, states.Unobserved));
                Assert.Equal(outages, states.Outages.Select(o => (o.FromMs, o.ToMs)));
            }

            var api = new NodeDto(FleetRow.From(new FleetNode { NodeId = "shop", Identity = node.ToIdentity(), Status = status }));
            Assert.Equal(expected, new AvailabilityRatio(api.Availability.Month!.Value, api.Unobserved.Month));
            Assert.Equal(
                [Count(steps[^6..]), Count(steps[^StepsPerDay..]), Count(steps[^(7 * StepsPerDay)..]), expected],
                AvailabilityRatio.Windows.Select(window => window.GetRatio(status)));

            var timeline = new StateTimeline("shop", "shop", [.. history.GetIntervals(0, NowMs)]) { Identity = node.ToIdentity() };
            VerifyReport(timeline, steps, outages);
            VerifyStatusPage(timeline, isCheck, steps, outages);
        });

    private static void VerifyReport(StateTimeline timeline, AvailabilityState[] steps, List<(long FromMs, long ToMs)> outages)
    {
        var expected = Count(steps);
        var days = Enumerable.Range(0, (Steps / StepsPerDay) + 1).Select(day => StartMs + (day * StepsPerDay * StepMs)).ToList();
        var reported = new List<ReportedOutage>();
        var report = new ReportResponse { Period = "2026-11", Zone = "UTC", FromMs = StartMs, ToMs = NowMs };
        report.Nodes.Add(ReportReader.CreateSubjects([timeline], days, reported, isCheck: false));
        var row = new ReportCsvWriter(report, TimeZoneInfo.Utc).Write(ReportCsvWriter.NodesTableName).Split("\r\n")[1].Split(',');

        Assert.Equal(outages, reported.Select(o => (o.FromMs, o.ToMs)));
        Assert.Equal(expected.Value, double.Parse(row[2], CultureInfo.InvariantCulture) / 100, 9);
        Assert.Equal(expected.Unobserved, double.Parse(row[^1], CultureInfo.InvariantCulture) / 100, 9);
        Assert.Equal(
            steps.Chunk(StepsPerDay).Select(day => Count(day).Format()),
            ReportSections.GetDailyAvailability(report.Nodes).Select(day => day.Format()));
        Assert.Contains(
            expected.Format(" available"),
            new ReportTextWriter(report, ReportRenderer.ParsePeriod(report, TimeZoneInfo.Utc), 1).Write(),
            StringComparison.Ordinal);
    }

    private static void VerifyStatusPage(
        StateTimeline timeline, bool isCheck, AvailabilityState[] steps, List<(long FromMs, long ToMs)> outages)
    {
        var component = new StatusComponent("Shop", new() { Check = isCheck ? "shop" : "", Node = isCheck ? "" : "shop", MinUp = 1 });
        var query = new ComponentsQuery { Components = { component.Selector } };
        var history = ComponentUptimeCalculator.Calculate(query, [timeline], [timeline], [], NowMs).Components[0];
        var page = new StatusPageSnapshot(
            new StatusPageSettings("Status", [new("Group", [component])]),
            new Dictionary<string, ComponentHistory> { ["Shop"] = history },
            IncidentsDocument.Empty,
            DateTimeOffset.FromUnixTimeMilliseconds(NowMs),
            TimeZoneInfo.Utc);
        var json = StatusPageMapper.ToDto(page).Groups.Single().Services.Single();

        Assert.Equal(Count(steps), new AvailabilityRatio(json.Availability!.Value, json.Unobserved));
        Assert.Equal(steps[^1] is AvailabilityUp or AvailabilitySuspect, json.State == "works");
        Assert.Equal(
            outages,
            json.Outages.Where(o => o.State == "down")
                .Select(o => (o.From!.Value.ToUnixTimeMilliseconds(), o.To?.ToUnixTimeMilliseconds() ?? NowMs)));
        Assert.Contains(
            $">{Count(steps[^(7 * StepsPerDay)..]).Format(" over 7 days")}<",
            Encoding.UTF8.GetString(BadgeRenderer.RenderAvailability(page, component, 7)),
            StringComparison.Ordinal);
    }

    /// <summary>Returns the expected effective state for each step.</summary>
    private static AvailabilityState[] AddRandomEvents(AvailabilityHistory history, Random random)
    {
        var steps = new AvailabilityState[Steps];
        for (var step = 0; step < Steps; step += random.Next(1, 30))
        {
            // The initial join is not measured.
            var state = States[random.Next(step == 0 ? States.Length - 1 : States.Length)];
            history.Add(new StateChanged { TimeMs = StartMs + (step * StepMs), From = history.State, To = state });
            steps.AsSpan(step).Fill(history.IsCheck && state == AvailabilityJoining ? AvailabilityLeft : state);
            if (random.Next(4) == 0)
            {
                var from = Math.Max(0, step - random.Next(60));
                var to = random.Next(3) == 0 ? Steps : random.Next(from, step + 1);
                var corrected = States[random.Next(1, 4)];
                var toMs = to == Steps ? long.MaxValue : StartMs + (to * StepMs);
                history.Add(new AvailabilityCorrection { FromMs = StartMs + (from * StepMs), ToMs = toMs, State = corrected });
                steps.AsSpan(from..to).Fill(corrected);
            }
        }

        return steps;
    }

    private static AvailabilityRatio Count(AvailabilityState[] steps)
    {
        long up = steps.Count(state => state is AvailabilityUp or AvailabilitySuspect);
        long down = steps.Count(state => state is AvailabilityDown or AvailabilityUnreachable or AvailabilityJoining);
        long unknown = steps.Count(state => state is AvailabilityUnknown);
        return new AvailabilityRatio(
            up + down == 0 ? double.NaN : Math.Floor(up * 1e6 / (up + down)) / 1e6,
            Math.Floor(unknown * 100.0 / Math.Max(1, up + down + unknown)) / 100);
    }
}
