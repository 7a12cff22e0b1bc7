using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates.Installation;

/// <summary>Tests the download routes over real sockets. tests/install-command.sh tests the script that requests them.</summary>
[LinuxOnly]
public sealed class AgentDownloadTests : TrustTestBase
{
    [Fact]
    public async Task Downloads_do_not_use_up_the_token()
    {
        WriteArchive();
        var token = await Seed.CreateTokenAsync();
        using var tls = await ConnectAsync();
        var publicKey = ((X509Certificate2)tls.RemoteCertificate!).PublicKey.ExportSubjectPublicKeyInfo();
        var pin = Convert.ToBase64String(SHA256.HashData(publicKey));

        Assert.Contains($"seed='seed.example:443' token='{token.ToSecretString()}' pin='sha256//{pin}'", await GetAsync(token, ""));
        Assert.EndsWith("\r\n\r\nchecksum", await GetAsync(token, "/agents/arm64/sha256"));
        using var download = await SendAsync(FormatRequest(token, "/agents/arm64"));
        Assert.Equal("HTTP/1.1 200 OK", await download.ReadLineAsync());
        Assert.Equal(0, Seed.Store.Read().Tokens[token.Id].Used);
    }

    [Fact]
    public async Task Downloads_require_a_valid_agent_token()
    {
        WriteArchive();
        var revoked = await Seed.CreateTokenAsync();
        await Seed.Store.UpdateAsync(registry => registry.RevokeToken(revoked.Id, DateTimeOffset.UtcNow));
        var used = await Seed.CreateTokenAsync();
        using var credentials = await Seed.JoinAsync(used);
        (JoinToken Token, string Reason)[] cases =
        [
            (JoinToken.Create(used.Fingerprint), "unknown agent token"),
            (await Seed.CreateTokenAsync(PeerRoles.Dashboard), "unknown agent token"),
            (await Seed.CreateTokenAsync(createdAt: DateTimeOffset.UtcNow.AddHours(-2)), "expired at"),
            (revoked, "has been revoked"),
            (used, "usage limit"),
        ];

        foreach (var (token, reason) in cases)
        {
            Assert.Matches($"(?s)^HTTP/1.1 403 .*\r\n\r\necho '.*{reason}.*node add`' >&2\n.*\nexit 1\n$", await GetAsync(token, ""));
            Assert.Matches($"(?s)^HTTP/1.1 403 .*{reason}", await GetAsync(token, "/agents/arm64"));
        }

        await Seed.WaitForLogAsync("Download request from 127.0.0.1 rejected");
        Assert.DoesNotContain(Seed.Logs, line => line.Contains("cm1.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_used_token_reports_whether_a_node_id_is_up()
    {
        var token = await Seed.CreateTokenAsync();
        using var credentials = await Seed.JoinAsync(token);
        var node = new NodeDetail { Node = new FleetNode { NodeId = "id-1", Status = new() } };
        Seed.Nodes["id-1"] = node;
        Seed.Nodes["web-1"] = node;
        Assert.StartsWith("HTTP/1.1 503 ", await GetAsync(token, "/nodes/id-1"));

        node.Node.Status.State = AvailabilityState.AvailabilityUp;
        Assert.StartsWith("HTTP/1.1 200 ", await GetAsync(token, "/nodes/id-1"));
        Assert.StartsWith("HTTP/1.1 503 ", await GetAsync(token, "/nodes/web-1"));
    }

    [Fact]
    public async Task Other_requests_are_rejected()
    {
        var path = $"/install/{(await Seed.CreateTokenAsync()).ToSecretString()}";
        (string Request, string? Response)[] cases =
        [
            ("GET /api/v1/nodes HTTP/1.1\r\nHost: seed", "HTTP/1.1 404 NotFound"),
            ($"GET {path}/agents/../data/ca/ca.key HTTP/1.1\r\nHost: seed", "HTTP/1.1 404 NotFound"),
            ($"GET {path}/agents/riscv64 HTTP/1.1\r\nHost: seed", "HTTP/1.1 404 NotFound"),
            ($"POST {path} HTTP/1.1\r\nHost: seed", "HTTP/1.1 400 BadRequest"),
            ($"GET {path} HTTP/1.1\r\nHost: a'b", "HTTP/1.1 400 BadRequest"),
            ($"GET /{new string('a', 5000)} HTTP/1.1\r\nHost: seed", null),
        ];

        foreach (var (request, expected) in cases)
        {
            using var response = await SendAsync(request);
            Assert.Equal(expected, await response.ReadLineAsync());
        }
    }

    [Fact]
    public async Task Concurrent_transfers_are_limited_and_do_not_block_joins()
    {
        WriteArchive();
        var token = await Seed.CreateTokenAsync();
        var transfers = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => SendAsync(FormatRequest(token, "/agents/arm64"))));
        foreach (var transfer in transfers)
        {
            Assert.Equal("HTTP/1.1 200 OK", await transfer.ReadLineAsync());
        }

        Assert.StartsWith("HTTP/1.1 503 ", await GetAsync(token, "/agents/arm64"));
        using var credentials = await Seed.JoinAsync(token);
        foreach (var transfer in transfers)
        {
            transfer.Dispose();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_pin_survives_a_renewal_but_not_a_revocation(bool isRevoked)
    {
        var pin = LocalCertificateManager.GetPublicKeyPin(Seed.Folder);
        var certificate = File.ReadAllBytes(Seed.Folder.SeedCertificate.Certificate);

        LocalCertificateManager.Prepare(
            Seed.Folder, "north", new ClockMonitor(new SkewedTimeProvider(TimeSpan.FromDays(350))), _ => { }, _ => isRevoked);

        Assert.NotEqual(certificate, File.ReadAllBytes(Seed.Folder.SeedCertificate.Certificate));
        Assert.Equal(isRevoked, pin != LocalCertificateManager.GetPublicKeyPin(Seed.Folder));
    }

    private static string FormatRequest(JoinToken token, string route) =>
        $"GET /install/{token.ToSecretString()}{route} HTTP/1.1\r\nAccept: */*\r\nHost: seed.example";

    private void WriteArchive()
    {
        var directory = Directory.CreateDirectory(Path.Combine(Seed.ProgramDirectory, "agents")).FullName;
        File.WriteAllText(Path.Combine(directory, "agent-arm64.tar.gz"), "archive");
        File.WriteAllText(Path.Combine(directory, "agent-arm64.tar.gz.sha256"), "checksum");
    }

    private async Task<string> GetAsync(JoinToken token, string route)
    {
        using var response = await SendAsync(FormatRequest(token, route));
        return await response.ReadToEndAsync().WaitAsync(Timeout);
    }

    private async Task<StreamReader> SendAsync(string request)
    {
        var tls = await ConnectAsync();
        await tls.WriteAsync(Encoding.ASCII.GetBytes(request + "\r\n\r\n"));
        return new StreamReader(tls);
    }

    private async Task<SslStream> ConnectAsync()
    {
        var socket = new TcpClient();
        await socket.ConnectAsync(Seed.Address.Host, Seed.Address.Port);
        var tls = new SslStream(socket.GetStream(), false, (_, _, _, _) => true);
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "seed", ApplicationProtocols = [SslApplicationProtocol.Http11] });
        return tls;
    }
}
