using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.Public;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary><c>Seed web …</c> on a data folder.</summary>
public sealed class WebCommandTests : FolderTest
{
    public WebCommandTests() => Folder.Create(Folder.Seed);

    [Fact]
    public async Task A_token_is_printed_alone_and_its_end_beside_it()
    {
        var (code, output, error) = await RunAsync("token", "prometheus", "--for", "2d");
        Assert.Equal(ExitCodes.Done, code);
        var guest = Assert.Single(new WebUserStore(Folder, TimeProvider.System).Read().Guests);
        Assert.Equal(guest.Session, WebUsers.Hash(output.TrimEnd('\n')));
        Assert.Contains($"{guest.Until.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_incident_needs_the_data_folder_alone_once_a_seed_has_noted_what_its_page_shows()
    {
        string[] open = ["incident", "open", "Orders are slow", "--text", "We look into it.", "--service", "Orders"];
        var (refused, _, error) = await RunAsync(open);
        Assert.NotEqual(ExitCodes.Done, refused);
        Assert.Contains("--config", error, StringComparison.Ordinal);

        StatusIncidents.In(Folder).Update(book => (book.On(new StatusPageInfo(["Orders"], "Etc/UTC")), true));
        Assert.Equal((ExitCodes.Done, "1\n", ""), await RunAsync(open));
        Assert.Contains("has no service \"Mail\"", (await RunAsync([.. open[..^1], "Mail"])).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Asia/Tokyo", 21)]
    [InlineData("America/Los_Angeles", 14)]
    public async Task A_maintenance_starts_by_the_clock_of_the_page_and_not_by_that_of_the_shell(string zone, int hour)
    {
        StatusIncidents.In(Folder).Update(book => (book.On(new StatusPageInfo([], zone)), true));
        var (code, _, _) = await RunAsync("incident", "open", "Disks", "--text", "New ones.", "--from", "2030-12-20T06:00", "--for", "1h");
        Assert.Equal(ExitCodes.Done, code);
        Assert.Equal(hour, Assert.Single(StatusIncidents.In(Folder).Read().Incidents).From.UtcDateTime.Hour);
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] line) =>
        Quiet.SeedAsync(["web", .. line, "--data", Folder.Path]);
}
