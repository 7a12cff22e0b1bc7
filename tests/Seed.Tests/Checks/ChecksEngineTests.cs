using FsCheck;
using FsCheck.Fluent;
using Xunit.Abstractions;

namespace ClusterMonitor.Seed.Tests.Checks;

public sealed class ChecksEngineTests(ITestOutputHelper output)
{
    private const string Shop = "shop { http = \"https://shop.example/\" }";

    [Fact]
    public void One_place_alone_is_a_fact_about_that_place()
    {
        var seen = new ChecksScenario("shop { http = \"https://shop.example/\", places = 5 }", "tokyo", "paris", "oslo", "rome", "lima")
            .AllWell();
        Assert.Equal((AvailabilityUp, "fine from 5 places"), (seen.State, seen.Shop.Reason));

        seen.Look(Tokyo).Look(Tokyo).Look(Tokyo);
        Assert.Equal((AvailabilityUp, "not reachable from tokyo: connect timed out; fine from 4 others"), (seen.State, seen.Shop.Reason));
        Assert.Equal(PlaceSays.Bad, seen.Shop.Views.Single(v => v.Place.Name == "tokyo").Says);
        Assert.DoesNotContain(seen.Events, e => e is StateChanged { To: AvailabilityDown });

        static string? Tokyo(string place) => place == "tokyo" ? "connect timed out" : null;
    }

    [Fact]
    public void A_service_is_down_when_enough_places_say_so_twice_in_a_row()
    {
        var seen = new ChecksScenario(Shop, "tokyo", "paris", "oslo").AllWell(3);
        seen.Look(NotOslo);
        Assert.Equal(AvailabilityUp, seen.State);
        seen.Look(NotOslo);
        Assert.Equal((AvailabilityDown, "status 500 (from paris, tokyo)"), (seen.State, seen.Shop.Reason));

        seen.AllWell();
        Assert.Equal(AvailabilityUp, seen.State);
        var outage = Assert.Single(seen.Shop.Ledger.Outages(3_600_000, seen.Now.WallMs));
        Assert.Equal(10_000, outage.ToMs - outage.FromMs);
        Assert.Equal("status 500 (from paris, tokyo)", outage.Reason);

        static string? NotOslo(string place) => place == "oslo" ? null : "status 500";
    }

    /// <summary>A message holds 4 MiB: 2,000 services that three places look at, or one that 10,000 nodes look at.</summary>
    [Theory]
    [InlineData(3, 2_000)]
    [InlineData(100, 100)]
    public void What_dashboards_get_of_services_fits_into_one_message(int places, int times)
    {
        var names = Enumerable.Range(0, places).Select(i => $"web-{i:00000}.berlin").ToArray();
        var seen = new ChecksScenario("shop { http = \"https://shop.example/\", places = all }", names);
        seen.Look(_ => "connect timed out after 5s").Look(_ => "connect timed out after 5s");
        var bytes = seen.Engine.FrameSince(0, seen.Now.WallMs).CalculateSize();
        output.WriteLine($"{places} places: {bytes} bytes");
        Assert.Equal(places, seen.Places.Count());
        Assert.InRange(bytes * times, 1, 4 << 20);
    }

    [Fact]
    public void Slow_counts_too()
    {
        var seen = new ChecksScenario("shop { http = \"https://shop.example/\", slower-than = 800ms }", "tokyo", "paris", "oslo").AllWell();
        seen.Look(_ => null, tookMs: 1_200);
        Assert.Equal(AvailabilityUp, seen.State);
        seen.Look(_ => null, tookMs: 1_200);
        Assert.Equal((AvailabilityDown, "answers only after 1.2s (limit 800ms) (from oslo, paris, tokyo)"), (seen.State, seen.Shop.Reason));
    }

    [Fact]
    public void Who_goes_away_is_replaced_and_neither_ends_an_outage_nor_begins_one()
    {
        var seen = new ChecksScenario(Shop, "a", "b", "c", "d").AllWell();
        var looking = seen.Places.ToList();
        seen.Look(p => p == looking[2] ? null : "refused").Look(p => p == looking[2] ? null : "refused");
        Assert.Equal(AvailabilityDown, seen.State);

        seen.Node(looking[0], AvailabilityUnreachable);
        Assert.DoesNotContain(looking[0], seen.Places);
        Assert.Equal(3, seen.Places.Count());
        Assert.Equal(AvailabilityDown, seen.State);
        seen.AllWell();
        Assert.Equal(AvailabilityUp, seen.State);
    }

