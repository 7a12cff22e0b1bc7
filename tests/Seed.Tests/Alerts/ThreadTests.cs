using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Notify.Sending;
using ClusterMonitor.Seed.Tests.Alerts.Notify;

namespace ClusterMonitor.Seed.Tests.Alerts;

/// <summary>Later messages about an incident answer the first one to the same receiver.</summary>
public sealed class ThreadTests : AlertLives
{
    private const string Rules = AlertScenario.Receivers + """
        rules.away { state = [unreachable, down] }
        routes = [ { receivers = [ops, boss] } ]
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Each_receiver_s_first_message_is_known_after_a_restart(bool snapshot)
    {
        var s = new AlertScenario(Rules).Nodes("a").State("a", AvailabilityDown).Pass(5);
        Take(s, s.Pages.Single(p => p.Receiver == "ops"), "m1");
        s.Pass(5).Restart(TimeSpan.FromSeconds(5), snapshot).State("a", AvailabilityUp).Pass(5);

        var ends = s.Pages.Where(p => p.Kind == (int)NotificationKind.Resolved).Select(p => NotificationBuilder.Write(p, s.Book));
        Assert.Equal(["boss ", "ops m1"], ends.Select(e => $"{e.Receiver} {e.FirstMessage}").Order());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_end_that_waited_behind_its_first_message_answers_it_after_a_restart(bool snapshot)
    {
        var s = new AlertScenario(Rules).Nodes("a").State("a", AvailabilityDown).Pass(5).State("a", AvailabilityUp).Pass(5);
        Take(s, s.Pages.First(p => p.Receiver == "ops"), "m1");
        s.Pass(5).Restart(TimeSpan.FromSeconds(5), snapshot);

        Assert.Equal("m1", Assert.Single(s.Book.Pages.Values, p => p.Receiver == "ops").FirstMessage);
    }

    [Fact]
    public void Other_seeds_learn_what_a_message_is_called()
    {
        var taken = new PageTaken { Key = "i1-5/ops/1", MessageId = "m1" };

        var said = AlertsSaid.Parser.ParseFrom(AlertReplication.Of([taken]).ToByteArray());

        Assert.Equal([taken], AlertReplication.EventsOf(said));
    }

    [Fact]
    public void A_message_that_waits_for_the_first_one_answers_it()
    {
        var queue = new NotificationQueue(RetryPolicy.Default);
        var ops = new Receiver("ops", "", new FakeChannel(), TimeSpan.FromSeconds(5));
        queue.Use(new ReceiverSet(ImmutableSortedDictionary<string, Receiver>.Empty.Add("ops", ops)));
        queue.Add(Pages.Of("i1-5/ops/1", "ops"), TimeSpan.Zero);
        queue.Add(Pages.Of("i1-5/ops/2", "ops"), TimeSpan.Zero);
        queue.Add(Pages.Of("i2-6/ops/1", "ops"), TimeSpan.Zero);

        var answered = new List<string>();
        while (queue.Next(TimeSpan.Zero) is [var attempt])
        {
            answered.Add(attempt.Notification.FirstMessage);
            queue.Ended("ops", Delivery.Delivered() with { MessageId = $"m{answered.Count}" }, TimeSpan.Zero, Pages.At, 0);
        }

        Assert.Equal(["", "m1", ""], answered);
    }

    [Fact]
    public async Task A_chat_has_an_alert_and_its_end_in_one_thread()
    {
        await using var telegram = new TelegramDouble();
        var token = Path.Combine(Folder, "token");
        await File.WriteAllTextAsync(token, TelegramDouble.Token);
        var life = Begin(new AlertsKit(Folder)
        {
            Channel = Pages.Receiver(telegram.Block.Replace("env:TOKEN", $"file:{token}", StringComparison.Ordinal)).Channel,
        });

        life.Introduce();
        life.Sample(0.95);
        AwaitTrue(() => telegram.Messages.Count == 1);
        life.Sample(0.2);
        AwaitTrue(() => telegram.Messages.Count == 2);

        Assert.Equal(["", telegram.Messages[0].Id], telegram.Messages.Select(m => m.Answers));
    }

    private static void Take(AlertScenario scenario, PagePlanned page, string messageId) =>
        scenario.Life.Do(new PageTaken { Key = page.Key, MessageId = messageId }, scenario.Now);
}
