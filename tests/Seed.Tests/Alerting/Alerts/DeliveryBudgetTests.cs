using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class DeliveryBudgetTests
{
    private const int MaxFrameBytes = 4 << 20;
    private static readonly ClockReading Now = new(1_797_900_000_000, 1_000);

    [Theory]
    [InlineData(10, true)]
    [InlineData(100, false)]
    public void A_full_frame_with_failing_receivers_fits_and_keeps_every_state(int receiverCount, bool listsAll)
    {
        List<AlertInfo> alerts =
        [
            .. CreateAlerts(2_000, AlertState.Firing, receiverCount),
            .. CreateAlerts(1_000, AlertState.Pending, receiverCount: 0),
            .. CreateAlerts(500, AlertState.Resolved, receiverCount),
        ];
        var frame = new AlertsFrame();

        frame.Alerts.Add(AlertRows.Truncate(alerts, frame));

        Assert.InRange(frame.CalculateSize(), 1, MaxFrameBytes * 7 / 8);
        Assert.Equal(listsAll, frame.Omitted.Count == 0);
        Assert.Equal(3_500, frame.Alerts.Count + frame.Omitted.Sum(group => group.Count));
        Assert.All(frame.Alerts.Where(alert => alert.State != AlertState.Pending), alert => AssertHasStates(alert, receiverCount));
        Assert.Equal(listsAll, frame.Alerts[0].Deliveries[0].Error.Length > 0);

        // The original alerts are shared with other callers.
        Assert.NotEmpty(alerts[^1].Deliveries[0].Error);
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(100, false)]
    public void The_history_fits_and_keeps_the_newest_alerts(int receiverCount, bool listsAll)
    {
        var state = new AlertsState();
        state.Load(new AlertsSnapshot { Alerts = { CreateAlerts(1_000, AlertState.Resolved, receiverCount) } }, Now);
        var suppressions = new AlertSuppressions(state, RuleSet.Empty, [], _ => null, new Dictionary<string, long>(), Now);

        var history = (AlertsResponse)AlertHistoryQuery.Execute(new AlertsQuery { ToMs = Now.WallMs }, suppressions);

        Assert.InRange(history.CalculateSize(), 1, MaxFrameBytes * 7 / 8);
        Assert.Equal((listsAll, 1_000, "a999"), (history.Omitted == 0, history.Alerts.Count + history.Omitted, history.Alerts[^1].Id));
        Assert.All(history.Alerts, alert => AssertHasStates(alert, receiverCount));
        Assert.Equal(listsAll, history.Alerts[^1].Deliveries[0].Error.Length > 0);
    }

    private static void AssertHasStates(AlertInfo alert, int receiverCount) =>
        Assert.Equal(receiverCount, alert.Deliveries.Count(delivery => delivery is { State: DeliveryState.NotDelivered, TimeMs: > 0 }));

    private static IEnumerable<AlertInfo> CreateAlerts(int count, AlertState state, int receiverCount)
    {
        var error = new string('ж', 300);
        for (var i = 0; i < count; i++)
        {
            var name = $"web-{i:00000}.berlin.example.com";
            var alert = NotificationTestData.CreateAlert($"a{i}", name, $"{name}: /var/lib/postgresql is filling up: 97% used, full in 3h");
            alert.NodeId = Guid.NewGuid().ToString();
            alert.Instance = "mountpoint=/var/lib/postgresql";
            alert.FiredText = alert.Text;
            alert.State = state;
            alert.FiredMs = i + 1;
            alert.ResolvedMs = state == AlertState.Resolved ? Now.WallMs : 0;
            alert.Deliveries.Add(Enumerable.Range(0, receiverCount).Select(receiver => new AlertDelivery
            {
                Receiver = $"operations-team-{receiver:00}",
                Recipients = { "ann@example.org", "bob@example.org" },
                State = DeliveryState.NotDelivered,
                TimeMs = Now.WallMs,
                Error = error,
            }));
            yield return alert;
        }
    }
}
