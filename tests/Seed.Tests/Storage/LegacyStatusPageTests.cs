using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Tests.Web;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>
/// Verifies that the status page keeps the history stored by an earlier release. <c>Fixtures/public</c> contains a <c>services.json</c>
/// written 40 s before <see cref="RecordedAt"/> and the expected page, which covers 90 days with outages, a maintenance window and a period
/// without a seed.
/// </summary>
public sealed class LegacyStatusPageTests() : WebTestKit(new ManualTimeProvider(RecordedAt))
{
    private static readonly DateTimeOffset RecordedAt = new(2026, 11, 10, 11, 30, 30, TimeSpan.Zero);

    [Fact]
    public async Task Shows_the_same_90_day_history_after_an_upgrade()
    {
        File.Copy(GetFixturePath("services.json"), Path.Combine(Folder.SeedDirectory, "services.json"));
        var settings = new StatusPageSettings(
            "Nordhafen",
            [
                new(
                    "Shop",
                    [new("Website", new() { Nodes = "role=web", MinUp = 1 }), new("Orders", new() { Nodes = "role=db", MinUp = 2 })]),
                new("Inside", [new("Search", new() { Check = "search", MinUp = 1 })]),
            ]);
        await StartAsync(Sys.ActorOf(Props.Create(() => new FakeRouter())), settings);
        var expected = JsonNode.Parse(await File.ReadAllTextAsync(GetFixturePath("status.json")))!.ToJsonString();
        await AwaitAssertAsync(
            async () => Assert.Equal(expected, JsonNode.Parse(await Http.GetStringAsync(GetUrl("status.json")))!.ToJsonString()),
            TimeSpan.FromSeconds(30));
        Assert.Empty(StatusPageWarnings);
    }

    private static string GetFixturePath(string name) => Path.Combine(AppContext.BaseDirectory, "Fixtures", "public", name);

    /// <summary>Simulates a seed with one month of availability history.</summary>
    private sealed class FakeRouter : ReceiveActor
    {
        public FakeRouter()
        {
            StateTimeline[] nodes =
            [
                CreateTimeline("web-1", "web", (30, AvailabilityDown)),
                CreateTimeline("web-2", "web", (25, AvailabilityDown), (20, AvailabilityUp)),
                CreateTimeline("db-1", "db"),
                CreateTimeline("db-2", "db", (3_000_000, AvailabilityDown)),
            ];
            StateTimeline[] checks = [CreateTimeline("search", "", (30, AvailabilityDown))];
            Receive<ComponentsQuery>(query => Sender.Tell(ComponentUptimeCalculator.Calculate(query, nodes, checks, [], SecondsAgo(0))));
            Receive<EventsQuery>(_ => Sender.Tell(new EventsResponse()));
            Receive<MaintenanceQuery>(_ => Sender.Tell(new PlannedMaintenances()));
        }

        private static long SecondsAgo(int seconds) => RecordedAt.AddSeconds(-seconds).ToUnixTimeMilliseconds();

        /// <param name="changes">The state changes, each with its time in seconds before the recording.</param>
        private static StateTimeline CreateTimeline(string name, string role, params (int Seconds, AvailabilityState State)[] changes)
        {
            (int Seconds, AvailabilityState State)[] states = [(30 * 86_400, AvailabilityUp), .. changes];
            var ends = states.Skip(1).Select(s => s.Seconds).Append(0);
            return new StateTimeline(
                name, name, [.. states.Zip(ends, (s, end) => new StateInterval(s.State, SecondsAgo(s.Seconds), SecondsAgo(end), ""))])
            {
                Identity = new NodeIdentity { Name = name, Labels = { ["role"] = role } },
            };
        }
    }
}
