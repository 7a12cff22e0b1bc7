using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Tests.Views.Alerts;

public sealed class AlertDeliveryTests : ViewTestBase
{
    private static readonly long NowMs = SampleFleet.Now.ToUnixTimeMilliseconds();

    [Theory]
    [InlineData(40, 24)]
    [InlineData(80, 24)]
    [InlineData(100, 24)]
    [InlineData(160, 45)]
    public void A_failure_is_visible_in_the_list_and_the_details_among_many_successes(int width, int height)
    {
        var alert = CreateAlert("a1");
        alert.Deliveries.Add(Enumerable.Range(0, 20).Select(i => CreateDelivery($"chat-{i}", DeliveryState.Delivered)));
        alert.Deliveries.Add(CreateDelivery("pager", DeliveryState.Retrying, "HTTP 500"));
        Show(alert);

        var lines = Draw(width, height);

        Assert.Matches("web-1 .*retrying", string.Join('\n', lines));
        Assert.Contains(lines, line => line.Contains("pager: retrying since 18:04:02", StringComparison.Ordinal));
        Assert.DoesNotContain(lines, line => line.Contains("notified", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public void A_long_error_leaves_a_row_for_every_other_delivery_and_is_complete_in_the_full_text()
    {
        var alert = CreateAlert("a1");
        alert.Deliveries.Add(CreateDelivery("chat", DeliveryState.Accepted));
        alert.Deliveries.Add(CreateDelivery("mail", DeliveryState.NotDelivered, "550 unknown user"));
        var longError = $"HTTP 500{string.Concat(Enumerable.Repeat(" page", 58))} end";
        alert.Deliveries.Add(CreateDelivery("pager", DeliveryState.Retrying, longError));
        Show(alert);

        Assert.Matches(
            "(?s)pager: retrying since 18:04:02: HTTP 500.*mail: not delivered, due at 18:04:02: 550 unknown user.*chat: accepted at 18:04",
            string.Join('\n', Draw(80, 24)));
        Type("i");
        Assert.Matches(@"page\s+end", string.Join('\n', Draw(80, 24)));
    }

    [Fact]
    public void The_history_marks_an_alert_that_was_not_delivered()
    {
        var alert = CreateAlert("a1");
        alert.State = AlertState.Resolved;
        alert.ResolvedMs = NowMs - 1;
        alert.Deliveries.Add(CreateDelivery("chat", DeliveryState.Delivered));
        alert.Deliveries.Add(CreateDelivery("mail", DeliveryState.NotDelivered));
        Show(alert);
        Press(Key.CursorLeft);

        Assert.Matches(@"(?s)\[not delivered: mail\] shop is down.*chat: delivered after the alert resolved, at 18:04:02", ScreenText);
    }

    [Fact]
    public void The_history_shows_the_delay_and_the_recovery()
    {
        var alert = CreateAlert("a1");
        alert.State = AlertState.Resolved;
        alert.ResolvedMs = NowMs - 1;
        alert.DelayReasons.Add("muted by ann (s1)");
        alert.Deliveries.Add(CreateDelivery("chat", DeliveryState.Delivered));
        alert.RecoveryDeliveries.Add(new AlertDelivery(CreateDelivery("chat", DeliveryState.Retrying)) { IsRecovery = true });
        Show(alert);
        Press(Key.CursorLeft);

        Assert.Matches(
            @"(?s)\[resolution retrying: chat\].*delayed while muted by ann \(s1\)"
                + ".*chat: resolution retrying since 18:04:02.*chat: delivered",
            ScreenText);
    }

    [Theory]
    [InlineData("a", "a1")]
    [InlineData(":ack-group\n", "a1 a2")]
    [InlineData(":ack i1:a1-a2 on it\n", "i1:a1-a2")]
    public void An_acknowledgment_names_the_listed_alerts_or_the_typed_range(string keys, string expectedIds)
    {
        Show(CreateAlert("a1"), new(CreateAlert("a2")) { SinceMs = 1 }, new(CreateAlert("a3")) { SinceMs = 1, GroupId = "i2" });
        Draw(80, 24);

        Type(keys);

        List<string> ids = [];
        while (_state.PendingCommands.TryDequeue(out var command))
        {
            ids.Add(Assert.IsType<AckAlert>(command.Request).Id);
            command.OnResponse(new CommandSucceeded());
        }

        Assert.Equal(expectedIds.Split(' '), ids);
    }

    private static AlertInfo CreateAlert(string id) =>
        new() { Id = id, Node = "web-1", State = AlertState.Firing, Text = "shop is down", SinceMs = NowMs, GroupId = "i1" };

    private static AlertDelivery CreateDelivery(string receiver, DeliveryState state, string error = "") =>
        new() { Receiver = receiver, State = state, TimeMs = NowMs, Error = error };

    private void Show(params AlertInfo[] alerts)
    {
        _state.Alerts.Apply(new AlertsFrame { Full = true, Alerts = { alerts } });
        _state.ShowView<AlertsView>();
    }
}
