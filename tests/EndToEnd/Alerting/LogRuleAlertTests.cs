namespace ClusterMonitor.EndToEnd.Alerting;

/// <summary>Tests log rules with journald and the packaged units of the agent and its helper.</summary>
public sealed class LogRuleAlertTests
{
    [FactRequires(SystemdContainer.Requirements)]
    public async Task An_error_on_one_of_three_nodes_notifies_once_across_rotation_and_an_agent_crash()
    {
        await using var fleet = new MonitoredFleet();
        var notifications = Path.Combine(fleet.Folder, "notifications");
        await File.WriteAllTextAsync(notifications, "");
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(fleet.Data).FullName, "rules.conf"), $$"""
            rules.upstream { log = "upstream timed out", in = shop.service, more-than = 2, within = 1h }
            receivers.ops { type = command, command = ["/bin/sh", -c, "echo \"$(tr -d '\\n')\" >>{{notifications}}"] }
            routes = [ { match { rule = upstream }, receivers = ops }, { receivers = [] } ]
            rules.log-rule-failing.for = 3s
            grouping.interval = 1s
            """);
        await fleet.StartHostedSeedAsync("--no-agent");
        await fleet.GetStatusAsync();
        var portOfB = $"{MonitoredFleet.GetFreePort()}";
        await fleet.JoinSeedAsync("b", "", "--no-agent", "--host", "127.0.0.1", "--port", portOfB);
        await using var failing = await SystemdContainer.JoinAsync(fleet, "web-1", "log = [shop]", fleet.Port);
        await LogAsync(failing, "started", 1);
        await using var healthy = await SystemdContainer.JoinAsync(fleet, "web-2", "log = [shop]", fleet.Port);
        await LogAsync(healthy, "upstream responded", 5);
        await using var refusing = await SystemdContainer.JoinAsync(fleet, "web-3", "", fleet.Port);
        await LogAsync(refusing, "upstream timed out", 5);
        await AssertCountAsync("web-1", 0);

        await LogAsync(failing, "Upstream timed out for customer-4711", 2);
        await failing.RunAsync("journalctl --rotate");
        await LogAsync(failing, "Upstream timed out for customer-4711", 1);
        await AssertCountAsync("web-1", 3);
        await Wait.ForAsync("the receiver is notified", () => File.ReadAllLinesAsync(notifications), lines => lines.Length > 0);
        await failing.RunAsync("systemctl kill --signal=KILL clustermonitor-agent; journalctl --rotate");
        await LogAsync(failing, "Upstream timed out for customer-4711", 4);
        await AssertCountAsync("web-1", 7);
        await AssertCountAsync("web-2", 0);
        await WaitForAlertAsync("web-3: log rule upstream cannot be evaluated");

        var notification = Assert.Single(await File.ReadAllLinesAsync(notifications));
        Assert.Contains("web-1: 3 lines matching", notification, StringComparison.Ordinal);
        Assert.DoesNotContain("customer-4711", notification, StringComparison.Ordinal);

        await healthy.RunAsync("""
            systemd-run --quiet --unit shop -p LogRateLimitIntervalSec=1s -p LogRateLimitBurst=5 sh -c 'while seq 200; do sleep 1; done'
            """);
        await WaitForAlertAsync("web-2: log rule upstream cannot be evaluated: journald dropped lines");

        Task WaitForAlertAsync(string text) =>
            Wait.ForAsync(
                text, () => fleet.QueryAsync("alert", "list", "--json"), result => result.Out.Contains(text, StringComparison.Ordinal));

        async Task AssertCountAsync(string node, int expected)
        {
            var result = await Wait.ForAsync(
                $"{node} counts {expected} lines",
                () => fleet.QueryAsync("metric", "history", node, "log.matches", "--since", "1m", "--step", "1s", "--json"),
                history => history.MeansByTimestamp.Values.Any(count => count >= expected));
            Assert.Equal(expected, result.MeansByTimestamp.Values.Max());
        }
    }

    [FactRequires(SystemdContainer.Requirements + " logger")]
    public async Task Lines_from_logger_are_found_and_counted_and_a_seed_without_the_helper_is_skipped()
    {
        await using var fleet = new MonitoredFleet();
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(fleet.Data).FullName, "rules.conf"), """
            rules.greeting { log = hello, in = journald, within = 1h }
            rules.log-rule-failing { for = 3s, clear-for = 1s }
            """);
        await fleet.StartHostedSeedAsync();
        await WaitForAlertsAsync("the missing helper is reported", alerts => alerts.Contains("log rules require the helper"));
        await using var machine = await SystemdContainer.JoinAsync(fleet, "web-1", """log = ["*", journald]""", fleet.Port);
        await Wait.ForAsync("the rule has started", ReadCountsAsync, counts => counts.MeansByTimestamp.Count > 0);

        await machine.RunAsync("""
            logger hello
            systemd-run --quiet --scope --unit session-9 --description Session sh -c 'logger hello; journalctl --sync; true'
            """);

        await Wait.ForAsync("both lines are counted", ReadCountsAsync, counts => counts.MeansByTimestamp.Values.Any(count => count == 2));
        await WaitForAlertsAsync("only the rule fires", alerts => alerts.Contains("matching") && !alerts.Contains("cannot be evaluated"));
        var search = await fleet
            .Start(Programs.Seed, ["log", "search", "hello", "--seed", fleet.Address, "--data", fleet.Data])
            .WaitForExitAsync();
        Assert.Equal(2, search.GetOutputOrThrow().Split('\n').Count(line => line.EndsWith(": hello", StringComparison.Ordinal)));

        Task WaitForAlertsAsync(string description, Func<string, bool> predicate) =>
            Wait.ForAsync(description, () => fleet.QueryAsync("alert", "list", "--json"), result => predicate(result.Out));

        Task<ProgramResult> ReadCountsAsync() =>
            fleet.QueryAsync("metric", "history", "web-1", "log.matches", "--since", "1m", "--step", "1s", "--json");
    }

    // The writer stays alive until its lines are stored, because journald looks up the unit of the sending process.
    private static Task<string> LogAsync(SystemdContainer machine, string text, int count) => machine.RunAsync($"""
        echo 'for i in $(seq {count}); do echo {text}; done; journalctl --sync; true' >/run/shop.sh
        systemd-run --quiet --wait --collect --unit shop sh /run/shop.sh
        """);
}
