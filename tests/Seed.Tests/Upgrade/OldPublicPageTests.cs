using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Reports;
using ClusterMonitor.Seed.Tests.Web;
using ClusterMonitor.Seed.Web.Public;

namespace ClusterMonitor.Seed.Tests.Upgrade;

/// <summary>
/// The public page goes on with the past that an earlier release kept. <c>Fixtures/public</c> has its <c>services.json</c>, written 40 s
/// before <see cref="Recorded"/>, and the page that follows from it: 90 days with outages, a maintenance and a time without a seed.
/// </summary>
public sealed class OldPublicPageTests() : WebTestKit(new Clock())
{
    private static readonly DateTimeOffset Recorded = new(2026, 11, 10, 11, 30, 30, TimeSpan.Zero);

    [Fact]
    public async Task After_an_update_it_shows_the_same_90_days()
    {
        File.Copy(Fixture("services.json"), Path.Combine(Folder.Seed, "services.json"));
        var settings = new PublicSettings(
            "Nordhafen",
            [
                new(
                    "Shop",
                    [new("Website", new() { Nodes = "role=web", Needs = 1 }), new("Orders", new() { Nodes = "role=db", Needs = 2 })]),
                new("Inside", [new("Search", new() { Check = "search", Needs = 1 })]),
            ]);
        await StartAsync(Sys.ActorOf(Props.Create(() => new Door())), settings);
        var expected = JsonNode.Parse(await File.ReadAllTextAsync(Fixture("status.json")))!.ToJsonString();
        await AwaitAssertAsync(
            async () => Assert.Equal(expected, JsonNode.Parse(await Http.GetStringAsync(At("status.json")))!.ToJsonString()),
            TimeSpan.FromSeconds(30));
        Assert.Empty(WarningsOfPublicPage);
    }

    private static string Fixture(string name) => Path.Combine(AppContext.BaseDirectory, "Fixtures", "public", name);

    private sealed class Clock : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone { get; } = TimeZoneInfo.Utc;

        public override DateTimeOffset GetUtcNow() => Recorded;
    }

    /// <summary>The seed, whose ledgers go back for a month.</summary>
    private sealed class Door : ReceiveActor
    {
        public Door()
        {
            StateTimeline[] nodes =
            [
                Of("web-1", "web", (30, AvailabilityDown)),
                Of("web-2", "web", (25, AvailabilityDown), (20, AvailabilityUp)),
                Of("db-1", "db"),
                Of("db-2", "db", (3_000_000, AvailabilityDown)),
            ];
            StateTimeline[] checks = [Of("search", "", (30, AvailabilityDown))];
            Receive<ServicesQuery>(query => Sender.Tell(ServiceUptime.Read(query, nodes, checks, Ago(0))));
            Receive<EventsQuery>(_ => Sender.Tell(new EventsAnswer()));
            Receive<MaintenanceQuery>(_ => Sender.Tell(new PlannedMaintenances()));
        }

        private static long Ago(int seconds) => Recorded.AddSeconds(-seconds).ToUnixTimeMilliseconds();

        /// <param name="changes">The seconds before the record, and the state since then.</param>
        private static StateTimeline Of(string name, string role, params (int Seconds, AvailabilityState State)[] changes)
        {
            (int Seconds, AvailabilityState State)[] states = [(30 * 86_400, AvailabilityUp), .. changes];
            var ends = states.Skip(1).Select(s => s.Seconds).Append(0);
            return new StateTimeline(name, name, [.. states.Zip(ends, (s, end) => new StateInterval(s.State, Ago(s.Seconds), Ago(end), ""))])
            {
                Identity = new NodeIdentity { Name = name, Labels = { ["role"] = role } },
            };
        }
    }
}
