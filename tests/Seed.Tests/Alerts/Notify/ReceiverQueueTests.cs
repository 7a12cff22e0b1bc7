using ClusterMonitor.Seed.Alerts.Notify.Sending;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>When a receiver is tried, in what order, and when it counts as broken.</summary>
public sealed class ReceiverQueueTests
{
    private static readonly RetryPolicy Plan = RetryPolicy.Default;
    private static readonly Delivery Refused = Delivery.Retry("refused");

    private readonly ReceiverQueue _lane = new(Plan);

    [Theory]
    [InlineData(1, 0.5, 5)]
    [InlineData(2, 0.5, 10)]
    [InlineData(4, 0.5, 40)]
    [InlineData(4, 0, 32)]
    [InlineData(4, 1, 48)]
    [InlineData(9, 0.5, 600)]
    [InlineData(2_000_000_000, 0.5, 600)]
    public void Pauses_grow_with_jitter_to_a_longest(int failures, double die, double seconds) =>
        Assert.Equal(seconds, Plan.Pause(failures, die).TotalSeconds, 3);

    [Fact]
    public void A_receiver_is_broken_at_the_third_failure_said_once_and_mended_once()
    {
        _lane.Add(Pages.Of("k1"), TimeSpan.Zero);
        var news = new List<object?>();
        var now = TimeSpan.Zero;
        for (var i = 0; i < 6; i++)
        {
            now += TimeSpan.FromHours(1);
            Assert.NotNull(_lane.Next(now));
            news.Add(_lane.Ended(i < 5 ? Refused : Delivery.Delivered(), now, Pages.At + now, 0.5).News);
        }

        Assert.Equal(
            [null, null, new ReceiverFailed("mail", "refused", Pages.At.AddHours(1)), null, null, new ReceiverRecovered("mail")], news);
    }

    [Fact]
    public void Nothing_is_tried_before_its_pause_is_over_and_a_server_may_ask_for_a_longer_one()
    {
        _lane.Add(Pages.Of("k1"), TimeSpan.Zero);
        _lane.Next(TimeSpan.Zero);
        Assert.Null(_lane.Next(TimeSpan.Zero)); // one at a time
        _lane.Ended(Delivery.Retry("busy", TimeSpan.FromSeconds(60)), TimeSpan.Zero, Pages.At, 0.5);

        Assert.Null(_lane.Next(TimeSpan.FromSeconds(59)));
        _lane.Add(Pages.Of("k2", alerts: Pages.Alert("a2")), TimeSpan.FromSeconds(59));
        Assert.Null(_lane.Next(TimeSpan.FromSeconds(59)));
        Assert.NotNull(_lane.Next(TimeSpan.FromSeconds(60)));
    }

    [Fact]
    public void Settings_that_change_during_an_attempt_are_tried_when_it_has_failed()
    {
        _lane.Add(Pages.Of("k1"), TimeSpan.Zero);
        _lane.Next(TimeSpan.Zero);
        _lane.TryAtOnce();
        _lane.Ended(Refused, TimeSpan.Zero, Pages.At, 0.5);
        Assert.NotNull(_lane.Next(TimeSpan.Zero));
        _lane.Ended(Refused, TimeSpan.Zero, Pages.At, 0.5);
        Assert.Null(_lane.Next(TimeSpan.Zero));
    }

    [Fact]
    public void A_page_that_never_passes_does_not_block_others_but_what_is_said_of_its_alert_waits_for_it()
    {
        _lane.Add(Pages.Of("bad", alerts: Pages.Alert("a1")), TimeSpan.Zero);
        _lane.Add(Pages.Of("resolved", kind: NotificationKind.Resolved, alerts: Pages.Alert("a1")), TimeSpan.Zero);
        _lane.Add(Pages.Of("other", alerts: Pages.Alert("a2")), TimeSpan.Zero);

        Assert.Equal("bad", _lane.Next(TimeSpan.Zero)!.Key);
        _lane.Ended(Refused, TimeSpan.Zero, Pages.At, 0.5);
        Assert.Equal("other", _lane.Next(TimeSpan.FromMinutes(1))!.Key);
        _lane.Ended(Delivery.Delivered(), TimeSpan.FromMinutes(1), Pages.At, 0.5);
        Assert.Equal("bad", _lane.Next(TimeSpan.FromMinutes(1))!.Key);
        _lane.Ended(Delivery.Rejected("no"), TimeSpan.FromMinutes(1), Pages.At, 0.5);
        Assert.Equal("resolved", _lane.Next(TimeSpan.FromMinutes(1))!.Key);
    }

    [Fact]
    public void A_page_is_given_up_after_its_time_and_a_changed_receiver_is_tried_at_once()
    {
        _lane.Add(Pages.Of("k1"), TimeSpan.Zero);
        _lane.Next(TimeSpan.Zero);
        _lane.Ended(Refused, TimeSpan.Zero, Pages.At, 0.5);
        _lane.TryAtOnce();
        Assert.NotNull(_lane.Next(TimeSpan.Zero));
        Assert.Null(_lane.Ended(Refused, Plan.GiveUpAfter - TimeSpan.FromSeconds(1), Pages.At, 0.5).Settled);
        _lane.TryAtOnce();
        _lane.Next(Plan.GiveUpAfter);

        var verdict = _lane.Ended(Refused, Plan.GiveUpAfter, Pages.At, 0.5);

        Assert.Equal("k1", verdict.Settled!.Key);
        Assert.False(verdict.Delivered);
        Assert.Equal("given up: refused", verdict.Why);
        Assert.True(_lane.IsEmpty);
    }

    [Fact]
    public void Whatever_happens_each_page_is_settled_once_and_those_of_one_alert_in_order() => Check.One(
        FsCheck.Config.QuickThrowOnFailure.WithMaxTest(300),
        Prop.ForAll(
            ArbMap.Default.ArbFor<int[]>(),
            ArbMap.Default.ArbFor<byte[]>(),
            (int[] alerts, byte[] outcomes) =>
            {
                var lane = new ReceiverQueue(Plan);
                for (var i = 0; i < alerts.Length; i++)
                {
                    lane.Add(Pages.Of($"k{i:d4}", alerts: Pages.Alert($"a{alerts[i] % 3}")), TimeSpan.Zero);
                }

                var settled = new List<Notification>();
                var now = TimeSpan.Zero;
                for (var i = 0; !lane.IsEmpty; i++)
                {
                    now += TimeSpan.FromMinutes(15);
                    Assert.NotNull(lane.Next(now));
                    var die = i < outcomes.Length ? outcomes[i] % 3 : 0;
                    var delivery = die switch { 0 => Delivery.Delivered(), 1 => Refused, _ => Delivery.Rejected("no") };
                    if (lane.Ended(delivery, now, Pages.At, 0.5).Settled is { } notification)
                    {
                        settled.Add(notification);
                    }
                }

                Assert.Equal(alerts.Length, settled.Select(p => p.Key).Distinct().Count());
                foreach (var ofOne in settled.GroupBy(p => p.Alerts[0].Id))
                {
                    Assert.Equal(ofOne.Select(p => p.Key).Order(StringComparer.Ordinal), ofOne.Select(p => p.Key));
                }
            }));
}
