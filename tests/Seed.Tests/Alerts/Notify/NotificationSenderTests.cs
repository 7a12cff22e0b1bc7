using ClusterMonitor.Seed.Alerts.Notify.Sending;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>The sender of notifications, with channels that answer as the test wants.</summary>
public sealed class NotificationSenderTests : TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly HandClock _clock = new(Pages.At);
    private readonly NotificationQueue _queue = new(RetryPolicy.Default);
    private readonly ConcurrentQueue<string> _log = new();
    private readonly TestProbe _alerts;
    private readonly IActorRef _sender;

    public NotificationSenderTests()
    {
        var (queue, log) = (_queue, _log);
        Sys.EventStream.Subscribe(Sys.ActorOf(Props.Create(() => new Collector(log))), typeof(LogEvent));
        _alerts = CreateTestProbe();
        var needs = new NotificationSenderDependencies(_alerts.Ref, new ChannelDependencies(_clock, _ => null), new Random(1))
        {
            TickEvery = TimeSpan.FromMilliseconds(20),
        };
        _sender = Sys.ActorOf(Props.Create(() => new NotificationSender(queue, needs)), "sender");
    }

    /// <summary>Attempts of which the sender knows that they failed.</summary>
    private int Failures => _log.Count(i => i.Contains("will be tried again", StringComparison.Ordinal));

    [Fact]
    public void A_page_that_is_said_twice_is_sent_once_and_its_end_is_told_again()
    {
        var phone = new FakeChannel();
        Use(("mail", phone));

        Send("k1");
        _alerts.ExpectMsg(new NotificationEnded("k1", "mail", true, ""));
        Send("k1");
        _alerts.ExpectMsg(new NotificationEnded("k1", "mail", true, ""));
        Assert.Equal(["k1"], phone.Tried);
    }

    [Fact]
    public void A_sender_that_fails_and_begins_anew_sends_what_waits_and_nothing_twice()
    {
        var mail = new FakeChannel();
        var sms = new FakeChannel { Trouble = "no network" };
        Use(("mail", mail), ("sms", sms), ("irc", new FakeChannel { FailsToLeave = true }));
        Send("done");
        Ended("done");
        Send("open", "sms");
        Await(() => Failures == 1);

        Use(("mail", mail), ("sms", sms)); // the channel that goes throws, and the actor with it
        sms.Trouble = null;
        _clock.Move(TimeSpan.FromSeconds(10));

        Assert.True(Ended("open").Delivered);
        Send("done");
        Ended("done");
        Assert.Equal(["done"], mail.Tried);
    }

    [Fact]
    public void A_server_that_comes_back_after_an_hour_gets_each_page_once_and_in_order()
    {
        var mail = new FakeChannel { Trouble = "Connection refused" };
        Use(("mail", mail));
        Send("k1");
        Send("k2");
        for (var minute = 0; minute < 60; minute++)
        {
            // While pauses are shorter than a minute, each minute sees an attempt, and its end.
            var seen = minute;
            Await(() => Failures > Math.Min(seen, 3));
            _clock.Move(TimeSpan.FromMinutes(1));
        }

        var broken = _alerts.FishForMessage<ReceiverFailed>(_ => true);
        Assert.Equal(("mail", "Connection refused"), (broken.Receiver, broken.Error));
        mail.Trouble = null;

        // Who was refused last is known to the sender before the clock moves, as its pause begins then. (Tried is counted first and read
        // last.)
        Await(() => Failures + mail.Delivered.Count == mail.Tried.Count);
        _clock.Move(TimeSpan.FromMinutes(12));
        _alerts.FishForMessage<ReceiverRecovered>(m => m.Receiver == "mail");
        Assert.True(Ended("k1").Delivered);
        Assert.True(Ended("k2").Delivered);
        Assert.Equal(["k1", "k2"], mail.Delivered);
        Assert.InRange(mail.Tried.Count, 5, 25); // backoff: not one attempt a minute
    }

    [Fact]
    public void A_clock_that_jumps_a_year_gives_nothing_up()
    {
        var mail = new FakeChannel { Trouble = "no" };
        Use(("mail", mail));
        Send("k1");
        Await(() => Failures == 1); // not merely tried: the pause begins when the sender knows

        _clock.Jump(TimeSpan.FromDays(366));
        mail.Trouble = null;
        _clock.Move(TimeSpan.FromSeconds(10));

        Assert.True(Ended("k1").Delivered);
    }

    [Fact]
    public void A_receiver_that_does_not_exist_or_goes_away_drops_its_pages_and_says_so()
    {
        Use(("mail", new FakeChannel { Trouble = "no" }));
        Send("k1", "ghost");
        Assert.Equal(new NotificationEnded("k1", "ghost", false, "there is no receiver ghost"), Ended("k1"));

        Send("k2");
        Use();
        Assert.False(Ended("k2").Delivered);
    }

    [Fact]
    public void A_rejected_page_is_dropped_and_the_receiver_called_broken()
    {
        Use(("mail", new FakeChannel { Answer = p => p.Key == "bad" ? Delivery.Rejected("550 no such user") : Delivery.Delivered() }));
        Send("bad");
        Assert.Equal("550 no such user", _alerts.FishForMessage<ReceiverFailed>(_ => true).Error);
        Assert.Equal(new NotificationEnded("bad", "mail", false, "550 no such user"), Ended("bad"));

        Send("good");
        _alerts.FishForMessage<ReceiverRecovered>(_ => true);
        Assert.True(Ended("good").Delivered);
    }

    [Fact]
    public void A_channel_that_throws_has_failed_and_the_others_go_on()
    {
        var broken = new FakeChannel { Answer = _ => throw new InvalidOperationException("a slip\nof ours") };
        Use(("mail", broken), ("sms", new FakeChannel()));
        Send("k1");
        Send("k2", "sms");

        Assert.True(Ended("k2").Delivered);
        Await(() => _log.Any(i => i.Contains("InvalidOperationException: a slip of ours", StringComparison.Ordinal)));
    }

    [Fact]
    public void New_settings_are_tried_at_once()
    {
        Use(("mail", new FakeChannel { Trouble = "535 wrong password" }));
        Send("k1");
        Await(() => Failures == 1);

        Use(("mail", new FakeChannel { Definition = "with another password" }));
        Assert.True(Ended("k1").Delivered);
    }

    [Fact]
    public void What_is_being_tried_when_another_seed_begins_to_speak_is_left_to_it_too()
    {
        var end = new TaskCompletionSource<Delivery>(TaskCreationOptions.RunContinuationsAsynchronously);
        var before = new FakeChannel { End = end.Task };
        Use(("mail", before));
        Send("k1");
        Await(() => before.Tried.Count == 1);

        _sender.Tell(new StopSending(), _alerts.Ref);
        end.SetResult(Delivery.Retry("no"));
        Await(() => _queue.IsEmpty);

        var after = new FakeChannel { Definition = "of another file" };
        Use(("mail", after));
        Send("k2");
        Assert.True(Ended("k2").Delivered);
        Assert.Equal(["k2"], after.Tried);
    }

    [Fact]
    public void Of_too_many_pages_for_one_receiver_the_oldest_are_given_up_and_that_is_said()
    {
        var queue = new NotificationQueue(RetryPolicy.Default);
        for (var i = 0; i <= ReceiverQueue.MostPages; i++)
        {
            queue.Add(Pages.Of($"k{i}"), TimeSpan.Zero);
        }

        Assert.Equal([new NotificationEnded("k0", "mail", false, "more than 10000 messages wait for mail")], queue.TakeNews());
    }

    private void Await(Func<bool> condition) => AwaitCondition(condition, Patience);

    private void Send(string key, string receiver = "mail") => _sender.Tell(new SendNotification(Pages.Of(key, receiver)), _alerts.Ref);

    private NotificationEnded Ended(string key) => _alerts.FishForMessage<NotificationEnded>(e => e.Key == key, Patience);

    private void Use(params (string Name, FakeChannel Channel)[] receivers) => _sender.Tell(new UseReceivers(new ReceiverSet(
        receivers.ToImmutableSortedDictionary(
            r => r.Name, r => new Receiver(r.Name, r.Channel.Definition, r.Channel, TimeSpan.FromSeconds(5))))));

    private sealed class Collector : ReceiveActor
    {
        public Collector(ConcurrentQueue<string> to) => Receive<LogEvent>(e => to.Enqueue($"{e.Message}"));
    }
}
