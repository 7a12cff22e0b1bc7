namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>Services that are checked, beside the nodes that they may run on.</summary>
public sealed class ServiceAlertTests
{
    private const string Rules = AlertScenario.Receivers + """
        rules {
          away { state = [unreachable, down], for = 10s, severity = critical, inhibits { rules = "*" } }
          service-down { service = down, for = 5s, severity = critical }
        }
        routes = [ { receivers = ops } ]
        """;

    [Fact]
    public void A_service_that_is_down_is_told_once_and_its_end_too()
    {
        var s = new AlertScenario(Rules).Nodes("web-1").Service("shop", AvailabilityUp).Pass(3);
        s.Service("shop", AvailabilityDown).Pass(4);
        Assert.Empty(s.Pages);
        s.Pass(30);
        Assert.Equal("critical: shop is down: refused", Assert.Single(s.Pages).Title);
        s.Service("shop", AvailabilityUp).Pass(5);
        Assert.Equal("resolved: shop is up", s.Pages[1].Title);
    }

    [Fact]
    public void Maintenance_neither_resolves_an_outage_nor_opens_a_second_one()
    {
        var s = new AlertScenario(Rules).Service("shop", AvailabilityDown).Pass(10);
        s.Service("shop", AvailabilityExpectedOff).Pass(60).Service("shop", AvailabilityDown).Pass(60);
        Assert.Equal("a1", Assert.Single(s.Book.Open.Keys));
        Assert.Single(s.Pages);
    }

    [Fact]
    public void Twelve_services_of_a_dead_machine_are_its_consequences()
    {
        var s = new AlertScenario(Rules).Nodes("web-1", "web-2").Pass(3);
        string[] services = [.. Enumerable.Range(1, 12).Select(i => $"service-{i}")];
        s.State("web-1", AvailabilityUnreachable);
        Array.ForEach(services, n => s.Service(n, AvailabilityDown, machine: "web-1"));
        s.Pass(60);
        Assert.Equal(13, s.Book.Open.Count);
        Assert.Equal("critical: web-1 is unreachable: the test says so", Assert.Single(s.Pages).Title);

        // What is still down when its machine is back is told.
        s.State("web-1", AvailabilityUp);
        Array.ForEach(services[2..], n => s.Service(n, AvailabilityUp, machine: "web-1"));
        s.Pass(60);
        Assert.Contains(s.Pages, p => p.Title == "critical: service-down on 2 services: service-1, service-2");
    }

    [Fact]
    public void A_machines_maintenance_a_silence_and_the_end_of_a_check_hold_for_its_services()
    {
        var s = new AlertScenario(Rules).Nodes("web-1").Maintenance("web-1", TimeSpan.FromMinutes(5)).Pass(3);
        s.Service("shop", AvailabilityDown, machine: "web-1").Pass(30);
        Assert.Empty(s.Pages);

        s.Silence(TimeSpan.FromHours(1), node: "mail*");
        s.Service("mail-1", AvailabilityDown).Pass(30);
        Assert.Empty(s.Pages);
        Assert.Equal(2, s.Book.Open.Count);

        s.Services("shop").Pass(1);
        Assert.Equal("its check was removed", s.Alert("a2").Ended);
        Assert.Equal("a1", Assert.Single(s.Book.Open.Values).Id);
    }

    [Fact]
    public void Rules_on_nodes_are_not_about_services_and_the_other_way_round()
    {
        var s = new AlertScenario(Rules).Nodes("web-1").Service("shop", AvailabilityDown).State("web-1", AvailabilityDown).Pass(30);
        Assert.Equal([("away", "web-1"), ("service-down", "shop")], s.Book.Open.Values.Select(a => (a.Rule, a.Node)).Order());
    }
}
