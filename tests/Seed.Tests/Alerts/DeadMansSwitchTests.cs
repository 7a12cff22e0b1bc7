using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Tests.Alerts.Notify;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class DeadMansSwitchTests : TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TestProbe _alerts;
    private readonly TestProbe _membership;
    private readonly TestProbe _fleet;

    public DeadMansSwitchTests() => (_alerts, _membership, _fleet) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());

    [Fact]
    public async Task It_is_sent_when_alerts_and_membership_have_answered()
    {
        await using var outside = HttpDouble.Always("200 OK", "OK");
        Start(outside.Url + "/ping/secret");
        _alerts.ExpectMsg<CanNotifyQuery>(Patience);
        _alerts.Reply(new CanNotify(null));
        _membership.ExpectMsg<ReadyQuery>(Patience);
        Assert.Empty(outside.Seen);
        _membership.Reply(new JournalWritable(false));
        AwaitCondition(() => outside.Seen.Count == 1, Patience);
        Assert.Equal(("GET", "/ping/secret"), (outside.Seen[0].Method, outside.Seen[0].Target));
    }

    [Fact]
    public async Task It_is_withheld_while_nobody_would_hear_of_an_alert_and_dashboards_show_why()
    {
        await using var outside = HttpDouble.Always("200 OK");
        Start(outside.Url + "/ping/secret");
        for (var i = 0; i < 2; i++)
        {
            _alerts.ExpectMsg<CanNotifyQuery>(Patience);
            _alerts.Reply(new CanNotify("no receiver of alerts can be reached"));
        }

        var warning = _fleet.FishForMessage<WarningRaised>(w => w.Text.Length > 0, Patience);
        Assert.Equal($"no sign of life reaches {outside.Url}: it is withheld, as no receiver of alerts can be reached", warning.Text);
        Assert.Empty(outside.Seen);

        _alerts.ExpectMsg<CanNotifyQuery>(Patience);
        _alerts.Reply(new CanNotify(null));
        _membership.ExpectMsg<ReadyQuery>(Patience);
        _membership.Reply(new JournalWritable(true));
        _fleet.FishForMessage<WarningRaised>(w => w.Text.Length == 0, Patience);
        Assert.Single(outside.Seen);
    }

    [Theory]
    [InlineData("sign-of-life { url = \"ftp://x\" }", "sign-of-life.url is \"ftp://x\"; it must be an address such as https://")]
    [InlineData("sign-of-life { url = \"https://x\", evry = 1m }", "did you mean every?")]
    [InlineData("sign-of-life { url = \"https://x\", every = 1s }", "from 5s to 1d")]
    [InlineData("sign-of-life = on", "write sign-of-life {")]
    [InlineData("sign-of-life {}", "sign-of-life has no url")]
    public void A_mistake_is_named(string text, string problem)
    {
        var block = HoconReader.Read(text, "rules.conf").Find([DeadMansSwitchConfig.Key]);
        var e = Assert.Throws<HoconException>(() => DeadMansSwitchConfig.Read(block, new ChannelDependencies(TimeProvider.System, _ => null)));
        Assert.Contains(problem, e.Message, StringComparison.Ordinal);
    }

    private void Start(string url)
    {
        var plan = DeadMansSwitchConfig.Read(
            HoconReader.Read($"url = \"{url}\", every = 5s", "rules.conf"), new ChannelDependencies(TimeProvider.System, _ => null));
        ICanTell alerts = _alerts.Ref, membership = _membership.Ref, fleet = _fleet.Ref;
        Sys.ActorOf(Props.Create(() => new DeadMansSwitch(alerts, membership, fleet))).Tell(new ConfigureDeadMansSwitch(plan));
    }
}
