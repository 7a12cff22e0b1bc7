using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Web.Live;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Runs the same cases against logic that exists in both C# and JavaScript.</summary>
public sealed class BrowserParityTests
{
    [Theory]
    [InlineData("disk-*", "WEB-?", "role", "web", true)]
    [InlineData("Disk-*", "", "role", "web", false)]
    [InlineData("", "db-*", "role", "web", false)]
    [InlineData("", "", "node", "Web-1", true)]
    [InlineData("", "", "rule", "disk-full", true)]
    [InlineData("", "", "device", "sda", true)]
    [InlineData("", "", "device", "server", false)]
    [InlineData("", "", "rack", "?*", false)]
    public void Mute_previews_agree(string rule, string node, string key, string pattern, bool expected)
    {
        var alert = new AlertInfo
        {
            Rule = "disk-full",
            Node = "web-1",
            Labels = { ["role"] = "web", ["device"] = "server" },
            Attributes = { ["device"] = "sda" },
        };
        var mute = new MuteInfo { Rule = rule, Node = node, Labels = { [key] = pattern } };

        Assert.Equal(expected, new Mute(mute, default).Matches(alert));
        Assert.Equal(expected, bool.Parse(EmbeddedModuleLoader.Evaluate($$"""
            import { matchesMute } from './js/alerts/model.js';
            export const result = String(matchesMute({{mute}}, {{alert}}));
            """)));
    }

    [Fact]
    public void Open_alerts_and_their_order_agree()
    {
        AlertInfo[] alerts =
        [
            new() { Id = "inhibited", State = AlertState.Firing, Severity = Severity.Critical, Cause = "new" },
            new() { Id = "acknowledged", State = AlertState.Firing, Severity = Severity.Critical, Acknowledged = new Attribution() },
            new() { Id = "pending", State = AlertState.Pending, Severity = Severity.Critical },
            new() { Id = "warning", State = AlertState.Firing, Severity = Severity.Warning },
            new() { Id = "unknown", State = AlertState.Unknown, Severity = Severity.Critical, SinceMs = 3000 },
            new() { Id = "old", State = AlertState.Firing, Severity = Severity.Critical, SinceMs = 1000 },
            new() { Id = "new", State = AlertState.Firing, Severity = Severity.Critical, SinceMs = 2000 },
        ];
        var objects = alerts.Select(alert => $$"""
            { id: '{{alert.Id}}', state: '{{alert.State.ToName()}}', severity: '{{alert.Severity.ToName()}}', cause: '{{alert.Cause}}',
              acknowledged: {{alert.Acknowledged?.ToString() ?? "null"}}, since: new Date({{alert.SinceMs}}).toISOString() }
            """);
        const string Expected = "new,old,unknown,warning,acknowledged,inhibited";

        var open = AlertListState.OrderByUrgency(alerts.Where(alert => AlertListState.IsOpen(alert.State)));
        Assert.Equal(Expected, string.Join(',', open.Select(alert => alert.Id)));
        Assert.Equal(Expected, EmbeddedModuleLoader.Evaluate($$"""
            import { compareAlerts, isOpen } from './js/alerts/model.js';
            export const result = [{{string.Join(',', objects)}}].filter(isOpen).sort(compareAlerts).map(alert => alert.id).join();
            """));
    }

    [Fact]
    public void The_node_list_shows_an_alert_without_data()
    {
        var alerts = new AlertListState();
        alerts.Apply(new AlertsFrame { Full = true, Alerts = { new AlertInfo { Id = "a1", NodeId = "n1", State = AlertState.Unknown } } });

        Assert.Equal("a1", NodeAlertSummary.GetByNodeId(alerts)["n1"].Id);
    }
}
