using ClusterMonitor.Seed.Certificates.Expiry;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Store;

public sealed class ClockJumpTests
{
    private static readonly TimeSpan Jump = TimeSpan.FromDays(500);

    [Theory]
    [AllDatabases]
    public void Forward_jump_deletes_nothing_and_its_correction_restores_expired_entries(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind);
        var store = CreateStoreWithToken(database);
        var digest = store.Current.Digest;

        database.Time.AdjustWallClock(Jump);
        Assert.Empty(store.Refresh().GetAll("tokens"));
        store.Flush();
        store.Update("ann", _ => []);
        Assert.Equal(1, database.Count("config_entry"));
        Assert.True(store.GetPurgeTimeMs() <= database.NowMs - (long)Jump.TotalMilliseconds);
        Assert.Equal((long)Jump.TotalMilliseconds, database.NowMs - store.Clock.GetRetentionTimeMs());
        Assert.Contains("jumped forward", store.Clock.GetWarning(), StringComparison.Ordinal);

        database.Time.AdjustWallClock(-Jump);
        Assert.Equal(digest, store.Refresh().Digest);
        Assert.Equal(("", 1), (store.Clock.GetWarning(), store.ClockCorrectionCount));
    }

    [Theory]
    [AllDatabases]
    public void Process_that_starts_with_a_wrong_clock_deletes_nothing(DatabaseKind kind)
    {
        using var database = new TestControlDatabase(kind) { Time = new ManualTimeProvider(DateTimeOffset.UtcNow) };
        CreateStoreWithToken(database);
        database.Time.AdjustWallClock(Jump);

        database.OpenStore().Flush();

        Assert.Equal(1, database.Count("config_entry"));
    }

    [Fact]
    public void Lasting_jump_is_accepted_if_another_seed_confirms_it()
    {
        using var database = new TestControlDatabase(DatabaseKind.Sqlite);
        var store = CreateStoreWithToken(database);
        database.Time.AdjustWallClock(Jump);
        Assert.Equal(database.NowMs - (long)Jump.TotalMilliseconds, store.GetPurgeTimeMs());

        database.Time.Advance(ClockMonitor.JumpTimeout);
        store.Clock.RecordPeerTime("b", database.NowMs);

        Assert.Equal(database.NowMs, store.GetPurgeTimeMs());
    }

    [Fact]
    public void Correcting_a_backward_jump_is_not_a_forward_jump()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UtcNow);
        var clock = new ClockMonitor(time);
        time.AdjustWallClock(-Jump);
        Assert.Contains("jumped back", clock.GetWarning(), StringComparison.Ordinal);
        time.AdjustWallClock(Jump);
        Assert.Empty(clock.GetWarning());
    }

    [Fact]
    public void Seed_that_is_ahead_of_a_peer_purges_by_the_time_of_the_peer()
    {
        using var database = new TestControlDatabase(DatabaseKind.Sqlite);
        var store = CreateStoreWithToken(database);

        store.Clock.RecordPeerTime("b", database.NowMs - (long)Jump.TotalMilliseconds);
        Assert.Equal(database.NowMs - (long)Jump.TotalMilliseconds, store.GetPurgeTimeMs());
        Assert.Contains("ahead of seed b", store.Clock.GetWarning(), StringComparison.Ordinal);

        store.Clock.RecordPeerTime("b", database.NowMs + (long)Jump.TotalMilliseconds);
        Assert.Equal(database.NowMs, store.GetPurgeTimeMs());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Correction_restores_the_lifetime_of_an_API_token_unless_a_peer_is_ahead(bool isPeerAhead)
    {
        using var database = new TestControlDatabase(DatabaseKind.Sqlite);
        var store = database.OpenStore();
        var accounts = new AccountStore(store, store.Clock, Assert.Fail);
        database.Time.Advance(ClockMonitor.StartupDelay);
        var now = database.Time.GetUtcNow();
        database.Time.AdjustWallClock(Jump);
        accounts.CreateToken("ci", new AccessRights(Role.Viewer), now.AddHours(1) + Jump, "ann");
        database.Time.AdjustWallClock(-Jump);
        store.Clock.RecordPeerTime("b", (isPeerAhead ? now + Jump : now).ToUnixTimeMilliseconds());

        TokenLifetimeCorrector.Correct(accounts, store.Clock, "a");
        database.Time.Advance(TimeSpan.FromMinutes(30));
        TokenLifetimeCorrector.Correct(accounts, store.Clock, "a");

        var hash = Assert.Single(accounts.Current.Tokens.Values).Hash;
        Assert.NotNull(accounts.Current.FindCredential(hash, now.AddMinutes(59)));
        Assert.Equal(isPeerAhead, accounts.Current.FindCredential(hash, now.AddMinutes(61)) is not null);
    }

    private static ConfigStore CreateStoreWithToken(TestControlDatabase database)
    {
        var store = database.OpenStore();
        database.Time.Advance(ClockMonitor.StartupDelay);
        store.Update("ann", _ => [new("tokens", "t", "", database.Time.GetUtcNow().AddDays(30).ToUnixTimeMilliseconds())]);
        return store;
    }
}
