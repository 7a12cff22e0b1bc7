using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Tests.Configuration;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

public sealed class ReceiverTimeZoneTests : ConfigTestBase
{
    [Fact]
    public async Task Text_uses_the_zone_of_the_receiver()
    {
        var payload = await SendAsync("type = ntfy, topic = ops, zone = Europe/Berlin");

        Assert.Equal("CRITICAL: disk is full (as of 2026-11-21 21:15:00 Europe/Berlin)", payload.GetProperty("title").GetString());
        var message = payload.GetProperty("message").GetString();
        Assert.Contains("firing since 2026-11-21 21:10:00 Europe/Berlin", message, StringComparison.Ordinal);
        Assert.DoesNotContain("UTC", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task JSON_times_stay_in_UTC()
    {
        var payload = await SendAsync("type = webhook, zone = Europe/Berlin");

        Assert.Equal("2026-11-21T20:15:00.000Z", payload.GetProperty("time").GetString());
        Assert.Equal("2026-11-21T20:10:00.000Z", payload.GetProperty("alerts")[0].GetProperty("since").GetString());
    }

    [Fact]
    public async Task An_unknown_zone_cannot_be_saved_but_an_existing_receiver_keeps_working_in_UTC()
    {
        const string Config = "type = ntfy, topic = ops, zone = Mars/Olympus";

        var error = Assert.ThrowsAny<UserError>(() => Put("receivers", "phone", Config));

        Assert.Contains("expected a time zone", error.Message, StringComparison.Ordinal);
        Assert.EndsWith("20:15:00 UTC)", (await SendAsync(Config)).GetProperty("title").GetString(), StringComparison.Ordinal);
    }

    private static async Task<JsonElement> SendAsync(string config)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK");
        var parts = new AlertTextParts { Summary = "disk is full", MeasuredMs = NotificationTestData.Timestamp.ToUnixTimeMilliseconds() };
        var alert = new AlertInfo(NotificationTestData.CreateAlert(text: AlertTextComposer.Compose(parts))) { TextParts = parts };
        await NotificationTestData.TrySendAsync(
            $"{config}, url = \"{server.Url}\"", notification: NotificationTestData.Create(title: alert.Text, alerts: alert));
        return Assert.Single(server.Requests).Json;
    }
}