    [Fact]
    public void An_agent_that_may_not_look_is_passed_over()
    {
        var seen = new ChecksScenario(Shop, "a", "b", "c", "d");
        var first = seen.Places.First();
        seen.Look(p => p == first ? "may not look there" : null);
        Assert.DoesNotContain(first, seen.Places);
        Assert.Equal(3, seen.Places.Count());
        var info = seen.Engine.Show(seen.Shop, seen.Now.WallMs, withLedger: false);
        Assert.Equal("may not look there", Assert.Single(info.Places, p => p.Says == PlaceSays.NotDone).Last.Reason);

        // When nobody may, that is the reason.
        seen.Look(_ => "may not look there").Look(_ => "may not look there");
        Assert.Equal(AvailabilityUnknown, seen.State);
        Assert.Contains("may not look there", seen.Shop.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void An_agent_that_could_not_run_a_check_keeps_it_and_counts_as_soon_as_it_can()
    {
        var seen = new ChecksScenario(Shop, "a").Look(_ => "may not ping");
        Assert.Equal(AvailabilityUnknown, seen.State);
        var task = Assert.Single(seen.Engine.Assigned([])["id-a"].Tasks);
        Assert.Equal("a", Assert.Single(seen.Engine.PlacesOf(seen.Shop.Check)).Name);

        seen.Engine.Take(ChecksScenario.Seen("id-a", task, seen.Now.WallMs + 1, CheckOutcome.Good, "", 1, 50), seen.Now);

        Assert.Equal(AvailabilityUp, seen.Pass().AllWell().State);
    }

    [Fact]
    public void A_warning_from_one_location_leaves_the_service_up_and_only_good_results_clear_it()
    {
        var seen = new ChecksScenario("shop { http = \"https://shop.example/\", days = 14 }", "a", "b");
        Assert.Null(seen.Shop.Warning);
        var task = Assert.Single(seen.AllWell().Engine.Assigned([])["id-a"].Tasks);
        Assert.True(task.AllowWarnings);
        var warned = ChecksScenario.Seen("id-a", task, seen.Now.WallMs + 1, CheckOutcome.Good, "", 2, 50);
        warned.Results[0].Warning = new CheckWarning { Kind = CheckWarningKind.Certificate, Text = "expires soon" };

        seen.Engine.Take(warned, seen.Now);

        Assert.Equal((AvailabilityUp, "fine from 2 places; expires soon"), (seen.State, seen.Shop.Reason));
        Assert.Equal(warned.Results[0].Warning, seen.Shop.Warning);
        Assert.Null(seen.Look(_ => "connection refused").Shop.Warning);
        Assert.Equal(new CheckWarning(), seen.AllWell().Shop.Warning);
    }

    [Fact]
    public void An_agent_that_says_nothing_is_passed_over()
    {
        var seen = new ChecksScenario(Shop, "a", "b", "c", "d");
        var before = seen.Places.ToHashSet();
        seen.Pass(36_000);
        Assert.Single(seen.Places);
        Assert.DoesNotContain(seen.Places.Single(), before);
    }

    [Fact]
    public void When_all_other_agents_are_lost_the_seeds_own_line_is_cut()
    {
        var seen = new ChecksScenario(Shop, "seed", "paris", "oslo").AllWell();
        seen.Node("paris", AvailabilityUnreachable).Node("oslo", AvailabilityDown);
        seen.Look(_ => "connect timed out").Look(_ => "connect timed out");
        Assert.Equal(AvailabilityUnknown, seen.State);
        Assert.StartsWith("the seed's own line is cut: none of 2 agents", seen.Shop.Reason, StringComparison.Ordinal);
        Assert.Empty(seen.Shop.Ledger.Outages(3_600_000, seen.Now.WallMs));

        // What the seed can still reach proves that its line is well.
        seen.AllWell();
        Assert.Equal(AvailabilityUp, seen.State);
    }

    [Theory]
    [InlineData("shop { http = \"https://web-1.example/\" }")]
    [InlineData("shop { http = \"https://shop.test/\", runs-on = WEB-1 }")]
    public void A_dead_machine_is_why_its_services_are_down(string check)
    {
        var seen = new ChecksScenario(check, "web-1", "paris", "oslo", "rome").AllWell();
        Assert.Equal("id-web-1", seen.Shop.Machine?.NodeId);
        seen.Node("web-1", AvailabilityDown).Look(_ => "no route").Look(_ => "no route");
        Assert.Equal(AvailabilityDown, seen.State);
        Assert.StartsWith("its machine web-1 is down; no route", seen.Shop.Reason, StringComparison.Ordinal);

        // Nobody is surprised when its machine rests.
        seen.Node("web-1", AvailabilityExpectedOff, seen.Now.WallMs + 60_000);
        Assert.Equal(AvailabilityExpectedOff, seen.State);
    }

    [Fact]
    public void An_address_that_several_nodes_have_names_no_machine()
    {
        var seen = new ChecksScenario("shop = \"http://127.0.0.1/\"").Node("a", AvailabilityUp, host: "127.0.0.1");
        Assert.Equal("id-a", seen.Shop.Machine?.NodeId);
        Assert.Null(seen.Node("b", AvailabilityUp, host: "127.0.0.1").Shop.Machine);
    }

    [Fact]
    public void Within_maintenance_a_service_is_expected_to_be_off()
    {
        var seen = new ChecksScenario(Shop, "a", "b", "c").AllWell();
        seen.Engine.Expect(seen.Shop, new SetMaintenance { ForMs = 60_000, Why = "new shelves", Who = "anna" }, seen.Now);
        Assert.Equal(AvailabilityUp, seen.State);
        seen.Look(_ => "refused").Look(_ => "refused");
        Assert.Equal((AvailabilityExpectedOff, "maintenance (new shelves); refused (from a, b, c)"), (seen.State, seen.Shop.Reason));
        seen.Look(_ => "refused").Look(_ => "refused").Look(_ => "refused").Look(_ => "refused");
        Assert.Equal(AvailabilityDown, seen.State);
    }

    [Fact]
    public void Another_target_begins_anew_and_what_is_taken_out_has_left()
    {
        var seen = new ChecksScenario(Shop, "a", "b", "c").AllWell();
        seen.Use("shop = \"https://new.example/\"");
        Assert.All(seen.Shop.Views, v => Assert.Equal(PlaceSays.Nothing, v.Says));
        Assert.Equal(AvailabilityUp, seen.State);
        var known = seen.Engine.Version;
        seen.Use("other = \"https://new.example/\"");
        Assert.Equal(AvailabilityLeft, seen.Book.Services["shop"].State);
        var frame = seen.Engine.FrameSince(known, 0);
        Assert.Equal((true, "other"), (frame.Full, Assert.Single(frame.Services).Name));
        Assert.Equal((false, 0), (seen.Engine.FrameSince(frame.Version, 0).Full, seen.Engine.FrameSince(frame.Version, 0).Services.Count));
    }

    [Fact]
    public void A_renamed_check_is_one_service_for_the_public()
    {
        var seen = new ChecksScenario(Shop, "a", "b", "c").AllWell();
        seen.Use(Shop.Replace("shop {", "store {", StringComparison.Ordinal));
        Assert.Equal("its check is called store now", seen.Book.Services["shop"].Transitions[^1].Reason);
        var query = new StateTimelinesQuery(0, seen.Now.WallMs + 1);
        Assert.Equal(["shop", "store"], seen.Book.Lives(query).Lives.Select(l => l.Name));
        Assert.Equal(["store", "store"], seen.Book.Lives(query with { AsThen = true }).Lives.Select(l => l.Name));
    }

    /// <summary>
    /// Whatever places say and whoever goes: it never goes down without two that say so twice, and the journal replays to the same book.
    /// </summary>
    [Fact]
    public void No_order_of_looks_makes_an_outage_that_one_place_alone_sees() => Prop.ForAll(
        Gen.Choose(0, 5).ArrayOf(40).ToArbitrary(),
        steps =>
        {
            var seen = new ChecksScenario(Shop, "a", "b", "c", "d").AllWell();
            foreach (var step in steps)
            {
                // Only a is ever badly connected; the others come and go.
                _ = step switch
                {
                    0 or 1 or 2 => seen.Look(p => p == "a" ? "timed out" : null),
                    3 => seen.Node("b", AvailabilityDown),
                    4 => seen.Node("b", AvailabilityUp),
                    _ => seen.AllWell(),
                };
            }

            var again = new Seed.Checks.Judging.ChecksState();
            foreach (var e in seen.Events)
            {
                again.Apply(e, seen.Now);
            }

            return seen.State == AvailabilityUp
                && !seen.Events.OfType<StateChanged>().Any(c => c.To == AvailabilityDown)
                && again.ToSnapshot(seen.Now).Equals(seen.Book.ToSnapshot(seen.Now));
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithMaxTest(100));
}
