using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class EventScriptTests
{
    [Theory]
    [InlineData("db: free", "cleared", 60_000, "lasted 1m 03s, ended 1m earlier: free")]
    [InlineData("db: free", "cleared", 0, "free")]
    [InlineData("db: node removed", "node removed", 0, "node removed (disk-full)")]
    public void The_events_of_an_alert_are_the_same_in_the_browser_and_the_terminal(
        string text, string reason, long clearDelayMs, string expected)
    {
        var alert = new AlertInfo
        {
            Id = "a1",
            Node = "db",
            Rule = "disk-full",
            State = AlertState.Resolved,
            Text = text,
            FiredText = "db: full",
            Ended = reason,
            SinceMs = 10_000,
            FiredMs = 12_000,
            ResolvedMs = 133_000,
            ClearDelayMs = clearDelayMs,
        };
        var log = new EventLog();
        var lines = log.AppendAlerts(log.CreateAlertsQuery(0, 200_000), new AlertsResponse { Alerts = { alert } });
        var json = JsonSerializer.Serialize(new AlertDto(alert), Client.Dtos.Json.GetTypeInfo<AlertDto>());

        var browserTexts = EmbeddedModuleLoader.Evaluate($"""
            import * as log from './js/events/log.js';
            export const result = log.getAlertEvents({json}).map(event => event.reason).join('|');
            """);

        Assert.Equal($"full|{expected}", browserTexts);
        Assert.Equal(browserTexts, string.Join('|', lines.Select(line => line.Reason)));
    }
}
