using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

[LinuxOnly]
public sealed class LocalCertificateManagerTests : DataFolderTestBase
{
    private static readonly DateTimeOffset Start = DateTimeOffset.Parse("2026-11-21T20:00:00Z");

    private readonly List<string> _logs = [];

    [Fact]
    public void First_start_creates_a_CA_and_issues_three_certificates()
    {
        Prepare(Start);
        using var authority = OpenAuthority(Start);
        foreach (var (files, name, role) in GetLeafCertificates())
        {
            using var leaf = Load(files.Certificate);
            Assert.Equal($"CN={name}, OU={role}, O=ClusterMonitor", leaf.Subject);
            Assert.Equal(role, PeerRoles.FromCertificate(leaf));
            Assert.True(authority.IsIssuerOf(leaf));
            Assert.True(leaf.HasPrivateKey);
            Assert.Equal(Start.AddDays(-1).UtcDateTime, leaf.NotBefore.ToUniversalTime());
            Assert.Equal(Start.AddDays(365).UtcDateTime, leaf.NotAfter.ToUniversalTime());
            Assert.Equal(File.ReadAllText(Path.Combine(Folder.CaDirectory, "ca.crt")), File.ReadAllText(files.CaCertificate));
        }

        Assert.Contains(_logs, n => n.Contains(Convert.ToHexStringLower(authority.Fingerprint), StringComparison.Ordinal));
        Assert.InRange(authority.Certificate.NotAfter, Start.AddDays(3650).DateTime, Start.AddDays(3660).DateTime);
    }

