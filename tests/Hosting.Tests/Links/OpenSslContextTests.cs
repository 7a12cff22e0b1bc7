using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting.Tests.Links;

[LinuxOnly]
public sealed class OpenSslContextTests : IDisposable
{
    private readonly TestCertificates _certificates = new();
    private readonly SslStreamCertificateContext _client;

    public OpenSslContextTests() =>
        _client = SslStreamCertificateContext.Create(_certificates.Issue("web-1", PeerRoles.Agent), null, offline: true);

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public void The_runtime_lets_links_share_a_context() =>
        Assert.Equal(OperatingSystem.IsLinux() && SafeEvpPKeyHandle.OpenSslVersion >> 28 == 3, OpenSslContext.CanShare);

    [Fact]
    public async Task A_client_with_a_ticket_of_the_first_connection_gets_a_full_handshake()
    {
        var authenticator = LinkTlsAuthenticator.Load(_certificates.CreateFiles("seed", PeerRoles.Seed));
        var host = Guid.NewGuid().ToString("N");
        for (var connection = 0; connection < 3; connection++)
        {
            await ConnectAsync(host, async server =>
            {
                var (tls, _, certificate, rejection) = await authenticator.AcceptAsync(server, DateTimeOffset.UtcNow, default);
                Assert.Equal(("web-1", null), (certificate?.GetNameInfo(X509NameType.SimpleName, forIssuer: false), rejection));
                return tls;
            });
        }
    }

    [Fact]
    public async Task A_session_that_is_resumed_before_tickets_are_disabled_is_rejected()
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(_certificates.Issue("seed", PeerRoles.Seed), null, offline: true),
        };
        var host = Guid.NewGuid().ToString("N");
        await ConnectAsync(host, async server => await AcceptAsync(server));
        await ConnectAsync(host, async server =>
        {
            var tls = await AcceptAsync(server);
            Assert.Throws<AuthenticationException>(() => OpenSslContext.CompleteHandshake(tls));
            return tls;
        });

        async Task<SslStream> AcceptAsync(Stream server)
        {
            var tls = new SslStream(server);
            await tls.AuthenticateAsServerAsync(options);
            return tls;
        }
    }

    /// <summary>Connects as a client that resumes its session with the host, and reads far enough to receive any new tickets.</summary>
    private async Task ConnectAsync(string host, Func<Stream, Task<Stream>> accept)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new TcpClient();
        await socket.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var accepting = accept(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
        await using var client = new SslStream(socket.GetStream());
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificateContext = _client,
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        };
        await Task.WhenAll(accepting, client.AuthenticateAsClientAsync(options));
        await using var server = await accepting;
        await server.WriteAsync(new byte[1]);
        await client.ReadExactlyAsync(new byte[1]);
    }
}
