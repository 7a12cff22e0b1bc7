using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.EndToEnd.Fleet;

/// <summary>Tests renewal of expiring certificates with real processes.</summary>
[Slow]
public sealed class RenewalTests
{
    [Fact]
    public async Task Dashboard_renews_an_expiring_certificate_once_when_it_runs_a_query()
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartHostedSeedAsync();
        var dashboardDirectory = Path.Combine(fleet.Folder, "workstation", "dashboard");
        Directory.CreateDirectory(dashboardDirectory);
        using var expiring = await IssueAsync(fleet.Data, "ada-laptop", TimeSpan.FromHours(6));
        await File.WriteAllBytesAsync(Path.Combine(dashboardDirectory, "dashboard.pfx"), expiring.Export(X509ContentType.Pfx));
        File.Copy(Path.Combine(fleet.Data, "dashboard", "ca.crt"), Path.Combine(dashboardDirectory, "ca.crt"));
        await File.WriteAllTextAsync(Path.Combine(dashboardDirectory, "joined"), fleet.Address + "\n");

        // The dashboard waits at most two seconds for renewal, so a busy seed may require several queries.
        using var renewed = await Wait.ForAsync("a new certificate", () => QueryAndLoadCertificateAsync(fleet, dashboardDirectory), c =>
            c.NotAfter > DateTime.Now.AddDays(360));
        Assert.Equal(expiring.Subject, renewed.Subject);
        var before = await fleet.RunSeedCommandAsync("cert", "list");

        using var after = await QueryAndLoadCertificateAsync(fleet, dashboardDirectory);
        Assert.Equal(renewed.SerialNumber, after.SerialNumber);
        Assert.Equal(before, await fleet.RunSeedCommandAsync("cert", "list"));
    }

    /// <summary>Runs a status query and returns the dashboard certificate that is on disk afterward.</summary>
    private static async Task<X509Certificate2> QueryAndLoadCertificateAsync(MonitoredFleet fleet, string dashboardDirectory)
    {
        await Wait.ForSuccessAsync(() => RunningProgram.RunAsync(
            Programs.Tui, fleet.Folder, "node", "list", "--json", "--data", Path.Combine(fleet.Folder, "workstation")));
        return X509CertificateLoader.LoadPkcs12FromFile(Path.Combine(dashboardDirectory, "dashboard.pfx"), "");
    }

    /// <summary>Issues a backdated dashboard certificate with the CA key from the seed's data directory.</summary>
    private static async Task<X509Certificate2> IssueAsync(string data, string name, TimeSpan remainingLifetime)
    {
        using var caKey = ECDsa.Create();
        caKey.ImportFromPem(await File.ReadAllTextAsync(Path.Combine(data, "ca", "ca.key")));
        using var ca = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(data, "ca", "ca.crt"));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}, OU=dashboard, O=ClusterMonitor", key, HashAlgorithmName.SHA256);

        // The CA is backdated, so most of this certificate's lifetime has already elapsed.
        var now = DateTimeOffset.UtcNow;
        var notBefore = new DateTimeOffset(ca.NotBefore);
        using var issued = request.Create(
            ca.SubjectName,
            X509SignatureGenerator.CreateForECDsa(caKey),
            notBefore,
            now + remainingLifetime,
            RandomNumberGenerator.GetBytes(12));
        return issued.CopyWithPrivateKey(key);
    }
}
