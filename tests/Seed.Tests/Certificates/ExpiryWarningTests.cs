using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Certificates.Expiry;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class ExpiryWarningTests : SeedApiTestBase
{
    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;

    [Fact]
    public void Warns_only_about_certificates_that_were_neither_renewed_nor_revoked()
    {
        CertificateEntry[] certificates =
        [
            CreateEntry("renewed", 5), CreateEntry("renewed", 250), CreateEntry("revoked", 5) with { Revoked = _now },
            CreateEntry("not-due", 29), CreateEntry("offline", 27),
        ];

        var warning = Assert.Single(ExpiryWarnings.ForClusterCertificates(certificates, _now));

        Assert.StartsWith($"the agent certificate of offline expires on {_now.AddDays(27):yyyy-MM-dd}", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(365, 29, false)]
    [InlineData(365, 27, true)]
    [InlineData(90, 20, false)]
    [InlineData(90, 14, true)]
    [InlineData(6, 2, false)]
    [InlineData(6, -1, true)]
    [LinuxOnly]
    public void The_warning_period_of_a_web_certificate_depends_on_its_lifetime(int lifetimeDays, int daysLeft, bool hasWarning)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(_now.AddDays(daysLeft - lifetimeDays), _now.AddDays(daysLeft));

        Assert.Equal(hasWarning, ExpiryWarnings.ForWebCertificate(certificate, "site.pem", _now).Length > 0);
    }

    [Fact]
    public void Warns_about_a_long_lived_API_token_until_it_is_rotated()
    {
        var accounts = TestAccounts.Open(Folder);
        var rights = new AccessRights(Role.Viewer);
        accounts.CreateToken("temporary", rights, _now.AddDays(7), "test");
        accounts.CreateToken("grafana", rights, _now.AddDays(365), "test");
        Assert.Empty(ExpiryWarnings.ForApiTokens(accounts.Current, _now.AddDays(6.5)));

        var warning = Assert.Single(ExpiryWarnings.ForApiTokens(accounts.Current, _now.AddDays(340)));
        Assert.StartsWith("API token grafana expires on ", warning, StringComparison.Ordinal);

        accounts.CreateToken("grafana", rights, _now.AddDays(700), "test");
        Assert.Empty(ExpiryWarnings.ForApiTokens(accounts.Current, _now.AddDays(340)));
    }

    [Fact]
    public void Warns_about_an_API_token_that_is_dated_in_the_future()
    {
        var accounts = TestAccounts.Open(Folder);
        accounts.CreateToken("temporary", new AccessRights(Role.Viewer), _now.AddHours(1), "test");

        var warning = Assert.Single(ExpiryWarnings.ForApiTokens(accounts.Current, _now.AddDays(-500)));

        Assert.Contains("while the clock was ahead", warning, StringComparison.Ordinal);
    }

    [Fact]
    public void Recommends_a_new_join_for_an_expired_certificate() => Assert.Contains(
        "enroll it again",
        Assert.Single(ExpiryWarnings.ForClusterCertificates([CreateEntry("web-1", -1)], _now)),
        StringComparison.Ordinal);

    [Fact]
    public async Task An_expiring_certificate_raises_an_alert()
    {
        await File.WriteAllTextAsync(Folder.RulesFile, "rules.seed-expiry.for = 0s");
        var store = new EnrollmentStore(Folder, new ClockMonitor(TimeProvider.System));
        await store.UpdateAsync(registry => (registry.AddCertificate(CreateEntry("web-1", 9)), true));
        await RunAsync(_ =>
        {
            var viewer = TestAccounts.CreateToken(Folder, Role.Viewer);
            return WaitUntilAsync(async () => await SendAsync(viewer, "GET", "alerts") is (200, var body)
                && body.Contains("the agent certificate of web-1 expires on", StringComparison.Ordinal));
        });
    }

    private CertificateEntry CreateEntry(string name, int daysLeft) =>
        new($"{name}-{daysLeft}", name, PeerRoles.Agent, "token", _now.AddDays(daysLeft - 365), _now.AddDays(daysLeft), null);
}
