using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Host.Cli;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>
/// A copy of the data directories written by an earlier release (created by <c>Fixtures/record-data.py</c>). The clock resumes at the end
/// of the recording, so samples, mutes and notifications have the same age in every test run.
/// </summary>
internal sealed partial class RecordedData : TimeProvider, IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("recorded-").FullName;
    private readonly TimeSpan _age;

    public RecordedData(string release)
    {
        using (var file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Fixtures", $"data-{release}.tar.gz")))
        using (var decompressed = new GZipStream(file, CompressionMode.Decompress))
        {
            TarFile.ExtractToDirectory(decompressed, _folder, overwriteFiles: false);
        }

        Metadata = JsonNode.Parse(ReadExpected("recorded.json"))!;
        _age = System.GetUtcNow() - Metadata["ended"]!.GetValue<DateTimeOffset>();
        Seed = LocalAgent;
        RenewExpiringCertificates();
        RedirectToWebsite();
    }

    /// <summary>Gets the data directory of the seed.</summary>
    public DataFolder Seed { get; private set; }

    /// <summary>Gets the data directory of the db-1 agent, which the recorded seed shared.</summary>
    public DataFolder LocalAgent => new(Path.Combine(_folder, "seed"));

    /// <summary>Gets the data directory of the web-1 agent, which joined with a token.</summary>
    public DataFolder WebAgent => new(Path.Combine(_folder, "web-1"));

    /// <summary>Gets the recording time, the recorded queries and the contents of the outboxes.</summary>
    public JsonNode Metadata { get; }

    /// <summary>Gets the server that replaces the recorded address of all receivers and checks.</summary>
    public FakeHttpServer Website { get; } = FakeHttpServer.WithResponse("200 OK");

    /// <summary>Gets the URL of the shared database, or an empty string for SQLite.</summary>
    public string StoreUrl { get; init; } = "";

    public ConcurrentStringWriter Log { get; } = new();

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() - _age;

    /// <summary>Returns the output that the recorded release produced.</summary>
    public string ReadExpected(string file) => File.ReadAllText(Path.Combine(_folder, "expected", file));

    /// <summary>Moves the seed to a new data directory that has only what the recorded backup contains.</summary>
    public async Task RestoreBackupAsync()
    {
        Seed = new DataFolder(Path.Combine(_folder, "restored"));
        await RunAsync("restore", Path.Combine(_folder, "seed.backup"));
        await RunAsync("user", "confirm", "--yes");
        RenewExpiringCertificates();
        RedirectToWebsite();
    }

    /// <summary>Runs a <c>clustermonitor</c> command that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output) = await TryRunAsync(arguments);
        Assert.True(code == ExitCodes.Success, $"{string.Join(' ', arguments)}: {Log}");
        return output;
    }

    public async Task<(int Code, string Output)> TryRunAsync(params string[] arguments)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var code = await SeedCommands.Build(CreateContext(output)).RunAsync([.. arguments, "--data", Seed.Path]);
        return (code, output.ToString());
    }

    public ProgramContext CreateContext(TextWriter output)
    {
        var environment = new Dictionary<string, string> { ["MONITOR_SEED_STORE"] = StoreUrl };
        return new ProgramContext("test", output, Log, this, new Random(4), environment, TerminalStatus.None);
    }

    public async ValueTask DisposeAsync()
    {
        await Website.DisposeAsync();
        TemporaryFolder.Delete(_folder);
    }

    [GeneratedRegex(@"127\.0\.0\.1:\d+")]
    private static partial Regex LoopbackAddressRegex();

    private void RedirectToWebsite()
    {
        var address = new Uri(Website.Url).Authority;
        foreach (var path in new[] { Seed.RulesFile, Seed.ChecksFile }.Where(File.Exists))
        {
            File.WriteAllText(path, LoopbackAddressRegex().Replace(File.ReadAllText(path), address));
        }

        if (File.Exists(Seed.ConfigDatabaseFile))
        {
            using var connection = new SqliteConnection($"Data Source={Seed.ConfigDatabaseFile};Pooling=false");
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText = $"UPDATE config_entry SET body = replace(body, '127.0.0.1:8080', '{address}')";
            command.ExecuteNonQuery();
        }
    }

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
