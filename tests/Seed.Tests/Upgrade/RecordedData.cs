using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Trust;

namespace ClusterMonitor.Seed.Tests.Upgrade;

/// <summary>
/// A copy of the data folders that a release left on disk (<c>Fixtures/record-data.py</c> made them), and a clock that goes on from the
/// moment at which they were left: samples, silence and page are as old as they were then, whenever the test runs.
/// </summary>
internal sealed class RecordedData : TimeProvider, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("recorded-").FullName;
    private readonly TimeSpan _age;

    public RecordedData(string name)
    {
        using (var file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Fixtures", name)))
        using (var unpacked = new GZipStream(file, CompressionMode.Decompress))
        {
            TarFile.ExtractToDirectory(unpacked, _folder, overwriteFiles: false);
        }

        Facts = JsonNode.Parse(Expected("recorded.json"))!;
        _age = System.GetUtcNow() - Facts["ended"]!.GetValue<DateTimeOffset>();
        RenewWhatEnded();
    }

    /// <summary>Of the seed, and of agent db-1 on its machine.</summary>
    public DataFolder Seed => new(Path.Combine(_folder, "seed"));

    /// <summary>Of agent web-1, which joined by token.</summary>
    public DataFolder Web => new(Path.Combine(_folder, "web-1"));

    /// <summary>When it was recorded, what was asked, what the outboxes hold.</summary>
    public JsonNode Facts { get; }

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() - _age;

    /// <summary>What the release itself said.</summary>
    public string Expected(string file) => File.ReadAllText(Path.Combine(_folder, "expected", file));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>
    /// Links go by the machine's clock, and certificates last a year: after that, the recorded authority gives new ones, as it would have
    /// in time.
    /// </summary>
    private void RenewWhatEnded()
    {
        LocalCertificates.Prepare(Seed, "seed-1", System, _ => { });
        var files = Web.JoinedAgentCertificate("web-1");
        using var held = LocalCertificateFile.TryRead(files)!;
        if (held.NotAfter.ToUniversalTime() < System.GetUtcNow() + LocalCertificates.RenewBefore)
        {
            using var authority = AuthorityFiles.Open(Seed, System, _ => { });
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var nodeId = File.ReadAllText(Path.Combine(Web.Agent("web-1"), "node-id")).Trim();
            using var issued = authority.Issue(
                new PublicKey(key), "web-1", AkkaConfig.AgentRole, CertificateAuthority.LeafLifetime, nodeId);
            LocalCertificateFile.Write(files, issued, new SystemKey(key), authority.Certificate, FileModes.OwnerFile);
        }
    }
}
