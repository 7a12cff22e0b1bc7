using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

public sealed class AlertEventMapperTests
{
    private static readonly RecipientId Ann = new("team", "ann");

    /// <summary>Each event with the message that release 0.6.0 writes for it.</summary>
    private static readonly (DeliveryEvent Event, IMessage Message)[] Cases =
    [
        (new GroupExtended(new AlertsGrouped { Id = "i1" }), new AlertsGrouped { Id = "i1" }),
        (new NotificationAdded(new NotificationPlanned { Key = "k" }), new NotificationPlanned { Key = "k" }),
        (
            new NotificationAccepted("k", 5, "m", IsQueued: true),
            new NotificationCompleted { Key = "k", DeliveredMs = 5, MessageId = "m", IsQueued = true }
        ),
        (new NotificationWithdrawn("k", "paused"), new NotificationCompleted { Key = "k", Reason = "paused", IsStillOwed = true }),
        (
            new NotificationAbandoned("k", "canceled") { Causes = new Dictionary<string, string> { ["a1"] = "muted" } },
            new NotificationCompleted { Key = "k", Reason = "canceled", Causes = { ["a1"] = "muted" } }
        ),
        (new NotificationRejected("k", "400"), new NotificationCompleted { Key = "k", Reason = "400", IsUnacceptable = true }),
        (new NotificationClosed("k", "m"), new NotificationCompleted { Key = "k", MessageId = "m" }),
        (new AlertsDeferred("team", ["a1"]), new NotificationDeferred { Receiver = "team", Alerts = { "a1" } }),
        (new QuietHoursEnded("team"), new NotificationDeferred { Receiver = "team" }),
        (new RecipientFailed(new() { Error = "refused" }), new AlertChanged { RecipientFailure = new() { Error = "refused" } }),
        (new RecipientFailureCleared(Ann), new AlertChanged { RecipientFailure = new() { Receiver = "team", Recipient = "ann" } }),
        (
            new RecipientRemoved("i1", Ann, ["bob"]),
            new AlertChanged { RecipientsChanged = new() { GroupId = "i1", Receiver = "team", Removed = "ann", Successors = { "bob" } } }
        ),
        (new ReportsPlanned("team", 5), new ReportsSent { Receiver = "team", UntilMs = 5 }),
    ];

    [Fact]
    public void The_cases_cover_every_event() => Assert.Equal(
        typeof(DeliveryEvent).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(DeliveryEvent)) && !type.IsAbstract).ToHashSet(),
        Cases.Select(item => item.Event.GetType()).ToHashSet());

    [Fact]
    public void Each_event_is_stored_in_the_format_of_earlier_releases_and_keeps_its_meaning() => Assert.All(Cases, item =>
    {
        var recovered = Assert.IsAssignableFrom<DeliveryEvent>(AlertEventMapper.ToEvent(item.Message));

        Assert.Equal(item.Message, AlertEventMapper.ToMessage(item.Event));
        Assert.IsType(item.Event.GetType(), recovered);
        Assert.Equal(item.Message, AlertEventMapper.ToMessage(recovered));
    });
}
