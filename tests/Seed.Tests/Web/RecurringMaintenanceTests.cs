using System.Xml.Linq;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Configuration;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class RecurringMaintenanceTests : ConfigTestBase
{
    private const string Kind = RulesDocument.MaintenanceKey;
    private const string Schedule = """days = "2090-01-15", from = "02:00", to = "04:00", public = "New kernels" """;

    private static readonly XNamespace Atom = "http://www.w3.org/2005/Atom";

    private readonly SharedSettingsSource _settings;
    private readonly IncidentStore _incidents;
    private ImmutableArray<AnnouncedWindow> _windows = [];

    public RecurringMaintenanceTests()
    {
        var defaults = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        _settings = new SharedSettingsSource(LocalSettings.Load(defaults, Folder, "a", TimeProvider.System), Store);
        _incidents = new IncidentStore(Store, numberOffset: 0);
        _incidents.EnsureFeedId();
        AddPage("shop");
    }

    private protected override TimeProvider SeedTime { get; } = new ManualTimeProvider(new(2090, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private protected override IEnumerable<IConfigKind> OtherKinds => [new StatusPagesKind(_settings)];

    [Fact]
    public void A_new_or_stored_announcement_does_not_spread_to_a_new_page()
    {
        Put(Kind, "new", Schedule);
        Store.Update("ann", _ => [new ConfigChange(Kind, "stored", Schedule)]);

        AddPage("bigcorp");
        Put(Kind, "new", Schedule);

        Assert.Equal((2, 0), (ReadFeed("shop").Count, ReadFeed("bigcorp").Count));
    }

    [Fact]
    public void A_stored_announcement_stays_on_all_pages_that_show_it()
    {
        AddPage("bigcorp");
        Store.Update("ann", _ => [new ConfigChange(Kind, "stored", Schedule)]);

        Put(Kind, "stored", $"{Schedule}, reason = edited");
        AddPage("newcorp");

        Assert.Equal((1, 1, 0), (ReadFeed("shop").Count, ReadFeed("bigcorp").Count, ReadFeed("newcorp").Count));
    }

    [Fact]
    public void A_new_announcement_must_select_among_several_pages()
    {
        AddPage("bigcorp");

        Assert.Contains("there are several", PutInvalid(Kind, "kernels", Schedule).Message, StringComparison.Ordinal);
        Assert.Contains("unknown status page", PutInvalid(Kind, "kernels", $"{Schedule}, pages = [big]").Message, StringComparison.Ordinal);
        Put(Kind, "kernels", $"{Schedule}, pages = [bigcorp]");

        Assert.Equal((0, 1), (ReadFeed("shop").Count, ReadFeed("bigcorp").Count));
    }

    [Fact]
    public void A_page_does_not_inherit_the_announcements_of_a_deleted_page_with_its_name()
    {
        Put(Kind, "planned", Schedule);
        Put(Kind, "canceled", Schedule);
        Delete(Kind, "canceled");

        Delete(SharedKinds.StatusPages, "shop");
        AddPage("shop");

        Assert.Empty(ReadFeed("shop"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData($"{Schedule}, enabled = off")]
    [InlineData("""days = "2090-01-16", from = "02:00", to = "04:00", public = "New kernels" """)]
    public void The_feed_reports_a_canceled_window_until_it_is_planned_again(string? changed)
    {
        Put(Kind, "kernels", Schedule);
        var announced = Assert.Single(ReadFeed("shop"));
        Assert.Contains(_incidents.Current.Feed!.Id, announced.Id, StringComparison.Ordinal);
        Assert.StartsWith("2090-01-01", announced.Updated, StringComparison.Ordinal);
        Assert.Equal(announced, Assert.Single(ReadFeed("shop", daysLater: 1)));

        if (changed is null)
        {
            Delete(Kind, "kernels");
        }
        else
        {
            Put(Kind, "kernels", changed);
        }

        var canceled = Assert.Single(ReadFeed("shop"), entry => entry.Id == announced.Id);
        Assert.Contains("Maintenance canceled.", canceled.Content, StringComparison.Ordinal);
        Assert.Contains("Scheduled from 2090-01-15 02:00 UTC to 2090-01-15 04:00 UTC.", canceled.Content, StringComparison.Ordinal);

        Put(Kind, "kernels", Schedule);
        Assert.Equal(announced.Content, Assert.Single(ReadFeed("shop"), entry => entry.Id == announced.Id).Content);
        Assert.DoesNotContain(_incidents.CanceledWindows, item => item.Window.FromMs == _windows[^1].Window.FromMs);
    }

    [Fact]
    public void Removing_the_text_of_an_announcement_does_not_cancel_the_window()
    {
        Put(Kind, "kernels", Schedule);

        Put(Kind, "kernels", """days = "2090-01-15", from = "02:00", to = "04:00" """);

        Assert.Empty(ReadFeed("shop"));
    }

    [Fact]
    public void Pages_require_an_announcement()
    {
        AddPage("default");
        var error = PutInvalid(Kind, "kernels", """from = "02:00", to = "04:00", pages = [default]""");
        Assert.Contains("has no effect without \"public\"", error.Message, StringComparison.Ordinal);
    }

    private void AddPage(string name) => Put(SharedKinds.StatusPages, name, "groups.All.Website.check = shop");

    private List<(string Id, string Updated, string Content)> ReadFeed(string pageName, int daysLater = 0)
    {
        var now = SeedTime.GetUtcNow().AddDays(daysLater);
        var plans = Store.Current.GetAll(Kind).Values
            .Select(entry => RuleSetReader.ReadMaintenance(entry.Name, entry.ParseBody()).ToProto(now.ToUnixTimeMilliseconds(), []));
        _windows = AnnouncedWindow.List(plans, _incidents.CanceledWindows, _windows, now.ToUnixTimeMilliseconds());
        var page = StatusPageSettings.ParseAll(_settings.Current).Pages.Single(candidate => candidate.Name == pageName);
        var incidents = _incidents.Current.WithRecurringMaintenance(_windows.Where(window => window.IsOn(pageName)));
        var snapshot = new StatusPageSnapshot(page, new Dictionary<string, ComponentHistory>(), incidents, now, TimeZoneInfo.Utc);
        using var stream = new MemoryStream(StatusPageFeedWriter.Write(snapshot));
        return
        [
            .. XDocument.Load(stream).Descendants(Atom + "entry").Select(entry =>
                (entry.Element(Atom + "id")!.Value, entry.Element(Atom + "updated")!.Value, entry.Element(Atom + "content")!.Value)),
        ];
    }
}
