using ClusterMonitor.Seed.Alerting.Alerts.Delivery;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

public sealed class NotificationSenderTests : AkkaTestKit
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly ManualTimeProvider _clock = new(NotificationTestData.Timestamp);
    private readonly SenderState _state = new();
    private readonly TaskCompletionSource<DeliveryResult> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TestProbe _alerts;
    private readonly IActorRef _sender;
    private volatile bool _isLeader = true;

    public NotificationSenderTests()
    {
        var state = _state;
        _alerts = CreateTestProbe();
        var channels = new ChannelDependencies(_clock, _ => null);
        var dependencies = new NotificationSenderDependencies(_alerts.Ref, channels) { IsLeader = () => _isLeader };
        _sender = Sys.ActorOf(Props.Create(() => new NotificationSender(state, dependencies)), "sender");
    }

    [Fact]
    public void Repeated_request_for_a_delivered_notification_is_answered_without_an_attempt()
    {
        var channel = new FakeChannel { Handler = _ => DeliveryResult.Delivered() with { MessageId = "m1" } };
        SetReceivers(("mail", channel));

        Send("k1");
        var first = ExpectResult("k1");
        Send("k1");

        Assert.Equal((DeliveryOutcome.Delivered, "nowhere: m1"), (first!.Outcome, first.MessageId));
        Assert.Equal(first, ExpectResult("k1"));
        Assert.Equal(["k1"], channel.Attempted);
    }

    [Fact]
    public void Attempt_in_progress_is_reported_once_after_an_actor_restart()
    {
        var mail = new FakeChannel { PendingResult = _answer.Task };
        SetReceivers(("mail", mail), ("irc", new FakeChannel { ThrowOnClose = true }));
        Send("k1");

        SetReceivers(("mail", mail)); // Removing irc crashes the actor.
        Send("k1");
        Assert.Null(ExpectResult("k1"));
        _answer.SetResult(DeliveryResult.Delivered());

        Assert.Equal(DeliveryOutcome.Delivered, ExpectResult("k1")!.Outcome);
        Send("k2", "irc");
        Assert.Null(ExpectResult("k2"));
        Assert.Equal(["k1"], mail.Attempted);
        Assert.Equal(["k1"], _state.RecentDeliveries.Select(delivery => delivery.Key));
    }

    [Fact]
    public void Hanging_recipient_does_not_delay_another()
    {
        SetReceivers(("mail", new FakeChannel { PendingResult = _answer.Task }), ("sms", new FakeChannel()));

        Send("k1");
        Send("k2", "sms");

        Assert.Equal(DeliveryOutcome.Delivered, ExpectResult("k2")!.Outcome);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Hanging_attempt_is_interrupted_after_an_edit_or_a_passed_test(bool isEdited)
    {
        SetReceivers(("mail", new FakeChannel { PendingResult = _answer.Task }));
        Send("k1");
        if (isEdited)
        {
            SetReceivers(("mail", new FakeChannel { Definition = "another server" }));
        }
        else
        {
            _sender.Tell(new ReceiverTested { Receiver = "mail", Recipients = { "" } });
        }

        Send("k2");
        Assert.Null(ExpectResult("k2"));
        _clock.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(DeliveryResult.Retry("interrupted") with { MayHaveArrived = true }, ExpectResult("k1"));
    }

    [Fact]
    public void Exception_of_a_channel_is_a_failed_attempt()
    {
        SetReceivers(("mail", new FakeChannel { Handler = _ => throw new InvalidOperationException("unexpected\nerror") }));

        Send("k1");

        var result = ExpectResult("k1")!;
        Assert.Equal((DeliveryOutcome.Retry, "InvalidOperationException: unexpected error"), (result.Outcome, result.Reason));
    }

    [Fact]
    public void Nothing_is_sent_while_another_seed_may_be_the_leader()
    {
        var channel = new FakeChannel();
        SetReceivers(("mail", channel));
        _isLeader = false;

        Send("k1");

        Assert.Null(ExpectResult("k1"));
        Assert.Empty(channel.Attempted);
    }

    private void Send(string key, string receiver = "mail") =>
        _sender.Tell(new SendNotification(NotificationTestData.Create(key, receiver), [key]), _alerts.Ref);

    private DeliveryResult? ExpectResult(string key)
    {
        var completed = _alerts.ExpectMsg<AttemptCompleted>(WaitTimeout);
        Assert.Equal(key, Assert.Single(completed.Keys));
        return completed.Result;
    }

    private void SetReceivers(params (string Name, FakeChannel Channel)[] receivers) => _sender.Tell(new UpdateReceivers(new ReceiverSet(
        receivers.ToImmutableSortedDictionary(
            r => r.Name, r => new Receiver(r.Name, r.Channel.Definition, r.Channel, TimeSpan.FromSeconds(5))))));
}
