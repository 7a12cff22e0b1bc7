namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class ServiceWarningTests
{
    private const string Rules = """
        rules.certificate { service-warning = certificate }
        rules.version { service-warning = version }
        rules.down { service = down, severity = critical }
        """;

    private static readonly CheckWarning Expiring = new() { Kind = CheckWarningKind.Certificate, Text = "the certificate ends in 9 days" };

    [Fact]
    public void A_warning_has_its_own_alert_which_neither_hides_an_outage_nor_is_resolved_by_it()
    {
        var s = AlertScenario.ToOps(Rules).Service("shop", AvailabilityUp, warning: Expiring).Pass(5);
        s.Service("shop", AvailabilityDown, warning: null).Pass(5);
        s.Service("shop", AvailabilityUp, warning: Expiring).Pass(5);
        s.Service("shop", AvailabilityUp, warning: new CheckWarning()).Pass(5);

        Assert.Equal(
            [
                "warning: shop: the certificate ends in 9 days",
                "critical: shop is down: refused",
                "resolved: shop is up",
                "resolved: shop: the warning has cleared",
            ],
            s.Pages.Select(p => p.Title));
    }

    [Fact]
    public void A_restart_of_the_seed_neither_resolves_nor_repeats_a_warning()
    {
        var s = AlertScenario.ToOps(Rules).Service("shop", AvailabilityUp, warning: Expiring).Pass(5);

        s.Restart(TimeSpan.FromMinutes(1)).Service("shop", AvailabilityUnknown).Pass(60);
        s.Service("shop", AvailabilityUp, warning: Expiring).Pass(60);

        Assert.Single(s.Pages);
        Assert.Equal(AlertState.Firing, s.Alert("a1").State);
    }
}
