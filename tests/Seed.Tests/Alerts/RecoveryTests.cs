using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Notify.Words;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Tests.Alerts.Notify;

namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>A message about an end says how things are, not what was wrong.</summary>
public sealed class RecoveryTests
{
    private const string Rules = AlertScenario.Receivers + """
        rules {
          away { state = [unreachable, down], text = "{node} is gone!" }
          disk { metric = system.filesystem.utilization, above = 90%, text = "{node}: {mountpoint} is full" }
        }
        routes = [ { receivers = ops } ]
        """;

    [Fact]
    public void A_node_is_up_and_a_disk_back_at_its_value()
    {
        var s = new AlertScenario(Rules).Nodes("web-1", "web-2").Pass(3).State("web-1", AvailabilityDown).Full("web-2", 0.95).Pass(5);
        s.State("web-1", AvailabilityUp).Full("web-2", 0.4).Pass(40);

        Assert.Equal(
            ["resolved: web-1 is up", "resolved: web-2: system.filesystem.utilization mountpoint=/ is back at 40%"], Ends(s).Order());
        Assert.All(s.Book.Over, a => Assert.Equal("cleared", a.Ended));
    }

    [Fact]
    public void What_ends_as_its_subject_is_gone_names_that()
    {
        var s = new AlertScenario(Rules).Nodes("web-1").Pass(3).Full("web-1", 0.95, column: 1).Pass(5);
        Assert.Equal(("mountpoint=/var", "system.filesystem.utilization"), (s.Alert("a1").Instance, s.Alert("a1").Metric));

        s.Unmount("web-1").Pass(100).Sweep();
        Assert.Equal(["resolved: web-1: mountpoint=/var is no longer there"], Ends(s));
    }

    [Fact]
    public void A_rule_may_have_words_of_its_own_for_the_end()
    {
        var rules = Rules.Replace(" is gone!\"", " is gone!\", clear-text = \"{node} is back\"", StringComparison.Ordinal);
        var s = new AlertScenario(rules).Nodes("web-1").State("web-1", AvailabilityDown).Pass(5).State("web-1", AvailabilityUp).Pass(5);

        Assert.Equal(["resolved: web-1 is back"], Ends(s));
        Assert.Equal("RESOLVED: web-1 is back", NotificationText.Subject(NotificationBuilder.Write(s.Pages[^1], s.Book)));
    }

    [Fact]
    public void Every_shipped_rule_about_a_metric_has_words_for_its_end()
    {
        var file = new RulesFile("/does/not/exist", _ => null, Pages.World());

        Assert.All(
            file.Default.Rules.Where(r => r.Condition is ColumnCondition),
            r => Assert.Contains("clear-text", r.Definition, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("https://monitor.example/", "https://monitor.example/alerts?id=a1")]
    public void A_message_leads_to_its_alert_when_the_address_of_the_pages_is_known(string pages, string link)
    {
        var s = new AlertScenario(Rules).Nodes("web-1").State("web-1", AvailabilityDown).Pass(5);

        var notification = NotificationBuilder.Write(Assert.Single(s.Pages), s.Book, pages);

        Assert.Equal(link, notification.Link);
        var mail = Mail.Read(MailMessage.Of(notification, "m@x.y", ["o@x.y"]));
        Assert.Equal(link.Length > 0, mail.Plain.Contains("\nTo see it: https://monitor.example/alerts?id=a1\n", StringComparison.Ordinal));
        Assert.Equal(link.Length > 0, mail.Html.Contains($"<a href=\"{link}\">", StringComparison.Ordinal));
    }

    private static IEnumerable<string> Ends(AlertScenario s) =>
        s.Pages.Where(p => p.Kind == (int)NotificationKind.Resolved).Select(p => p.Title);
}
