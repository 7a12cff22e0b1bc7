using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Delivery;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Tests a leader whose alerts are loaded before the nodes and checks.</summary>
public sealed class LeaderStartTests : AlertsActorTestBase
{
    [Fact]
    public async Task First_response_has_the_current_name_of_a_node()
    {
        var kit = RestartWithUndeliveredAlert(republishTimeout: Timeout);

        var response = kit.Alerts.Ask<AlertsFrame>(new AlertsPull(), Timeout);
        kit.Alerts.Tell(new ChecksRepublished());
        kit.Alerts.Tell(new NodeStatusChanged("id-1", new NodeIdentity { Name = "shop" }, new NodeStatus { State = AvailabilityUp }));
        kit.Alerts.Tell(new NodesRepublished());

        Assert.Equal("shop", Assert.Single((await response).Alerts).Node);
    }

    [Fact]
    public async Task First_response_shows_that_a_node_is_in_maintenance()
    {
        var kit = RestartWithUndeliveredAlert(republishTimeout: Timeout);
        var status = new NodeStatus { State = AvailabilityUp, MaintenanceUntilMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() };

        var response = kit.Alerts.Ask<AlertsFrame>(new AlertsPull(), Timeout);
        kit.Alerts.Tell(new NodeStatusChanged("id-1", new NodeIdentity { Name = "web-1" }, status));
        kit.Alerts.Tell(new NodesRepublished());
        kit.Alerts.Tell(new ChecksRepublished());

        Assert.True(Assert.Single((await response).Alerts).Held);
    }

    [Fact]
    public void Notifications_wait_until_the_nodes_and_checks_are_known()
    {
        var kit = RestartWithUndeliveredAlert(republishTimeout: Timeout);

        kit.Alerts.Tell(new NodesRepublished());
        Assert.Empty(kit.NotificationProbe.ReceiveWhile(kit.TickInterval * 10, message => message).OfType<SendNotification>());

        kit.Alerts.Tell(new ChecksRepublished());
        Assert.Equal(NotificationKind.Firing, kit.ExpectNotification().Kind);
    }

    [Fact]
    public void Notifications_are_sent_if_the_nodes_cannot_be_loaded()
    {
        var kit = RestartWithUndeliveredAlert(republishTimeout: TimeSpan.FromMilliseconds(50));

        Assert.Equal(NotificationKind.Firing, kit.ExpectNotification().Kind);
    }

    [Fact]
    public async Task A_held_request_is_answered_if_another_seed_becomes_the_leader()
    {
        var kit = RestartWithUndeliveredAlert(republishTimeout: Timeout);

        var response = kit.Alerts.Ask<AlertsFrame>(new AlertsPull(), Timeout);
        kit.Alerts.Tell(new LeaderElected("b", new Address("akka.ssl.tcp", "clustermonitor", "elsewhere", 1)));

        Assert.Equal("a1", Assert.Single((await response).Alerts).Id);
    }

    private AlertsTestKit RestartWithUndeliveredAlert(TimeSpan republishTimeout)
    {
        using (var first = new AlertsTestKit(Folder))
        {
            first.FireDiskAlert();
        }

        var kit = Track(new AlertsTestKit(Folder) { RepublishesState = false, RepublishTimeout = republishTimeout });
        WaitUntil(() => kit.Ask<object>(new NotificationHealthQuery()) is NotificationHealthResponse);
        return kit;
    }
}
