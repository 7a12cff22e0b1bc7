namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

/// <summary>Runs random routes with several overlapping outages, and compares each outage with a run in which it is the only one.</summary>
public sealed class RoutePolicyPropertyTests
{
    private const int DurationSeconds = 1_500;
    private const int NodeCount = 4;

    /// <summary>Notifications about one group are at least a group interval apart, so each other alert can delay one by 30 s.</summary>
    private const long GroupingDelayMs = ((NodeCount - 1) * 30_000) + 2_000;

    private static readonly string[] Receivers = ["chat", "mail", "pager"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 40)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void An_alert_is_escalated_and_repeated_as_it_would_be_alone(int seed)
    {
        var random = new Random(seed);
        var rules = CreateRules(random);
        var outages = Enumerable.Range(0, NodeCount).Select(i => new Outage($"n{i}", $"e{random.Next(3)}", random.Next(1, 60))).ToList();
        var restartSecond = random.Next(100, DurationSeconds);

        var together = Run(rules, outages, restartSecond);

        foreach (var outage in outages)
        {
            var alone = Run(rules, [outage], restartSecond);
            foreach (var receiver in Receivers)
            {
                AssertSameTiming(GetTimes(alone, outage, receiver), GetTimes(together, outage, receiver), $"{outage} {receiver}\n{rules}");
            }
        }
    }

    /// <summary>A receiver can be in the groups of several routes, so its notifications are compared in chronological order.</summary>
    private static void AssertSameTiming(List<long> alone, List<long> together, string context)
    {
        context = $"alone: {string.Join(' ', alone)}\ntogether: {string.Join(' ', together)}\n{context}";
        Assert.True(together.Count <= alone.Count, context);
        Assert.True(together.Count >= alone.Count(timeMs => timeMs + GroupingDelayMs < DurationSeconds * 1_000), context);
        Assert.All(together.Zip(alone), pair => Assert.True(pair.First - pair.Second is >= -2_000 and <= GroupingDelayMs, context));
    }

    private static string CreateRules(Random random)
    {
        var routes = Enumerable.Range(0, random.Next(2, 5)).Select(_ => CreateRoute(random));
        return $$"""
            receivers { chat.type = webhook, mail.type = webhook, pager.type = webhook }
            rules.away { state = [down], severity = critical }
            routes = [
            {{string.Join('\n', routes)}}
            ]
            """;
    }

    private static string CreateRoute(Random random)
    {
        var match = Pick("\"*\"", "e0", "e1", "e2");
        var steps = Enumerable.Range(0, random.Next(3))
            .Select(_ => $"{{ after = {Pick("3m", "7m", "11m")}, receivers = {Pick("mail", "pager")} }}");
        return $"{{ match.labels.env = {match}, receivers = {Pick("chat", "chat", "chat", "mail")}, "
            + $"escalate = [{string.Join(", ", steps)}], repeat = {Pick("0s", "5m", "9m")}, continue = {Pick("on", "off")} }}";

        string Pick(params string[] values) => values[random.Next(values.Length)];
    }

    private static AlertScenario Run(string rules, List<Outage> outages, int restartSecond)
    {
        var scenario = new AlertScenario(rules);
        foreach (var outage in outages)
        {
            scenario.AddNode(outage.Node, ("env", outage.Environment));
        }

        for (var second = 0; second < DurationSeconds; second++)
        {
            foreach (var outage in outages.Where(outage => outage.StartSecond == second))
            {
                scenario.SetNodeState(outage.Node, AvailabilityDown);
            }

            if (second == restartSecond)
            {
                scenario.Restart(TimeSpan.Zero, snapshot: second % 2 == 0);
            }

            scenario.Advance(1, stepMs: 1_000);
        }

        return scenario;
    }

    /// <summary>Returns the times at which a receiver was notified of an outage, in milliseconds since the start of the run.</summary>
    private static List<long> GetTimes(AlertScenario scenario, Outage outage, string receiver) =>
    [
        .. from attempt in scenario.Attempts
           where attempt.Notification.Receiver == receiver && attempt.Notification.Alerts.Any(alert => alert.Node == outage.Node)
           select attempt.TimeMs - (scenario.WallMs - (DurationSeconds * 1_000)),
    ];

    private sealed record Outage(string Node, string Environment, int StartSecond);
}
