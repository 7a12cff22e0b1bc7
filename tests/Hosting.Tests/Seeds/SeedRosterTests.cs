using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting.Tests.Seeds;

public sealed class SeedRosterTests
{
    private static readonly HostPort A = new("10.0.0.1", 4053);
    private static readonly HostPort A2 = new("192.168.0.1", 4053);
    private static readonly HostPort B = new("10.0.0.2", 4053);
    private static readonly HostPort C = new("10.0.0.3", 4053);

    [Fact]
    public void An_announced_address_is_tried_first_and_a_wrong_one_does_not_displace_the_one_in_use()
    {
        var roster = SeedRoster.Create([A], SeedRoster.Empty).WithName($"{A}", "a").WithAnnouncedAddress($"{A}", B, current: A);
        Assert.Equal([B, A], roster.GetAddresses($"{A}"));
        Assert.Same(roster, roster.WithAnnouncedAddress($"{A}", B, current: B));

        roster = roster.WithAnnouncedAddress($"{A}", A2, current: B).WithAnnouncedAddress($"{A}", C, current: B);
        var reloaded = SeedRoster.Create([A], SeedRoster.Parse(roster.ToLines()));
        Assert.Equal([C, B, A], reloaded.GetAddresses($"{A}"));
        Assert.Equal([A], reloaded.WithoutAnnouncedAddresses().GetAddresses($"{A}"));
    }

    [Fact]
    public void A_new_seed_can_take_the_address_from_which_another_has_moved()
    {
        var moved = SeedRoster.Create([A], SeedRoster.Empty).WithName($"{A}", "a").WithAnnouncedAddress($"{A}", B, current: A);
        var roster = moved.Merge([("standby", A)], []);

        Assert.All([roster, SeedRoster.Create([A], SeedRoster.Parse(roster.ToLines()))], seeds =>
        {
            Assert.Equal([$"{A}", $"{A}/standby"], seeds.Seeds.Select(seed => seed.Key));
            Assert.Equal([B], seeds.GetAddresses($"{A}"));
            Assert.Equal([A], seeds.GetAddresses($"{A}/standby"));
        });
    }

    [Fact]
    public void Persists_discovered_seeds_across_a_restart()
    {
        var roster = SeedRoster.Create([A], SeedRoster.Empty).WithName($"{A}", "a").Merge([("b", B)], []);
        Assert.Equal(["a", "b"], roster.Seeds.Select(s => s.Name));
        var reloaded = SeedRoster.Create([A], SeedRoster.Parse(roster.ToLines()));
        Assert.Equal(roster.ToLines(), reloaded.ToLines());
        Assert.Same(reloaded, reloaded.WithName($"{A}", "a").Merge([("b", B)], []));
    }

    [Theory]
    [InlineData("10.0.0.1:4053", false)]
    [InlineData("https://a.example", true)]
    [InlineData("https://a.example https://b.example", false)]
    public void An_agent_with_a_tunnel_needs_one_for_each_seed(string configured, bool isMissing)
    {
        var addresses = SeedRoster.Parse([$"seed a {configured}"]).Seeds[0].Addresses;
        var roster = SeedRoster.Create(addresses, SeedRoster.Empty).WithName($"{addresses[0]}", "a");
        var single = new KnownSeeds { Others = { new SeedEndpoint { Name = "a", Address = $"{A}" } } };
        var shared = new KnownSeeds(single) { Together = true, Others = { new SeedEndpoint { Name = "a", Address = $"{B}" } } };
        var standby = new KnownSeeds { Others = { new SeedEndpoint { Name = "b", Address = $"{B}" } } };

        Assert.False(roster.Apply(single).IsMissingTunnels(single));
        Assert.Equal(isMissing, roster.Apply(shared).IsMissingTunnels(shared));
        Assert.Equal(isMissing, roster.Apply(standby).IsMissingTunnels(standby));
    }

