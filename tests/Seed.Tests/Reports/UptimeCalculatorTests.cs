using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Tests.Reports;

public sealed class UptimeCalculatorTests
{
    private const long Minute = 60_000;
    private static readonly AvailabilityState[] States =
    [
        AvailabilityJoining, AvailabilityUp, AvailabilitySuspect, AvailabilityUnreachable, AvailabilityDown, AvailabilityLeft,
        AvailabilityExpectedOff, AvailabilityUnknown,
    ];

    [Fact]
    public void Sums_and_days_are_those_of_a_look_at_each_minute_and_of_the_ledger()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var dice = new Random(seed);
            var ledger = new AvailabilityHistory();
            for (long at = dice.Next(0, 3_000); at < 10_000; at += dice.Next(1, 900))
            {
                ledger.Add(new StateChanged { TimeMs = at * Minute, From = ledger.State, To = States[dice.Next(States.Length)] });
            }

            var (from, to) = (dice.Next(0, 4_000), dice.Next(5_000, 12_000));
            var days = Enumerable.Range(0, 1 + ((to - from) / 1440)).Select(d => (from + (d * 1440)) * Minute).Append(to * Minute).ToList();
            var time = new UptimeCalculator(new StateTimeline("id", "n", [.. ledger.KnownSpans(0, from * Minute, to * Minute)]), days);

            var first = ledger.Transitions.FirstOrDefault(t => t.To != AvailabilityJoining)?.TimeMs ?? long.MaxValue;
            var (up, down, upOfDay, downOfDay) = (0, 0, new int[days.Count], new int[days.Count]);
            for (var minute = Math.Max(from, 0); minute < to; minute++)
            {
                var state = minute * Minute < first ? AvailabilityLeft : ledger.At(minute * Minute)!.To;
                var isUp = state is AvailabilityUp or AvailabilitySuspect;
                var isDown = state is AvailabilityJoining or AvailabilityUnreachable or AvailabilityDown;
                up += isUp ? 1 : 0;
                down += isDown ? 1 : 0;
                upOfDay[(minute - from) / 1440] += isUp ? 1 : 0;
                downOfDay[(minute - from) / 1440] += isDown ? 1 : 0;
            }

            Assert.Equal((seed, up, down), (seed, time.Thing.UpMs / Minute, time.Thing.DownMs / Minute));
            var account = ledger.AccountOf((to - from) * Minute, to * Minute);
            Assert.Equal(
                (account.Available, account.Missing, account.Excused),
                (time.Thing.UpMs, time.Thing.DownMs, time.Thing.OffMs + time.Thing.MaintenanceMs + time.Thing.UnwatchedMs));
            Assert.Equal(
                ledger.Outages((to - from) * Minute, to * Minute).Select(o => (o.FromMs, o.ToMs)),
                time.Outages.Select(o => (o.FromMs, o.ToMs)));
            for (var day = 0; day < days.Count - 1; day++)
            {
                var counted = upOfDay[day] + downOfDay[day];
                Assert.Equal(counted == 0 ? float.NaN : (float)upOfDay[day] / counted, time.Thing.Days[day], 5);
            }
        }
    }

    [Theory]
    [InlineData(AvailabilityUnknown, 2, 1, 32)]
    [InlineData(AvailabilityUnknown, 61, 2, 20)]
    [InlineData(AvailabilityUp, 2, 2, 20)]
    public void A_restart_of_the_seed_does_not_split_an_outage(AvailabilityState between, int minutes, int outages, int longest)
    {
        var back = (10 + minutes) * Minute;
        StateInterval[] spans =
        [
            new(AvailabilityDown, 0, 10 * Minute, ""), new(between, 10 * Minute, back, ""),
            new(AvailabilityDown, back, back + (20 * Minute), ""),
        ];
        var thing = new UptimeCalculator(new StateTimeline("id", "n", spans), [0, 120 * Minute]).Thing;
        Assert.Equal((outages, longest * Minute, 30 * Minute), (thing.Outages, thing.LongestMs, thing.DownMs));
    }

    [Fact]
    public void A_time_of_which_the_ledger_was_cut_is_not_watched()
    {
        var ledger = new AvailabilityHistory();
        ledger.Add(new StateChanged { TimeMs = 100 * Minute, From = AvailabilityUp, To = AvailabilityDown });
        var time = new UptimeCalculator(new StateTimeline("id", "n", [.. ledger.KnownSpans(30 * Minute, 0, 120 * Minute)]), [0, 120 * Minute]);
        Assert.Equal((70, 20), (time.Thing.UnwatchedMs / Minute, time.Thing.DownMs / Minute));
    }
}
