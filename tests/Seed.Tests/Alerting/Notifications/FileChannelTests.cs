using System.Xml.Linq;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>Tests the Atom feed and command channels, which deliver notifications on the local host.</summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
[LinuxOnly]
public sealed class FileChannelTests : IDisposable
{
    private static readonly XNamespace Atom = "http://www.w3.org/2005/Atom";

    private readonly string _folder = Directory.CreateTempSubdirectory("channels-").FullName;

    private string FeedPath => Path.Combine(_folder, "alerts.xml");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Feed_lists_the_newest_entries_first_without_duplicates_up_to_the_limit()
    {
        var receiver = NotificationTestData.ParseReceiver($"type = atom, file = \"{FeedPath}\", entries = 3");
        foreach (var key in new[] { "k1", "k2", "k3", "k4", "k4", "k3" })
        {
            Assert.Equal(DeliveryResult.Delivered(), await receiver.TrySendAsync(
                NotificationTestData.Create(key, title: key), NotificationTestData.CreateDependencies()));
        }

        var feed = XDocument.Load(FeedPath).Root!;
        Assert.Equal(Atom + "feed", feed.Name);
        Assert.Equal(["k3", "k4", "k2"], feed.Elements(Atom + "entry").Select(e => e.Element(Atom + "id")!.Value.Split(":page:")[1]));
        Assert.All(["id", "title", "updated", "author"], name => Assert.Single(feed.Elements(Atom + name)));
        Assert.Equal([Path.GetFileName(FeedPath)], Directory.GetFiles(_folder).Select(Path.GetFileName));
        Assert.True(File.GetUnixFileMode(FeedPath).HasFlag(UnixFileMode.OtherRead));
    }

    [Fact]
    public async Task New_feeds_have_distinct_IDs_and_an_existing_feed_keeps_its_ID()
    {
        const string ExistingFeed = "<feed xmlns=\"http://www.w3.org/2005/Atom\"><id>urn:clustermonitor:feed:it</id></feed>";
        Assert.Empty((await SendAndReadIdsAsync()).Intersect(await SendAndReadIdsAsync()));
        Assert.Equal(["urn:clustermonitor:feed:it", "urn:clustermonitor:page:k1"], await SendAndReadIdsAsync(ExistingFeed));

        async Task<List<string>> SendAndReadIdsAsync(string? existingFeed = null)
        {
            File.Delete(FeedPath);
            if (existingFeed is not null)
            {
                await File.WriteAllTextAsync(FeedPath, existingFeed);
            }

            await NotificationTestData.TrySendAsync($"type = atom, file = \"{FeedPath}\"", notification: NotificationTestData.Create("k1"));
            return [.. XDocument.Load(FeedPath).Descendants(Atom + "id").Select(id => id.Value)];
        }
    }

    [Fact]
    public async Task Feed_escapes_markup_in_names()
    {
        await NotificationTestData.TrySendAsync(
            $"type = atom, file = \"{FeedPath}\"", notification: NotificationTestData.CreateWithInjectionPayload());

        var entry = Assert.Single(XDocument.Load(FeedPath).Root!.Elements(Atom + "entry"));
        Assert.Contains("<script>", entry.Element(Atom + "title")!.Value, StringComparison.Ordinal);
        Assert.Equal("text", entry.Element(Atom + "content")!.Attribute("type")!.Value);
    }

    [Theory]
    [InlineData("my diary")]
    [InlineData("<html/>")]
    [InlineData(
        "<!DOCTYPE x [<!ENTITY a SYSTEM \"file:///etc/passwd\">]><feed "
            + "xmlns=\"http://www.w3.org/2005/Atom\"><id>urn:clustermonitor:feed:it&a;</id></feed>")]
    public async Task Does_not_overwrite_a_file_that_is_not_a_ClusterMonitor_feed(string content)
    {
        File.WriteAllText(FeedPath, content);

        var delivery = await NotificationTestData.TrySendAsync($"type = atom, file = \"{FeedPath}\"");

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Contains("not a ClusterMonitor feed", delivery.Reason, StringComparison.Ordinal);
        Assert.Equal(content, File.ReadAllText(FeedPath));
    }

