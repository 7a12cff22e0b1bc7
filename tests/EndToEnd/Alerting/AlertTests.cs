using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Alerting;

/// <summary>Tests the alert pipeline from a missing process to webhook delivery.</summary>
public sealed class AlertTests
{
    [Fact]
    public async Task Resends_a_notification_with_the_same_key_after_a_seed_crash_and_resolves_it_once()
    {
        // The first request stalls so that the seed is killed during delivery.
        await using var web = new FakeHttpServer((_, attempt) => attempt == 1 ? ("stall", "") : ("200 OK", ""));
        await using var fleet = new MonitoredFleet();
        var worker = $"9{fleet.Port}";
        Directory.CreateDirectory(fleet.Data);
        await File.WriteAllTextAsync(Path.Combine(fleet.Data, "rules.conf"), $$"""
            receivers.ops { type = webhook, url = "{{web.Url}}" }
            rules.worker { process = "sleep {{worker}}", for = 1s, clear-for = 1s }
            routes = [ { match { rule = worker }, receivers = ops } ]
            """);

        var seed = await fleet.StartSeedAsync();
        await Wait.ForAsync("the first notification is received", () => web.Requests.Count, count => count == 1);
        await seed.KillAsync();
        await fleet.StartSeedAsync();
        await Wait.ForAsync("the notification is resent", () => web.AcceptedRequests.Count, count => count == 1);

        await using var sleeper = RunningProgram.Start("sleep", fleet.Folder, worker);
        await Wait.ForAsync("the resolved notification is received", () => web.AcceptedRequests.Count, count => count == 2);
        Assert.Equal(
            ["firing", "firing", "resolved"],
            web.Requests.Select(r => JsonDocument.Parse(r.Body).RootElement.GetProperty("kind").GetString()));
        Assert.Equal(web.Requests[0].Headers["Idempotency-Key"], web.Requests[1].Headers["Idempotency-Key"]);
    }
}