    [Fact]
    public void Skips_the_address_of_a_revoked_seed_until_it_is_announced_again()
    {
        var roster = SeedRoster.Create([A], SeedRoster.Empty).WithName($"{A}", "a").Merge([("a", A), ("a", B)], []);
        roster = roster.Apply(new KnownSeeds { Others = { CreateLocation(B) }, Revoked = { CreateLocation(A) } });
        Assert.Equal([B], roster.GetAddresses($"{A}"));
        Assert.Equal([B], SeedRoster.Create([A], SeedRoster.Parse(roster.ToLines())).GetAddresses($"{A}"));
        Assert.Equal([A, B], roster.Apply(new KnownSeeds { Others = { CreateLocation(A), CreateLocation(B) } }).GetAddresses($"{A}"));

        static SeedEndpoint CreateLocation(HostPort address) => new() { Name = "a", Address = $"{address}" };
    }

    [Fact]
    public void Corrects_addresses_stored_under_the_name_of_the_first_seed()
    {
        var roster = SeedRoster.Parse([$"seed b {B}", $"seed a {A} {B} {C}"]).WithAddress("a", A).WithSeedFirst("a");
        Assert.Equal([$"seed a {A}", $"seed b {B}"], roster.ToLines());
        Assert.Same(roster, roster.WithAddress("a", A).WithSeedFirst("a"));
    }

    [Fact]
    public void Ignores_stored_seeds_from_another_cluster()
    {
        var stored = SeedRoster.Parse([$"seed a {A}", $"seed b {B}"]);
        Assert.Equal([$"{C}"], SeedRoster.Create([C], stored).Seeds.Select(s => s.Key));
    }

    [Fact]
    public void Merges_two_addresses_of_the_same_seed()
    {
        var merged = SeedRoster.Create([A, A2], SeedRoster.Empty).WithName($"{A}", "a").WithName($"{A2}", "a");
        var seed = Assert.Single(merged.Seeds);
        Assert.Equal([A, A2], seed.Addresses.AsEnumerable());
        Assert.Equal($"{A}", seed.Key);
    }

    [Fact]
    public void Keeps_the_configured_and_most_recent_addresses_of_a_seed_that_moved()
    {
        var moved = SeedRoster.Create([A], SeedRoster.Empty).WithName($"{A}", "a").Merge([("a", B)], []).Merge([("a", A2)], [])
            .Merge([("a", C)], []);
        var seed = Assert.Single(moved.Seeds);
        Assert.Equal([A, A2, C], seed.Addresses.AsEnumerable());
    }

    [Fact]
    public void Excludes_a_removed_seed_until_it_rejoins_even_if_it_is_still_configured()
    {
        var afterRemoval = SeedRoster.Create([A, B], SeedRoster.Empty).WithName($"{A}", "a").WithName($"{B}", "b").Merge([], ["b"]);
        Assert.Equal(["a"], afterRemoval.Seeds.Select(s => s.Name));
        var reloaded = SeedRoster.Create([A, B], SeedRoster.Parse(afterRemoval.ToLines()));
        Assert.Equal(["a"], reloaded.Seeds.Select(s => s.Name));
        Assert.Equal(["a", "b"], reloaded.Merge([("b", B)], []).Seeds.Select(s => s.Name));
    }

    [Fact]
    public void Never_removes_the_last_seed_and_ignores_invalid_entries()
    {
        var singleSeed = SeedRoster.Create([A], SeedRoster.Empty).WithName($"{A}", "a");
        Assert.Same(singleSeed, singleSeed.Merge([("no name", B)], ["a"]));
        Assert.Empty(SeedRoster.Parse(["", "seed", "seed x", "seed x nowhere", "# seed x 10.0.0.1:1", "seat x 10.0.0.1:1"]).Seeds);
        Assert.Equal([$"{A}"], SeedRoster.Create([A], SeedRoster.Parse([$"gone a {A}"])).Seeds.Select(s => s.Key));
    }
}
