using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Configuration;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class IncidentPlacementTests : ConfigTestBase
{
    private const string DefaultPage = "Website.check = shop, Mail.check = mail";
    private const string CustomerPage = "Website.check = portal, VPN.check = vpn, Mail.check = mail";

    private readonly SharedSettingsSource _settings;
    private readonly IncidentStore _incidents;

    public IncidentPlacementTests()
    {
        var defaults = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        _settings = new SharedSettingsSource(LocalSettings.Load(defaults, Folder, "a", TimeProvider.System), Store);
        _incidents = new IncidentStore(Store, numberOffset: 0);
        PutPage("default", DefaultPage);
        PutPage("bigcorp", CustomerPage);
    }

    private protected override IEnumerable<IConfigKind> OtherKinds =>
        [new StatusPagesKind(_settings), new IncidentsKind(_settings, TimeProvider.System)];

    [Theory]
    [InlineData("", "", "bigcorp; default")]
    [InlineData("", "VPN", "bigcorp VPN")]
    [InlineData("", "Mail", "bigcorp Mail; default Mail")]
    [InlineData("bigcorp", "", "bigcorp")]
    [InlineData("bigcorp", "Website", "bigcorp Website")]
    [InlineData("default bigcorp", "VPN", "bigcorp VPN; default")]
    public void An_incident_appears_on_the_selected_pages(string pages, string components, string expected)
    {
        Open(pages, components);

        Assert.Equal(expected, Describe());
    }

    [Theory]
    [InlineData("", "Website", "the status pages bigcorp, default have different components named \"Website\"")]
    [InlineData("default", "VPN", "unknown status page component \"VPN\"; available: Website, Mail")]
    [InlineData("other", "", "unknown status page \"other\"")]
    public void An_ambiguous_or_unknown_name_is_rejected(string pages, string components, string expected) =>
        Assert.StartsWith(expected, Assert.Throws<UserError>(() => Open(pages, components)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("Tunnel.check = vpn", "bigcorp Tunnel")]
    [InlineData("VPN.check = tunnel", "bigcorp VPN")]
    [InlineData("VPN.check = portal, Website.check = vpn", "bigcorp Website")]
    [InlineData("Website.check = portal", "bigcorp VPN")]
    public void A_new_or_stored_incident_follows_its_component_and_stays_on_its_page(string components, string expected)
    {
        Open(pages: "", "VPN");
        StoreAsEarlierRelease(2, "VPN");

        PutPage("bigcorp", components);
        PutPage("default", $"{DefaultPage}, VPN.check = vpn");

        Assert.Equal([expected, expected], [Describe(1), Describe(2)]);
    }

    [Fact]
    public void An_incident_follows_a_rename_after_a_new_check_but_not_a_component_that_shares_its_check()
    {
        Open(pages: "", "VPN");

        PutPage("bigcorp", "VPN.check = tunnel, Office.check = tunnel");
        PutPage("bigcorp", "Tunnel.check = tunnel, Office.check = tunnel");
        Assert.Equal("bigcorp Tunnel", Describe());

        PutPage("bigcorp", "Office.check = tunnel");
        Assert.Equal("bigcorp Tunnel", Describe());
    }

    [Fact]
    public void An_incident_follows_a_rename_that_bypasses_the_settings_API_as_in_a_file()
    {
        Open("default", "Website");

        Store.Update("test", _ => [new ConfigChange(SharedKinds.StatusPages, "default", "groups.All.Shop.check = shop")]);

        Assert.Equal("default Shop", Describe());
    }

    [Theory]
    [InlineData("", "bigcorp; default")]
    [InlineData("VPN", "bigcorp VPN")]
    [InlineData("Website", "bigcorp Website; default Website")]
    [InlineData("Removed", "default Removed")]
    [InlineData("VPN, Removed", "bigcorp VPN; default Removed")]
    public void An_incident_of_an_earlier_release_stays_where_it_was_shown(string components, string expected)
    {
        StoreAsEarlierRelease(1, components);
        Assert.Equal(expected, Describe());

        PutPage("bigcorp", $"{CustomerPage}, Removed.check = other");
        PutPage("default", $"{DefaultPage}, VPN.check = other");
        Assert.Equal(expected, Describe());

        Put("incidents", "1", Service.Get("incidents", "1").Body.Replace("Outage", "Corrected", StringComparison.Ordinal));
        Assert.Equal(expected, Describe());
    }

    [Fact]
    public void An_incident_of_a_deleted_page_is_published_nowhere()
    {
        Open(pages: "", "VPN");
        StoreAsEarlierRelease(2, "VPN");

        Delete(SharedKinds.StatusPages, "bigcorp");
        PutPage("bigcorp", CustomerPage);
        Put("incidents", "1", "title = Corrected, services = [], pages = []");

        Assert.Equal(["", ""], [Describe(1), Describe(2)]);
    }

    [Theory]
    [InlineData("services = [Website]", "bigcorp Website")]
    [InlineData("services = [Website, VPN]", "bigcorp Website VPN")]
    [InlineData("services = [Website], pages = [default]", "default Website")]
    [InlineData("components = [{ page = default, name = Website }, { page = bigcorp, name = VPN }]", "bigcorp VPN; default Website")]
    [InlineData("services = [Mail]", "bigcorp Mail")]
    [InlineData("services = []", "bigcorp")]
    [InlineData("services = [], components = [{ page = bigcorp, name = Website }]", "bigcorp")]
    [InlineData("", "bigcorp")]
    [InlineData("services = [], pages = []", "")]
    public void An_edit_changes_only_the_placement_that_it_names(string keys, string expected)
    {
        Open("bigcorp", "Website");

        Put("incidents", "1", $"title = Outage\n{keys}");

        Assert.Equal(expected, Describe());
    }

    [Fact]
    public void An_incident_on_all_pages_does_not_spread_to_a_new_page()
    {
        Open(pages: "", components: "");
        StoreAsEarlierRelease(2, components: "");
        Put("incidents", "3", "title = Outage");

        PutPage("newcorp", CustomerPage);

        Assert.All([1, 2, 3], id => Assert.Equal("bigcorp; default", Describe(id)));
    }

    [Theory]
    [InlineData("VPN.check = other", ComponentState.Unknown)]
    [InlineData("VPN.check = vpn", ComponentState.Degraded)]
    public void An_incident_of_a_removed_component_affects_only_the_same_component_when_the_name_returns(
        string component, ComponentState expected)
    {
        Open(pages: "", "VPN");

        PutPage("bigcorp", "Website.check = portal");
        PutPage("bigcorp", component);

        var pages = StatusPageSettings.ParseAll(_settings.Current).Pages;
        var page = pages.Single(candidate => candidate.Name == "bigcorp");
        var incidents = _incidents.Current.ForPage(page, pages);
        var now = DateTimeOffset.UnixEpoch.AddYears(1);
        var snapshot = new StatusPageSnapshot(page, new Dictionary<string, ComponentHistory>(), incidents, now, TimeZoneInfo.Utc);
        Assert.Equal(("bigcorp VPN", expected), (Describe(), snapshot.GetState(page.Components.Single())));
    }

    [Fact]
    public void An_entry_with_a_malformed_alert_ID_is_rejected()
    {
        var error = PutInvalid(SharedKinds.Incidents, "1", "title = Outage, alert = banana");
        Assert.Contains(LinkedAlert.ExpectedFormat, error.Message, StringComparison.Ordinal);
    }

    private void PutPage(string name, string components) => Put(SharedKinds.StatusPages, name, $"groups.All {{ {components} }}");

    private void Open(string pages, string components)
    {
        var request = new OpenIncident
        {
            Title = "Outage",
            Text = "We are investigating.",
            Pages = { pages.Split(' ', StringSplitOptions.RemoveEmptyEntries) },
            Components = { components.Split(' ', StringSplitOptions.RemoveEmptyEntries) },
        };
        new IncidentRequestHandler(_settings, _incidents, new ClockMonitor(TimeProvider.System)).Handle(request, Operator);
    }

    /// <summary>Stores the keys that release 0.6.0 wrote.</summary>
    private void StoreAsEarlierRelease(int id, string components)
    {
        var body = $$"""
            title = "Outage"
            services = [{{components}}]
            from = "2027-01-08T17:20:00+00:00"
            updates = [{ time = "2027-01-08T17:20:00+00:00", text = "We are investigating.", who = "ann" }]
            """;
        Store.Update("ann", _ => [new ConfigChange(IncidentSerializer.Kind, IncidentSerializer.GetName(id), body)]);
    }

    /// <summary>Lists each page that shows an incident, with the components that it names.</summary>
    private string Describe(int id = 1)
    {
        var pages = StatusPageSettings.ParseAll(_settings.Current).Pages;
        return string.Join(
            "; ",
            from page in pages
            from incident in _incidents.Current.ForPage(page, pages).Incidents
            where incident.Id == id
            select string.Join(' ', incident.Components.Prepend(page.Name)));
    }
}
