using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>
/// A copy of the data directories written by an earlier release (created by <c>Fixtures/record-data.py</c>). The clock resumes at the end
/// of the recording, so samples, mutes and notifications have the same age in every test run.
/// </summary>
internal sealed class RecordedData : TimeProvider, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("recorded-").FullName;
    private readonly TimeSpan _age;

    public RecordedData(string name)
    {
        using (var file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Fixtures", name)))
        using (var decompressed = new GZipStream(file, CompressionMode.Decompress))
        {
            TarFile.ExtractToDirectory(decompressed, _folder, overwriteFiles: false);
        }

        Metadata = JsonNode.Parse(ReadExpected("recorded.json"))!;
        _age = System.GetUtcNow() - Metadata["ended"]!.GetValue<DateTimeOffset>();
        RenewExpiringCertificates();
    }

    /// <summary>Gets the data directory shared by the seed and the db-1 agent.</summary>
    public DataFolder Seed => new(Path.Combine(_folder, "seed"));

    /// <summary>Gets the data directory of the web-1 agent, which joined with a token.</summary>
    public DataFolder WebAgent => new(Path.Combine(_folder, "web-1"));

    /// <summary>Gets the recording time, the recorded queries and the contents of the outboxes.</summary>
    public JsonNode Metadata { get; }

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() - _age;

    /// <summary>Returns the output that the recorded release produced.</summary>
    public string ReadExpected(string file) => File.ReadAllText(Path.Combine(_folder, "expected", file));

    public void Dispose() => TemporaryFolder.Delete(_folder);

    /// <summary>
    /// Reissues expiring certificates with the recorded CA. TLS validation uses the system clock, and certificates are valid for one year.
    /// </summary>
    private void RenewExpiringCertificates()
    {
        LocalCertificateManager.Prepare(Seed, "seed-1", new ClockMonitor(System), _ => { });
        var files = WebAgent.GetJoinedAgentCertificate("web-1");
        using var current = LocalCertificateFile.TryRead(files)!;
        if (current.NotAfter.ToUniversalTime() < System.GetUtcNow() + LocalCertificateManager.RenewalWindow)
        {
            using var authority = CertificateAuthorityStore.LoadOrCreate(Seed, new ClockMonitor(System), _ => { });
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var nodeId = File.ReadAllText(Path.Combine(WebAgent.GetAgentDirectory("web-1"), "node-id")).Trim();
            using var issued = authority.Issue(
                new PublicKey(key), "web-1", AkkaConfig.AgentRole, CertificateAuthority.LeafLifetime, nodeId);
            LocalCertificateFile.Write(files, issued, new SystemPrivateKey(key), authority.Certificate, FileModes.OwnerFile);
        }
    }
}
