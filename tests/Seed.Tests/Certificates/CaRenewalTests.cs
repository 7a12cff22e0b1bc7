using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Host.Backup;

namespace ClusterMonitor.Seed.Tests.Certificates;

[LinuxOnly]
public sealed class CaRenewalTests
{
    [Fact]
    public void Repeated_renewals_keep_the_fingerprint_the_start_date_and_issued_certificates()
    {
        var clock = new ManualTimeProvider(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var leafKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = CertificateAuthority.Create(new SystemPrivateKey(key), new ClockMonitor(clock));
        using var original = authority.Certificate;
        for (var year = 0; year < 30; year++)
        {
            using var leaf = authority.Issue(new PublicKey(leafKey), "web-1", PeerRoles.Agent, CertificateAuthority.LeafLifetime);
            clock.Advance(CertificateAuthority.LeafLifetime);

            Assert.Equal(clock.GetUtcNow(), leaf.NotAfter);
            Assert.True(authority.IsIssuerOf(leaf));
            Assert.True(CertificateNames.IsIssuedBy(leaf, original));
            Assert.Equal(SHA256.HashData(original.RawData), authority.Fingerprint);
            Assert.Equal(original.NotBefore, authority.Certificate.NotBefore);
        }
    }

    [Fact]
    public async Task A_token_that_pins_the_expired_original_certificate_still_joins()
    {
        var clock = new SkewedTimeProvider(TimeSpan.FromDays(-4_000));
        await using var seed = await TlsTestSeed.StartAsync(new ClockMonitor(clock), renewalInterval: TimeSpan.FromMilliseconds(100));
        var token = await seed.CreateTokenAsync(createdAt: DateTimeOffset.UtcNow);

        clock.ResetOffset();
        await seed.WaitForLogAsync("Renewed the CA certificate");

        var files = seed.CreateCertificateFiles("web-1");
        using var enrolled = await seed.JoinAsync(token);
        LocalCertificateFile.Write(files, enrolled.Certificate, enrolled.Key, enrolled.CaCertificate, FileModes.OwnerFile);
        Assert.True(enrolled.CaCertificate.NotAfter > DateTime.Now.AddYears(9));
        Assert.True(LocalCertificateFile.IsValidForCluster(files, token.Fingerprint, DateTimeOffset.UtcNow));
    }

    [Fact]
    public async Task A_backup_from_before_a_renewal_belongs_to_the_same_installation()
    {
        await using var seed = await TlsTestSeed.StartAsync();
        var path = seed.Folder.SeedCertificate.CaCertificate;
        var entry = new BackupEntry(Path.GetRelativePath(seed.Folder.Path, path), 0, await File.ReadAllBytesAsync(path));

        LocalCertificateManager.Prepare(seed.Folder, "north", new ClockMonitor(new SkewedTimeProvider(TimeSpan.FromDays(3_000))), _ => { });

        Assert.NotEqual(entry.Data, await File.ReadAllBytesAsync(path));
        Assert.True(new DataFolderRestorer(seed.Folder, [entry], "test").IsSameInstallation);
    }

    [Fact]
    public async Task A_running_client_uses_its_renewed_certificate_for_new_links()
    {
        await using var seed = await TlsTestSeed.StartAsync();
        using var authority = CertificateAuthorityStore.LoadOrCreate(seed.Folder, new ClockMonitor(TimeProvider.System), _ => { });
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var files = seed.CreateCertificateFiles("laptop");
        WriteCertificate(TimeSpan.FromHours(-1));
        var links = PeerLinkManager.Get(seed.StartPeer(files, PeerRoles.Dashboard));
        await Assert.ThrowsAsync<LinkException>(() => links.ConnectAsync(seed.Address, CancellationToken.None));

        WriteCertificate(CertificateAuthority.LeafLifetime);

        Assert.Equal(Cluster.Get(seed.System).SelfAddress, await links.ConnectAsync(seed.Address, CancellationToken.None));

        void WriteCertificate(TimeSpan lifetime)
        {
            using var certificate = authority.Issue(new PublicKey(key), "laptop", PeerRoles.Dashboard, lifetime);
            LocalCertificateFile.Write(files, certificate, new SystemPrivateKey(key), authority.Certificate, FileModes.OwnerFile);
        }
    }
}
