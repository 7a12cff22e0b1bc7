using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class CertificateRevocationTests : TrustTestBase
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [LinuxOnly]
    public async Task A_renewal_does_not_escape_a_revocation_on_a_disconnected_seed(bool isByName)
    {
        var peer = await JoinAsync();
        var now = Seed.Time.GetUtcNow();
        var standby = Seed.Store.Read().RevokeCertificates(isByName ? peer.Name : peer.Serial, now).Document;

        var renewed = await RenewAsync(await RenewAsync(peer));

        var first = Seed.Store.Read();
        Assert.False(first.IsRevoked(renewed.Serial));
        Assert.Equal(now, standby.FindOrRecover(renewed, now).Revoked);
        Assert.True(standby.Merge(first.Certificates.Values).IsRevoked(renewed.Serial));
        Assert.True(first.Merge(standby.Certificates.Values).IsRevoked(renewed.Serial));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_forced_revocation_applies_to_an_unknown_certificate_but_not_to_a_later_one(bool isByName)
    {
        var backup = Seed.Store.Read();
        var peer = await JoinAsync();
        await Seed.Store.UpdateAsync(_ => (backup, true));
        var time = new ManualTimeProvider(Seed.Time.GetUtcNow().AddMinutes(1));
        var manager = new EnrollmentManager(
            Seed.Folder, SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty), Seed.Store, time);
        var argument = isByName ? peer.Name : peer.Serial;

        await Assert.ThrowsAsync<UserError>(() => manager.RevokeCertificatesAsync(argument));
        await manager.RevokeCertificatesAsync(argument, force: true);

        var later = peer with { Serial = "01", Expires = peer.Expires.AddHours(1) };
        Assert.NotNull(Seed.Store.Read().FindOrRecover(peer, time.GetUtcNow()).Revoked);
        Assert.Null(Seed.Store.Read().FindOrRecover(later, time.GetUtcNow().AddHours(2)).Revoked);

        var restored = Seed.Store.Read();
        CertificateEntry[] fromStandby = [CertificateEntry.Recover(peer), CertificateEntry.Recover(later)];
        var merged = restored.Merge(restored.ApplyRevocationsByName(fromStandby, time.GetUtcNow().AddHours(2)));
        Assert.Equal((true, false), (merged.IsRevoked(peer.Serial), merged.IsRevoked(later.Serial)));
    }

    private async Task<PeerIdentity> JoinAsync()
    {
        using var joined = await Seed.JoinAsync(await Seed.CreateTokenAsync());
        return PeerIdentity.FromCertificate(joined.Certificate, null);
    }

    private async Task<PeerIdentity> RenewAsync(PeerIdentity peer)
    {
        var time = Seed.Time;
        using var authority = CertificateAuthorityStore.LoadOrCreate(Seed.Folder, time, _ => { });
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var rejections = new JoinRejectionTracker(Seed.Store, time);
        var handler = new EnrollmentHandler(
            authority, Seed.Store, new(ActorRefs.Nobody), new(time, _ => { }), rejections, time, () => true, _ => { }, (_, _, _) => { });
        var request =
            new CertificateRenewalRequest { CertificateRequest = ByteString.CopyFrom(CertificateNames.CreateSigningRequest(key, "a")) };
        var response = await handler.RenewAsync(peer, request);
        using var certificate = X509CertificateLoader.LoadCertificate(response.Certificate.ToByteArray());
        return PeerIdentity.FromCertificate(certificate, null);
    }
}
