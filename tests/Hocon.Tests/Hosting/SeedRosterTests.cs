using ClusterMonitor.Messages;

namespace Hocon.Tests.Hosting;

public sealed class SeedRosterTests
{
    private static readonly HostPort A = new("10.0.0.1", 4053);
    private static readonly HostPort A2 = new("192.168.0.1", 4053);
    private static readonly HostPort B = new("10.0.0.2", 4053);
    private static readonly HostPort C = new("10.0.0.3", 4053);

    [Fact]
    public void A_seed_tells_of_others_and_they_are_there_after_a_restart()
    {
        var told = SeedRoster.Of([A], SeedRoster.Empty).Met($"{A}", "a").Told([("b", B)], []);
        Assert.Equal(["a", "b"], told.Seeds.Select(s => s.Name));
        var again = SeedRoster.Of([A], SeedRoster.Parse(told.ToLines()));
        Assert.Equal(told.ToLines(), again.ToLines());
        Assert.Same(again, again.Met($"{A}", "a").Told([("b", B)], []));
    }

    [Fact]
    public void The_address_of_a_revoked_seed_is_not_tried_until_another_seed_uses_it()
    {
        var roster = SeedRoster.Of([A], SeedRoster.Empty).Met($"{A}", "a").Told([("a", A), ("a", B)], []);
        roster = roster.Apply(new SeedsKnown { Others = { Place(B) }, Revoked = { Place(A) } });
        Assert.Equal([B], roster.AddressesOf($"{A}"));
        Assert.Equal([B], SeedRoster.Of([A], SeedRoster.Parse(roster.ToLines())).AddressesOf($"{A}"));
        Assert.Equal([A, B], roster.Apply(new SeedsKnown { Others = { Place(A), Place(B) } }).AddressesOf($"{A}"));

        static SeedPlace Place(HostPort address) => new() { Name = "a", Address = $"{address}" };
    }

    [Fact]
    public void Addresses_that_were_stored_under_the_first_seeds_name_are_corrected()
    {
        var roster = SeedRoster.Parse([$"seed b {B}", $"seed a {A} {B} {C}"]).WithAddress("a", A).WithFirst("a");
        Assert.Equal([$"seed a {A}", $"seed b {B}"], roster.ToLines());
        Assert.Same(roster, roster.WithAddress("a", A).WithFirst("a"));
    }

    [Fact]
    public void What_was_remembered_of_another_cluster_is_not_believed()
    {
        var remembered = SeedRoster.Parse([$"seed a {A}", $"seed b {B}"]);
        Assert.Equal([$"{C}"], SeedRoster.Of([C], remembered).Seeds.Select(s => s.Key));
    }

    [Fact]
    public void Two_addresses_of_one_seed_become_one_seed_that_is_tried_by_both()
    {
        var both = SeedRoster.Of([A, A2], SeedRoster.Empty).Met($"{A}", "a").Met($"{A2}", "a");
        var seed = Assert.Single(both.Seeds);
        Assert.Equal([A, A2], seed.Addresses.AsEnumerable());
        Assert.Equal($"{A}", seed.Key);
    }

    [Fact]
    public void A_seed_that_moved_is_tried_at_its_new_address_as_well_and_keeps_its_key()
    {
        var moved = SeedRoster.Of([A], SeedRoster.Empty).Met($"{A}", "a").Told([("a", B)], []).Told([("a", A2)], []).Told([("a", C)], []);
        var seed = Assert.Single(moved.Seeds);
        Assert.Equal([A, A2, C], seed.Addresses.AsEnumerable());
    }

    [Fact]
    public void A_seed_that_is_gone_stays_away_also_if_a_configuration_still_names_it_until_it_is_back()
    {
        var gone = SeedRoster.Of([A, B], SeedRoster.Empty).Met($"{A}", "a").Met($"{B}", "b").Told([], ["b"]);
        Assert.Equal(["a"], gone.Seeds.Select(s => s.Name));
        var again = SeedRoster.Of([A, B], SeedRoster.Parse(gone.ToLines()));
        Assert.Equal(["a"], again.Seeds.Select(s => s.Name));
        Assert.Equal(["a", "b"], again.Told([("b", B)], []).Seeds.Select(s => s.Name));
    }

    [Fact]
    public void The_last_seed_stays_whatever_is_said_and_nonsense_is_passed_over()
    {
        var one = SeedRoster.Of([A], SeedRoster.Empty).Met($"{A}", "a");
        Assert.Same(one, one.Told([("no name", B)], ["a"]));
        Assert.Empty(SeedRoster.Parse(["", "seed", "seed x", "seed x nowhere", "# seed x 10.0.0.1:1", "seat x 10.0.0.1:1"]).Seeds);
        Assert.Equal([$"{A}"], SeedRoster.Of([A], SeedRoster.Parse([$"gone a {A}"])).Seeds.Select(s => s.Key));
    }
}
