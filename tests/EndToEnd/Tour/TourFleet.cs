using System.Globalization;
using System.Text.RegularExpressions;
using ClusterMonitor.CommandHost.Tour;

namespace ClusterMonitor.EndToEnd.Tour;

/// <summary>Stages a fleet with long names, an outage, alerts, a mute and an entry of every kind.</summary>
internal static class TourFleet
{
    public const string FailingCheck = "checkout.shop.example";
    public const string Rule = "filesystem-nearly-full";
    public const string Receiver = "platform-on-call";
    public const string Route = "critical-to-on-call";
    public const string StatusPage = "customers";
    public const string Board = "fleet";
    public const string ConfigFile = "monitor.conf";

    public static string[] Names { get; } =
        [TourNodes.Web, TourNodes.Database, TourNodes.Cache, TourNodes.Failing, FailingCheck, Rule, Receiver, Route, "node-unreachable"];

    /// <summary>Each step waits for its effect, so that events and alerts always have the same order.</summary>
    public static async Task StageAsync(MonitoredFleet fleet, string receiverUrl)
    {
        await WriteRulesAsync(fleet);
        await File.WriteAllTextAsync(
            Path.Combine(fleet.Folder, ConfigFile),
            $"checks.\"{FailingCheck}\" {{ http = \"https://{FailingCheck}/\", every = 30s }}\nchecks.db = \"db.example:5432\"");
        await fleet.StartSeedAsync("--no-agent");
        string[] agentArguments = ["agents", fleet.Port.ToString(CultureInfo.InvariantCulture), fleet.Data];
        fleet.Start(Programs.CommandHost, [.. agentArguments, TourNodes.Web, TourNodes.Database, TourNodes.Cache]);
        var failing = fleet.Start(Programs.CommandHost, [.. agentArguments, TourNodes.Failing]);
        foreach (var node in new[] { TourNodes.Web, TourNodes.Database, TourNodes.Cache, TourNodes.Failing })
        {
            await fleet.WaitForStateAsync(node, "up");
        }

        await WaitForAlertAsync(fleet, Rule);
        string[][] commands =
        [
            ["config", "set", "receivers", Receiver, $"type = webhook, url = \"{receiverUrl}\""],
            ["route", "add", Route, "match.severity=critical", $"receivers={Receiver}"],
            ["check", "add", "https://shop.example/", $"from=[{TourNodes.Web}]"],
            ["check", "add", $"https://{FailingCheck}/api/v2/health/ready", $"from=[{TourNodes.Web}]", "every=2s", "timeout=1s"],
            ["status-page", "add", StatusPage, "title=Example Shop", "groups.Shop.Website.check=shop.example"],
            ["incident", "open", "Payments fail for some customers who pay by bank transfer", "--text", "We are investigating."],
            ["alert", "mute", "--rule", Rule, "--node", "db-*", "--for", "2h", "--reason", "The volume is being extended"],
            ["maintenance", "schedule", TourNodes.Cache, "--every", GetDistantDay(), "--at", "03:00", "--for", "1h", "--name", "patching"],
            ["user", "invite", "operations-duty-engineer", "--role", "operator", "--nodes", "web-*,cache-*"],
            ["token", "create", "deployment-pipeline", "--role", "operator"],
            ["join-token", "create", "--role", "operator"],
            ["wall", "create", Board, "--name", "operations-room"],
        ];

        // The user and the host become the author of each entry.
        var environment = ProgramRun.CreateEnvironment(fleet.Folder);
        environment["USER"] = "ops";
        environment["SSH_CONNECTION"] = "192.0.2.7 50000 192.0.2.1 22";
        foreach (var command in commands)
        {
            var run = SharedProcess.Default.Start(Programs.Seed, environment, [.. command, "--data", fleet.Data]);
            (await run.WaitForExitAsync()).GetOutputOrThrow();
        }

        await WaitForAlertAsync(fleet, "service-down");
        await failing.KillAsync();
        await fleet.WaitForStateAsync(TourNodes.Failing, "down");
        await WaitForAlertAsync(fleet, "node-unreachable");
    }

    private static string GetDistantDay() => DateTime.UtcNow.AddDays(3).DayOfWeek.ToString().ToLowerInvariant();

    /// <summary>Pauses the rules that depend on the disks and the load of the test machine.</summary>
    private static async Task WriteRulesAsync(MonitoredFleet fleet)
    {
        var defaults = await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "hocon", "rules.conf"));
        var seedRules = Regex.Matches(defaults, @"^  (seed-[\w-]+) \{", RegexOptions.Multiline).Select(match => match.Groups[1].Value);
        await File.WriteAllLinesAsync(
            Path.Combine(Directory.CreateDirectory(fleet.Data).FullName, "rules.conf"),
            [$"rules.{Rule}.for = 1s", .. seedRules.Append("clock-skew").Select(rule => $"rules.{rule}.enabled = off")]);
    }

    private static Task WaitForAlertAsync(MonitoredFleet fleet, string rule) => Wait.ForAsync(
        $"{rule} fires",
        async () => (await fleet.RunCommandAsync("alert", "list", "--filter", $"{rule} firing", "--json")).Out,
        alerts => alerts.Length > 0);
}
