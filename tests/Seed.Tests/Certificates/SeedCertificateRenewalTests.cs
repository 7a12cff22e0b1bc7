using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

/// <summary>Tests a seed whose uptime exceeds the lifetime of its certificate.</summary>
[LinuxOnly]
public sealed class SeedCertificateRenewalTests
{
    [Fact]
    public async Task A_running_seed_renews_its_certificate_before_expiry_without_closing_links()
    {
        // The certificate is issued 340 days in the past, so it expires in 25 days.
        var clock = new SkewedTimeProvider(TimeSpan.FromDays(-340));
        await using var seed = await TlsTestSeed.StartAsync(new ClockMonitor(clock), renewalInterval: TimeSpan.FromMilliseconds(100));
        var before = await GetServerCertificateAsync(seed);
        var dashboard = seed.StartPeer(seed.Folder.DashboardCertificate, PeerRoles.Dashboard);
        var router = dashboard.ActorSelection(seed.GetActorPath(SeedPaths.Dashboards));
        await router.Ask<DashboardWelcome>(TlsTestSeed.CreateClientHello("ada"), TimeSpan.FromSeconds(30));

        clock.ResetOffset();
        await seed.WaitForLogAsync("Renewed and reloaded the local certificates");

        // The clock can change between the check of the seed certificate and the check of the other certificates. In that case, the next
        // check renews the seed certificate.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var after = await GetServerCertificateAsync(seed);
        while (after.SerialNumber == before.SerialNumber)
        {
            timeout.Token.ThrowIfCancellationRequested();
            after = await GetServerCertificateAsync(seed);
        }

        Assert.True(after.NotAfter > DateTime.Now.AddDays(360));
        Assert.True(seed.Store.Read().Certificates.ContainsKey(after.SerialNumber));

        // Both the existing link and a new link must work after the renewal.
        await router.Ask<DashboardWelcome>(TlsTestSeed.CreateClientHello("ada"), TimeSpan.FromSeconds(30));
        Assert.DoesNotContain(seed.Logs, n => n.Contains("Failed to renew", StringComparison.Ordinal));
        var agent = await seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        await agent
            .ActorSelection(seed.GetActorPath("nodes"))
            .Ask<HelloAccepted>(TlsTestSeed.CreateAgentHello("web-1", "id-1"), TimeSpan.FromSeconds(30));
    }

    private static async Task<X509Certificate2> GetServerCertificateAsync(TlsTestSeed seed)
    {
        await using var tls = await seed.ConnectTlsAsync();
        return new X509Certificate2(tls.RemoteCertificate!);
    }
}
