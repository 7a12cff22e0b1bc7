using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Alerting;

/// <summary>Tests a seed against a real Postfix server.</summary>
public sealed partial class MailDeliveryTests
{
    private const string UnknownAddress = "former@mail.test";

    [FactRequires(PostfixServer.Variable)]
    public async Task An_unknown_address_neither_holds_up_nor_repeats_the_notifications_of_another()
    {
        var address = PostfixServer.CreateRecipient();
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        await RunAsync("receiver", "add", "email", "--name", "team", "--server", PostfixServer.RelayAddress, "--tls", "none",
            "--from", "monitor@mail.test", "--to", $"{UnknownAddress},{address}", "--no-test");
        await RunAsync("route", "add", "workers", "match.rule=worker-*", "receivers=team");

        var test = await fleet.RunCommandAsync("receiver", "test", "team");
        Assert.Equal(1, test.ExitCode);
        Assert.Contains($"{UnknownAddress}: server refused delivery: 550 5.1.1", test.Error, StringComparison.Ordinal);
        Assert.Contains($"accepted for {address}", test.Error, StringComparison.Ordinal);

        await FireAsync(1);
        await WaitForAcceptanceAsync("worker-1");
        await using var worker = RunningProgram.Start("sleep", fleet.Folder, $"1{fleet.Port}");
        await WaitForMailAsync("RESOLVED: worker 1");
        await FireAsync(2);

        // Delivery is at least once, so a restart before the seed has recorded the email may repeat it.
        await WaitForAcceptanceAsync("worker-2");
        await seed.StopAsync();
        seed = await fleet.StartSeedAsync();
        await FireAsync(3);
        await WaitForAcceptanceAsync("worker-3");
        await RunAsync("receiver", "edit", "team", $"to={address}");
        await FireAsync(4);

        Assert.Equal(
            ["CRITICAL: worker 1", "CRITICAL: worker 2", "CRITICAL: worker 3", "CRITICAL: worker 4", "RESOLVED: worker 1"],
            GetSubjects().Order(StringComparer.Ordinal));

        async Task FireAsync(int number)
        {
            await RunAsync("rule", "add", $"worker-{number}", $"process=sleep {number}{fleet.Port}", "for=1s", "clear-for=1s",
                "severity=critical", $"text=worker {number}");
            await WaitForMailAsync($"CRITICAL: worker {number}");
        }

        Task<string> RunAsync(params string[] args) => Wait.ForSuccessAsync(() => fleet.RunCommandAsync(args));

        Task WaitForAcceptanceAsync(string rule) => Wait.ForAsync(
            $"the alert of {rule} is accepted for one address and retried for the other",
            () => RunAsync("alert", "list", "--json"),
            output => GetDeliveries(output, rule).SetEquals([$"accepted {address}", $"retrying {UnknownAddress}"]),
            () => seed.Transcript);

        Task WaitForMailAsync(string subject) =>
            Wait.ForAsync($"\"{subject}\" arrives", GetSubjects, subjects => subjects.Contains(subject), () => seed.Transcript);

        List<string> GetSubjects() =>
        [
            .. PostfixServer.ReadMailbox(address)
                .Select(mail => SubjectRegex().Match(mail))
                .Where(match => match.Success)
                .Select(match => $"{match.Groups[1]}: worker {match.Groups[2]}"),
        ];
    }

    /// <summary>Matches the subject of an email about a worker. A recovery names the process instead of using the rule's text.</summary>
    [GeneratedRegex("""^Subject: ([A-Z ]+): (?:worker|seed: "sleep) (\d)""", RegexOptions.Multiline)]
    private static partial Regex SubjectRegex();

    private static HashSet<string> GetDeliveries(string alertList, string rule) =>
    [
        .. from line in alertList.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        let alert = JsonDocument.Parse(line).RootElement
        where alert.GetProperty("rule").GetString() == rule
        from delivery in alert.GetProperty("deliveries").EnumerateArray()
        from recipient in delivery.GetProperty("recipients").EnumerateArray()
        select $"{delivery.GetProperty("state")} {recipient}",
    ];
}