    [Fact]
    public void Keys_are_owner_only_except_the_group_readable_dashboard_key()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        Prepare(Start);
        Assert.Equal(FileModes.OwnerFile, File.GetUnixFileMode(Path.Combine(Folder.CaDirectory, "ca.key")));
        Assert.Equal(FileModes.OwnerFile, File.GetUnixFileMode(Folder.SeedCertificate.Certificate));
        Assert.Equal(FileModes.OwnerFile, File.GetUnixFileMode(Folder.LocalAgentCertificate.Certificate));
        Assert.Equal(FileModes.GroupFile, File.GetUnixFileMode(Folder.DashboardCertificate.Certificate));
        Assert.Equal(FileModes.OwnerFolder, File.GetUnixFileMode(Folder.CaDirectory));
        Assert.Equal(FileModes.OwnerFolder, File.GetUnixFileMode(Folder.SeedDirectory));
        Assert.Equal(FileModes.OwnerFolder, File.GetUnixFileMode(Folder.AgentsDirectory));
        Assert.True(File.GetUnixFileMode(Folder.DashboardDirectory).HasFlag(UnixFileMode.GroupRead | UnixFileMode.GroupExecute));
        Assert.Empty(Directory.GetFiles(Folder.Path, "*.new", SearchOption.AllDirectories));
    }

    [Fact]
    public void A_later_start_reuses_the_existing_certificates()
    {
        Prepare(Start);
        var before = ReadAllFiles();
        _logs.Clear();
        Prepare(Start.AddDays(300));
        Assert.Equal(before, ReadAllFiles());
        Assert.Empty(_logs);
    }

    [Fact]
    public void Renews_certificates_close_to_expiry_and_keeps_the_CA()
    {
        Prepare(Start);
        var before = ReadAllFiles();
        Prepare(Start.AddDays(336));
        var after = ReadAllFiles();
        Assert.Equal(before["ca/ca.crt"], after["ca/ca.crt"]);
        foreach (var (files, _, _) in GetLeafCertificates())
        {
            var name = Path.GetRelativePath(Folder.Path, files.Certificate);
            Assert.NotEqual(before[name], after[name]);
            using var leaf = Load(files.Certificate);
            Assert.Equal(Start.AddDays(336 + 365).UtcDateTime, leaf.NotAfter.ToUniversalTime());
        }
    }

    [Fact]
    public void Reissues_certificates_signed_by_another_CA()
    {
        Prepare(Start);
        Directory.Delete(Folder.CaDirectory, recursive: true);
        Prepare(Start);
        using var authority = OpenAuthority(Start);
        foreach (var (files, _, _) in GetLeafCertificates())
        {
            using var leaf = Load(files.Certificate);
            Assert.True(authority.IsIssuerOf(leaf));
            Assert.Equal(authority.Certificate.ExportCertificatePem().Trim(), File.ReadAllText(files.CaCertificate).Trim());
        }
    }

    [Fact]
    public void Keeps_the_CA_key_when_the_CA_certificate_is_missing()
    {
        Prepare(Start);
        var key = File.ReadAllText(Path.Combine(Folder.CaDirectory, "ca.key"));
        File.Delete(Path.Combine(Folder.CaDirectory, "ca.crt"));
        Prepare(Start);
        Assert.Equal(key, File.ReadAllText(Path.Combine(Folder.CaDirectory, "ca.key")));
    }

    [Theory]
    [InlineData("ca/ca.key", "restore it from a backup")]
    [InlineData("ca/ca.crt", "restore it from a backup")]
    [InlineData("seed/seed.pfx", "delete the file so that the seed regenerates it")]
    [InlineData("agents/local.pfx", "delete the file so that the seed regenerates it")]
    [InlineData("dashboard/dashboard.pfx", "delete the file so that the seed regenerates it")]
    public void A_corrupt_file_fails_with_a_remedy_and_is_not_modified(string file, string remedy)
    {
        Prepare(Start);
        var path = Path.Combine(Folder.Path, file);
        foreach (var corruptContent in new[] { "", "garbage", File.ReadAllText(path)[..40] })
        {
            File.WriteAllText(path, corruptContent);
            var error = Assert.Throws<UserError>(() => Prepare(Start));
            Assert.StartsWith($"{path} is corrupt", error.Message, StringComparison.Ordinal);
            Assert.EndsWith(remedy, error.Message, StringComparison.Ordinal);
            Assert.DoesNotContain('\n', error.Message);
            Assert.Equal(corruptContent, File.ReadAllText(path));
        }
    }

    [Fact]
    public void Fails_when_the_CA_key_does_not_match_the_CA_certificate()
    {
        Prepare(Start);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        File.WriteAllText(Path.Combine(Folder.CaDirectory, "ca.key"), other.ExportPkcs8PrivateKeyPem());
        Assert.Contains(
            "private key does not match the certificate", Assert.Throws<UserError>(() => Prepare(Start)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Fails_without_creating_a_new_key_when_the_CA_key_is_missing()
    {
        Prepare(Start);
        File.Delete(Path.Combine(Folder.CaDirectory, "ca.key"));
        Assert.Contains("ca.key is missing; restore it", Assert.Throws<UserError>(() => Prepare(Start)).Message, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(Folder.CaDirectory, "ca.key")));
    }

    [Fact]
    public void Fails_when_the_CA_is_not_yet_valid()
    {
        Prepare(Start);
        var error = Assert.Throws<UserError>(() => Prepare(DateTimeOffset.UnixEpoch.AddYears(30)));
        Assert.Contains("check the system clock", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Tolerates_a_clock_that_moves_back_12_hours_after_the_first_start()
    {
        Prepare(Start);
        _logs.Clear();
        Prepare(Start.AddHours(-12));
        Assert.Empty(_logs);
    }

    [Fact]
    public void Restricts_a_world_readable_key_and_logs_the_change()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        Prepare(Start);
        File.SetUnixFileMode(Folder.SeedCertificate.Certificate, FileModes.OwnerFile | UnixFileMode.OtherRead);
        Prepare(Start);
        Assert.Equal(FileModes.OwnerFile, File.GetUnixFileMode(Folder.SeedCertificate.Certificate));
        Assert.Contains(_logs, n => n.Contains("was readable by other users", StringComparison.Ordinal));
    }

    private static X509Certificate2 Load(string path) => X509CertificateLoader.LoadPkcs12FromFile(path, "");

    private void Prepare(DateTimeOffset now) =>
        LocalCertificateManager.Prepare(Folder, "north", new ClockMonitor(new ManualTimeProvider(now)), _logs.Add);

    private CertificateAuthority OpenAuthority(DateTimeOffset now) =>
        CertificateAuthorityStore.LoadOrCreate(Folder, new ClockMonitor(new ManualTimeProvider(now)), _ => { });

    private IEnumerable<(CertificateFiles Files, string Name, string Role)> GetLeafCertificates() =>
    [
        (Folder.SeedCertificate, "north", "seed"),
        (Folder.LocalAgentCertificate, "local", "agent"),
        (Folder.DashboardCertificate, "dashboard", "dashboard"),
    ];

    private Dictionary<string, string> ReadAllFiles() => Directory
        .GetFiles(Folder.Path, "*", SearchOption.AllDirectories)
        .ToDictionary(f => Path.GetRelativePath(Folder.Path, f), f => Convert.ToBase64String(File.ReadAllBytes(f)));
}
