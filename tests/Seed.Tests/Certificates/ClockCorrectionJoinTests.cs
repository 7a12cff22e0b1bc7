using System.Security.Cryptography;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class ClockCorrectionJoinTests
{
    private static readonly TimeSpan Jump = TimeSpan.FromDays(1_000);

    private readonly OffsetTimeProvider _system = new();

    [Fact]
    public async Task The_first_host_confirms_the_correction_of_a_clock_that_was_ahead_from_the_start()
    {
        _system.Offset = Jump;
        var clock = new ClockMonitor(_system);
        await using var seed = await TlsTestSeed.StartAsync(clock);
        var token = await seed.CreateTokenAsync();

        _system.Offset = TimeSpan.Zero;
        await seed.WaitForLogAsync("Renewed and reloaded the local certificates");
        await Assert.ThrowsAsync<UserError>(() => seed.JoinAsync(JoinToken.Create(token.Fingerprint)));
        Assert.Contains("jumped back", clock.GetWarning(), StringComparison.Ordinal);
        var error = await Assert.ThrowsAsync<UserError>(() => seed.JoinAsync(token));
        Assert.Contains("clock was ahead; create a new one", error.Message, StringComparison.Ordinal);
        using var joined = await seed.JoinAsync(await seed.CreateTokenAsync());

        Assert.Empty(clock.GetWarning());
        Assert.InRange(DateTime.Now, joined.Certificate.NotBefore, joined.Certificate.NotAfter);
    }

    [Fact]
    public async Task A_later_host_does_not_confirm_a_backward_jump()
    {
        var clock = new ClockMonitor(_system);
        await using var seed = await TlsTestSeed.StartAsync(clock);
        var token = await seed.CreateTokenAsync();
        using var first = await seed.JoinAsync(token);

        _system.Offset = TimeSpan.FromHours(-2);
        await Assert.ThrowsAsync<UserError>(() => seed.JoinAsync(token, clock: _system));

        Assert.Contains("jumped back", clock.GetWarning(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_token_that_is_dated_in_the_future_is_rejected_if_it_has_a_lifetime(bool hasLifetime)
    {
        var now = _system.GetUtcNow();
        var token = JoinToken.Create(new byte[32]);
        var registry = EnrollmentRegistry.Empty.AddToken(
            token, PeerRoles.Agent, "*", 1, hasLifetime ? TimeSpan.FromHours(1) : null, now + Jump);

        Assert.Equal(hasLifetime, registry.Redeem(token.SecretHash, "web-1", now).Result.ErrorMessage is not null);
    }

    [Theory]
    [InlineData(0, "the certificate of web-1 was revoked at 1970-01-01 00:00:00Z")]
    [InlineData(730, "the certificate of web-1 was revoked")]
    public void A_rejection_omits_a_revocation_time_in_the_future(int daysAhead, string expected) => Assert.Equal(
        expected, RejoinPolicy.FormatRevocation("web-1", DateTimeOffset.UnixEpoch.AddDays(daysAhead), DateTimeOffset.UnixEpoch));

    private sealed class OffsetTimeProvider : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;
    }
}