    [Theory]
    [InlineData("type = atom, file")]
    [InlineData("type = command, command")]
    public async Task Retries_when_the_feed_is_not_writable_or_the_command_is_missing(string setting)
    {
        var delivery = await NotificationTestData.TrySendAsync($"{setting} = \"{_folder}/none/it\"");

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Contains("none", delivery.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_receives_the_notification_on_stdin_and_an_isolated_environment()
    {
        var dependencies = NotificationTestData.CreateDependencies(
            ("PATH", "/usr/bin:/bin"), ("SECRET_OF_THE_SEED", "x"), ("TOKEN", "t0ken"));
        var script = WriteScript("cat > $OUT/stdin; env > $OUT/env; printf '%s' \"$1\" > $OUT/argument");
        var extraConfig = $"environment {{ OUT = \"{_folder}\", TOKEN = \"env:TOKEN\" }}";

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = command, command = [\"/bin/sh\", \"{script}\", \"; rm -rf $HOME\"], {extraConfig}",
            dependencies,
            NotificationTestData.CreateWithInjectionPayload());

        Assert.Equal(DeliveryResult.Delivered(), delivery);
        var notification = JsonDocument.Parse(File.ReadAllText(Path.Combine(_folder, "stdin"))).RootElement;
        Assert.Equal(NotificationTestData.InjectionPayload, notification.GetProperty("title").GetString());
        var variables = File.ReadAllLines(Path.Combine(_folder, "env"));
        Assert.Contains("TOKEN=t0ken", variables);
        Assert.Contains("PAGE_KIND=firing", variables);
        Assert.DoesNotContain(variables, l => l.Contains("SECRET_OF_THE_SEED", StringComparison.Ordinal));
        Assert.Equal("; rm -rf $HOME", File.ReadAllText(Path.Combine(_folder, "argument")));
    }

    [Theory]
    [InlineData("exit 0", DeliveryOutcome.Delivered, "")]
    [InlineData("echo fine; echo no such pager >&2; exit 65", DeliveryOutcome.Rejected, "exited with code 65: no such pager")]
    [InlineData("kill -KILL $$", DeliveryOutcome.Retry, "was killed by signal SIGKILL: no output")]
    [InlineData("exit 1", DeliveryOutcome.Retry, "exited with code 1: no output")]
    [InlineData("echo $TOKEN; exit 75", DeliveryOutcome.Retry, "exited with code 75: ***")]
    [InlineData("sleep 60", DeliveryOutcome.Retry, "timed out after 1s")]
    [InlineData("yes | head -c 10000000; exit 3", DeliveryOutcome.Retry, "exited with code 3: y")]
    [InlineData("sleep 10 & exit 0", DeliveryOutcome.Delivered, "")]
    public async Task Maps_the_command_result_to_a_delivery_outcome(string body, object outcome, string expectedError)
    {
        var dependencies = NotificationTestData.CreateDependencies(("PATH", "/usr/bin:/bin"), ("TOKEN", "t0ken"));
        var extraConfig = $"environment {{ TOKEN = \"env:TOKEN\" }}, timeout = {(body == "sleep 60" ? "1s" : "30s")}";

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = command, command = [\"/bin/sh\", \"{WriteScript(body)}\"], {extraConfig}",
            dependencies,
            NotificationTestData.CreateWithAlerts(500));

        Assert.Equal(outcome, delivery.Outcome);
        Assert.Contains(expectedError, delivery.Reason, StringComparison.Ordinal);
    }

    private string WriteScript(string body)
    {
        var path = Path.Combine(_folder, "script");
        File.WriteAllText(path, body);
        return path;
    }
}
