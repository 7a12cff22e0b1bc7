namespace ClusterMonitor.Seed.Tests.Sharding;

/// <summary>Each call uses a new notifier, as a seed that is restarted by its service does.</summary>
public sealed class OutageNotifierTests : FolderTest
{
    private readonly HandClock _clock = new(DateTimeOffset.UnixEpoch.AddYears(56));

    [Fact]
    public async Task An_outage_is_reported_once_after_the_delay_and_resolved_once()
    {
        await using var hook = Receiver();
        await Notifier().ReportAsync();
        Assert.Empty(hook.Kinds);

        for (var i = 0; i < 3; i++)
        {
            _clock.Move(TimeSpan.FromMinutes(1));
            await Notifier().ReportAsync();
        }

        await Notifier().ResolveAsync();
        await Notifier().ResolveAsync();
        Assert.Equal(["firing", "resolved"], hook.Kinds);
    }

    [Fact]
    public async Task A_short_outage_is_forgotten()
    {
        await using var hook = Receiver();
        await Notifier().ReportAsync();
        await Notifier().ResolveAsync();
        _clock.Move(TimeSpan.FromHours(1));
        await Notifier().ReportAsync();
        Assert.Empty(hook.Kinds);
    }

    [Fact]
    public async Task A_seed_that_exits_notifies_at_once_and_a_failure_is_retried_after_a_pause()
    {
        await using var hook = Receiver();
        hook.Status = 503;
        await Notifier().ReportAsync(isLastCall: true);
        _clock.Move(TimeSpan.FromSeconds(25));
        await Notifier().ReportAsync();
        Assert.Single(hook.Kinds);

        _clock.Move(TimeSpan.FromSeconds(10));
        await Notifier().ReportAsync();
        Assert.Equal(["firing", "firing"], hook.Kinds);
    }

    [Fact]
    public async Task Disabling_the_rule_disables_the_notification()
    {
        await using var hook = Receiver("rules.seed-database.enabled = off");
        await Notifier().ReportAsync(isLastCall: true);
        Assert.Empty(hook.Kinds);
    }

    private WebhookRecorder Receiver(string rules = "")
    {
        var hook = new WebhookRecorder();
        Folder.Create(Folder.Seed);
        File.WriteAllText(Folder.Rules, hook.Receiver + rules);
        return hook;
    }

    private OutageNotifier Notifier() => new(
        new SeedOptions(SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty), Folder, "a", _clock, new Random(1)),
        _ => { });
}
