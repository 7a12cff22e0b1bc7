using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Tests.Reports;

public sealed class UptimeCalculatorTests
{
    private const long MinuteMs = 60_000;
    private static readonly AvailabilityState[] States =
    [
        AvailabilityJoining, AvailabilityUp, AvailabilitySuspect, AvailabilityUnreachable, AvailabilityDown, AvailabilityLeft,
        AvailabilityExpectedOff, AvailabilityUnknown,
    ];

    [Fact]
    public void Totals_match_a_per_minute_calculation_and_the_availability_history()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var history = new AvailabilityHistory();
            for (long atMinute = random.Next(0, 3_000); atMinute < 10_000; atMinute += random.Next(1, 900))
            {
                history.Add(
                    new StateChanged { TimeMs = atMinute * MinuteMs, From = history.State, To = States[random.Next(States.Length)] });
            }

            var (from, to) = (random.Next(0, 4_000), random.Next(5_000, 12_000));
            var days = Enumerable.Range(0, 1 + ((to - from) / 1440)).Select(d => (from + (d * 1440)) * MinuteMs).Append(to * MinuteMs)
                .ToList();
            var calculator = new UptimeCalculator(
                new StateTimeline("id", "n", [.. history.GetReportIntervals(0, from * MinuteMs, to * MinuteMs)]), days);

            var first = history.Transitions.FirstOrDefault(t => t.To != AvailabilityJoining)?.TimeMs ?? long.MaxValue;
            var (up, down, upByDay, downByDay) = (0, 0, new int[days.Count], new int[days.Count]);
            for (var minute = Math.Max(from, 0); minute < to; minute++)
            {
                var state = minute * MinuteMs < first ? AvailabilityLeft : history.GetTransitionAt(minute * MinuteMs)!.To;
                var isUp = state is AvailabilityUp or AvailabilitySuspect;
                var isDown = state is AvailabilityJoining or AvailabilityUnreachable or AvailabilityDown;
                up += isUp ? 1 : 0;
                down += isDown ? 1 : 0;
                upByDay[(minute - from) / 1440] += isUp ? 1 : 0;
                downByDay[(minute - from) / 1440] += isDown ? 1 : 0;
            }

            Assert.Equal((seed, up, down), (seed, calculator.Summary.UpMs / MinuteMs, calculator.Summary.DownMs / MinuteMs));
            var totals = history.GetTotals((to - from) * MinuteMs, to * MinuteMs);
            Assert.Equal(
                (totals.AvailableMs, totals.UnavailableMs, totals.ExcludedMs),
                (calculator.Summary.UpMs, calculator.Summary.DownMs,
                    calculator.Summary.OffMs + calculator.Summary.MaintenanceMs + calculator.Summary.UnwatchedMs));
            Assert.Equal(
                history.GetOutages((to - from) * MinuteMs, to * MinuteMs).Select(o => (o.FromMs, o.ToMs)),
                calculator.Outages.Select(o => (o.FromMs, o.ToMs)));
            for (var day = 0; day < days.Count - 1; day++)
            {
                var counted = upByDay[day] + downByDay[day];
                Assert.Equal(counted == 0 ? float.NaN : (float)upByDay[day] / counted, calculator.Summary.Days[day], 5);
            }
        }
    }

    [Theory]
    [InlineData(AvailabilityUnknown, 2, 1, 32)]
    [InlineData(AvailabilityUnknown, 61, 2, 20)]
    [InlineData(AvailabilityUp, 2, 2, 20)]
    public void Short_seed_downtime_does_not_split_an_outage(AvailabilityState gapState, int minutes, int outages, int longest)
    {
        var resumeMs = (10 + minutes) * MinuteMs;
        StateInterval[] spans =
        [
            new(AvailabilityDown, 0, 10 * MinuteMs, ""), new(gapState, 10 * MinuteMs, resumeMs, ""),
            new(AvailabilityDown, resumeMs, resumeMs + (20 * MinuteMs), ""),
        ];
        var result = new UptimeCalculator(new StateTimeline("id", "n", spans), [0, 120 * MinuteMs]).Summary;
        Assert.Equal((outages, longest * MinuteMs, 30 * MinuteMs), (result.Outages, result.LongestMs, result.DownMs));
    }

    [Fact]
    public void Counts_time_before_the_retained_history_as_unmonitored()
    {
        var history = new AvailabilityHistory();
        history.Add(new StateChanged { TimeMs = 100 * MinuteMs, From = AvailabilityUp, To = AvailabilityDown });
        var calculator = new UptimeCalculator(
            new StateTimeline("id", "n", [.. history.GetReportIntervals(30 * MinuteMs, 0, 120 * MinuteMs)]), [0, 120 * MinuteMs]);
        Assert.Equal((70, 20), (calculator.Summary.UnwatchedMs / MinuteMs, calculator.Summary.DownMs / MinuteMs));
    }
}
