using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Installation;

/// <summary>Runs the commands of docs/getting-started.md in order, replacing only ports and example hosts.</summary>
public sealed class GettingStartedTests
{
    [Fact]
    public async Task The_guide_leads_from_an_empty_directory_to_an_alert_email()
    {
        var emails = new ConcurrentQueue<string>();
        await using var relay = new ScriptedServer(connection => SmtpScript.AcceptMailAsync(connection, emails.Enqueue));
        await using var website = FakeHttpServer.WithResponse("200 OK");
        await using var fleet = new MonitoredFleet();
        var webPort = MonitoredFleet.GetFreePort();
        var commands = new Queue<string>(MarkdownDocument.Load("docs/getting-started.md").GetShellLines());

        var seed = fleet.Start("env", [$"MONITOR_SEED_PORT={fleet.Port}", $"MONITOR_SEED_WEB_PORT={webPort}", .. Next("seed run")]);
        await seed.WaitForOutputAsync("Listening on");

        fleet.Start("env", Next("agent run", ("127.0.0.1:4053", fleet.Address)));
        await WaitForLineAsync(Next("node list"), "web-1", "up");

        await RunAsync(Next("check add", ("https://shop.example", website.Url)));
        await WaitForLineAsync(Next("check list"), "127.0.0.1", "up");

        await RunAsync(Next("receiver add", ("localhost:25", $"127.0.0.1:{relay.Port}")));
        Assert.Contains(emails, email => email.Contains("To: ann@shop.example", StringComparison.Ordinal));

        await RunAsync(Next("rule add"));
        var listAlerts = Next("alert list");
        await WaitForLineAsync(listAlerts, "test-alert", "web-1", "firing");
        await Wait.ForAsync("the alert email", () => string.Concat(emails), text => text.Contains("test-alert", StringComparison.Ordinal));

        await RunAsync(Next("rule remove"));
        await Wait.ForAsync("the alert ends", () => RunAsync(listAlerts), output => !HasLine(output, ["test-alert", "firing"]));

        var invitation = Regex.Match(await RunAsync(Next("user invite")), $@"http://localhost:{webPort}/\S+");
        Assert.True(invitation.Success);
        using var http = new HttpClient();
        Assert.Contains("password", await http.GetStringAsync(new Uri(invitation.Value)), StringComparison.OrdinalIgnoreCase);
        Assert.Empty(commands);

        // Returns the shell invocation for the next command in the guide.
        string[] Next(string expected, params (string Example, string Actual)[] replacements)
        {
            var line = commands.Dequeue();
            Assert.StartsWith($"clustermonitor {expected}", line, StringComparison.Ordinal);
            foreach (var (example, actual) in replacements)
            {
                Assert.Contains(example, line, StringComparison.Ordinal);
                line = line.Replace(example, actual, StringComparison.Ordinal);
            }

            return ["sh", "-c", $"exec \"$@\"{line["clustermonitor".Length..]}", "sh", .. Programs.GetCommand(Programs.Seed)];
        }

        async Task<string> RunAsync(string[] command) => (await RunningProgram.RunAsync("env", fleet.Folder, command)).GetOutputOrThrow();

        Task WaitForLineAsync(string[] command, params string[] words) => Wait.ForAsync(
            $"a line with {string.Join(", ", words)}",
            () => RunningProgram.RunAsync("env", fleet.Folder, command),
            result => HasLine(result.Out, words),
            () => seed.Transcript);
    }

    private static bool HasLine(string output, string[] words) =>
        output.Split('\n').Any(line => words.All(word => Regex.IsMatch(line, $@"\b{Regex.Escape(word)}\b", RegexOptions.IgnoreCase)));
}
