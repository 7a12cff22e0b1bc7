using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;

namespace ClusterMonitor.Client.Tests.Tables;

public sealed class AlertTableWriterTests
{
    private static readonly long NowMs = SampleFleet.Now.ToUnixTimeMilliseconds();

    [Theory]
    [InlineData(DeliveryState.Sending, -60, "ops: sending since 18:03:02")]
    [InlineData(DeliveryState.Retrying, -60, "ops: retrying since 18:03:02")]
    [InlineData(DeliveryState.NotDelivered, -60, "ops: not delivered, due at 18:03:02")]
    [InlineData(DeliveryState.Delivered, -60, "ops: delivered at 18:03:02")]
    [InlineData(DeliveryState.Accepted, -60, "ops: accepted at 18:03:02")]
    [InlineData(DeliveryState.Delivered, 60, "ops: delivered after the alert resolved, at 18:05:02")]
    public void The_summary_ends_with_the_outcome_of_each_delivery(DeliveryState state, int seconds, string expected)
    {
        var alert = CreateAlert("a1", new AlertDelivery { Receiver = "ops", State = state, TimeMs = NowMs + (seconds * 1000) });

        Assert.EndsWith($"shop is down [{expected}]\n", Write(alert), StringComparison.Ordinal);
    }

    [Fact]
    public void Failures_come_first_and_each_error_is_listed_once()
    {
        AlertDelivery[] deliveries =
        [
            new() { Receiver = "chat", State = DeliveryState.Delivered },
            new() { Receiver = "mail", Recipients = { "bob@example.org" }, State = DeliveryState.NotDelivered, Error = "550 unknown" },
        ];

        var lines = Write([.. Enumerable.Range(1, 7).Select(i => CreateAlert($"a{i}", deliveries))]).TrimEnd().Split('\n');

        Assert.EndsWith("shop is down [mail (bob@example.org): not delivered; chat: delivered]", lines[1], StringComparison.Ordinal);
        Assert.Equal(["a1, a2, a3, a4, a5 and 2 more to mail (bob@example.org): not delivered: 550 unknown"], lines[8..]);
    }

    [Fact]
    public void The_summary_includes_the_delay_and_the_recovery()
    {
        var alert = CreateAlert("a1", new AlertDelivery { Receiver = "ops", State = DeliveryState.Delivered });
        alert.DelayReasons.Add(["inhibited by a7", "muted by ann (s1)"]);
        alert.RecoveryDeliveries.Add(
            new AlertDelivery { Receiver = "ops", State = DeliveryState.NotDelivered, Error = "expired", IsRecovery = true });

        var lines = Write(alert).TrimEnd().Split('\n');

        Assert.EndsWith(
            "; delayed while inhibited by a7, then muted by ann (s1) [ops: resolution not delivered; ops: delivered]",
            lines[1],
            StringComparison.Ordinal);
        Assert.Equal(["a1 to ops: resolution not delivered: expired"], lines[2..]);
    }

    [Fact]
    public void A_partial_delivery_is_recognizable_without_its_recipients()
    {
        var alert = CreateAlert(
            "a1",
            new AlertDelivery { Receiver = "mail", State = DeliveryState.Delivered },
            new AlertDelivery { Receiver = "mail", State = DeliveryState.NotDelivered });

        Assert.Contains("mail (some recipients): not delivered; mail (some recipients): delivered", Write(alert), StringComparison.Ordinal);
        var json = JsonElement.Parse(Json.Serialize(new AlertDto(alert)));
        Assert.Equal("not-delivered", json.GetProperty("deliveries")[0].GetProperty("state").GetString());
        Assert.False(json.TryGetProperty("told_unknown", out _));
    }

    [Fact]
    public void An_alert_of_an_earlier_release_lists_its_receivers()
    {
        var alert = CreateAlert("a1");
        alert.Notified.Add("ops");

        Assert.EndsWith("shop is down; notified ops\n", Write(alert), StringComparison.Ordinal);
    }

    private static AlertInfo CreateAlert(string id, params AlertDelivery[] deliveries) =>
        new() { Id = id, State = AlertState.Resolved, Text = "shop is down", ResolvedMs = NowMs, Deliveries = { deliveries } };

    private static string Write(params AlertInfo[] alerts)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var time = new ManualTimeProvider(SampleFleet.Now);
        var context = new ProgramContext("Tui", output, output, time, new Random(1), new Dictionary<string, string>(), TerminalStatus.None);
        AlertTableWriter.WriteTable(new CommandOutput(context), alerts, currentFrame: null, new Clock(time));
        return output.ToString();
    }
}
