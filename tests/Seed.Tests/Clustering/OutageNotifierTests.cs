using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Startup;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Each call uses a new notifier to simulate a seed that is restarted by its service manager.</summary>
public sealed class OutageNotifierTests : DataFolderTestBase
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch.AddYears(56), uptime: TimeSpan.FromHours(1));

    [Fact]
    public async Task An_outage_is_reported_once_after_the_delay_and_resolved_once()
    {
        await using var webhook = CreateReceiver();
        await CreateNotifier().ReportAsync();
        Assert.Empty(webhook.Kinds);

        for (var i = 0; i < 3; i++)
        {
            _clock.Advance(TimeSpan.FromMinutes(1));
            await CreateNotifier().ReportAsync();
        }

        await CreateNotifier().ResolveAsync();
        await CreateNotifier().ResolveAsync();
        Assert.Equal(["firing", "resolved"], webhook.Kinds);
    }

    [Fact]
    public async Task Does_not_report_an_outage_shorter_than_the_delay()
    {
        await using var webhook = CreateReceiver();
        await CreateNotifier().ReportAsync();
        await CreateNotifier().ResolveAsync();
        _clock.Advance(TimeSpan.FromHours(1));
        await CreateNotifier().ReportAsync();
        Assert.Empty(webhook.Kinds);
    }

    [Fact]
    public async Task Notifies_immediately_on_exit_and_retries_a_failed_delivery_after_a_delay()
    {
        await using var webhook = CreateReceiver();
        webhook.Status = 503;
        await CreateNotifier().ReportAsync(isShuttingDown: true);
        _clock.Advance(TimeSpan.FromSeconds(25));
        await CreateNotifier().ReportAsync();
        Assert.Single(webhook.Kinds);

        _clock.Advance(TimeSpan.FromSeconds(10));
        await CreateNotifier().ReportAsync();
        Assert.Equal(["firing", "firing"], webhook.Kinds);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Does_not_report_an_outage_that_ended_before_the_receiver_was_reached(bool isShuttingDown)
    {
        await using var webhook = CreateReceiver();
        await CreateNotifier().ReportAsync();
        _clock.Advance(TimeSpan.FromMinutes(1));

        await CreateNotifier(isDatabaseReachable: true).ReportAsync(isShuttingDown);
        await CreateNotifier().ResolveAsync();

        Assert.Empty(webhook.Kinds);
        Assert.False(CreateNotifier().HasOutage);
    }

    [Fact]
    public async Task Reports_a_database_that_accepts_connections_if_it_still_fails_after_the_reconnect_time()
    {
        await using var webhook = CreateReceiver("rules.seed-database.for = 0s");
        await CreateNotifier(isDatabaseReachable: true).ReportAsync();
        _clock.Advance(TimeSpan.FromSeconds(9));
        await CreateNotifier(isDatabaseReachable: true).ReportAsync();
        Assert.Empty(webhook.Kinds);

        _clock.Advance(TimeSpan.FromSeconds(1));
        await CreateNotifier(isDatabaseReachable: true).ReportAsync();
        Assert.Equal(["firing"], webhook.Kinds);
    }

    [Fact]
    public async Task Disabling_the_rule_disables_the_notification()
    {
        await using var webhook = CreateReceiver("rules.seed-database.enabled = off");
        await CreateNotifier().ReportAsync(isShuttingDown: true);
        Assert.Empty(webhook.Kinds);
    }

    [Fact]
    public async Task Tracks_each_recipient_separately()
    {
        await using var twilio = CreateSmsReceiver(failingNumber: "+4930222");
        await CreateNotifier().ReportAsync(isShuttingDown: true);
        await CreateNotifier().ReportAsync(isShuttingDown: true);
        await CreateNotifier().ResolveAsync();

        Assert.Equal(["+4930111 CRITICAL", "+4930111 RESOLVED", "+4930222 CRITICAL", "+4930222 CRITICAL"], GetMessages(twilio));
        Assert.False(CreateNotifier().HasOutage);
    }

    [Fact]
    public async Task A_receiver_in_the_state_file_of_an_earlier_release_stands_for_all_recipients()
    {
        await using var twilio = CreateSmsReceiver(failingNumber: "");
        await File.WriteAllTextAsync(Path.Combine(Folder.SeedDirectory, OutageKind.Database.FileName), "1000 2000 firing sms\n");

        await CreateNotifier().ReportAsync();
        await CreateNotifier().ResolveAsync();

        Assert.Equal(["+4930111 RESOLVED", "+4930222 RESOLVED"], GetMessages(twilio));
    }

    private static IEnumerable<string> GetMessages(FakeHttpServer twilio) =>
        twilio.Requests.Select(request => $"{request.Form["To"]} {request.Form["Body"].Split(':')[0]}").Order(StringComparer.Ordinal);

    private FakeHttpServer CreateSmsReceiver(string failingNumber)
    {
        var twilio = new FakeHttpServer((request, _) => (request.Form["To"] == failingNumber ? "400 Bad Request" : "201 Created", "{}"));
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var tokenFile = Path.Combine(Folder.SeedDirectory, "token");
        File.WriteAllText(tokenFile, "s3cret");
        File.WriteAllText(Folder.RulesFile, $$"""
            receivers.sms {
              type = twilio, url = "{{twilio.Url}}", account = AC{{new string('a', 32)}}, from = monitor, to = ["+4930111", "+4930222"]
              token = {{JsonSerializer.Serialize($"file:{tokenFile}")}}
            }
            """);
        return twilio;
    }

    private WebhookRecorder CreateReceiver(string rules = "")
    {
        var webhook = new WebhookRecorder();
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        File.WriteAllText(Folder.RulesFile, webhook.ReceiverConfig + rules);
        return webhook;
    }

    private OutageNotifier CreateNotifier(bool isDatabaseReachable = false)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        var options = TestSeed.CreateOptions(settings, Folder, "a", _clock, new Random(1));
        var config = options.CreateAlertingConfig(StaticConfigSource.Empty);
        config.Poll();
        return new OutageNotifier(OutageKind.Database, options, config, NullLogger.Instance)
        {
            IsDatabaseReachable = () => isDatabaseReachable,
        };
    }
}
