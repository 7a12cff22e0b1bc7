using System.Security.Authentication;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

/// <summary>
/// Tests faulty connections to the seed port over real sockets. Each is rejected with one clear message on both sides, except for clients
/// that do not implement the protocol.
/// </summary>
[Slow]
public sealed class ConnectionFaultTests : TrustTestBase
{
    [Theory]
    [InlineData(1)]
    [InlineData(12)]
    [InlineData(60)]
    public async Task A_truncated_token_is_rejected_locally_without_contacting_the_seed(int missing)
    {
        var text = (await Seed.CreateTokenAsync()).ToSecretString();
        var (truncated, data) = (text[..^Math.Min(missing, text.Length - 4)], Seed.CreateCertificateFiles("cut").Certificate);
        var (code, error) = await TestCli.RunAgentAsync("join", $"{Seed.Address}", "--token", truncated, "--data", data, "--no-run");
        Assert.Equal(ExitCodes.Usage, code);
        Assert.Single(error.Trim().Split('\n'));
        Assert.Contains("token", error, StringComparison.Ordinal);
        Assert.DoesNotContain(text[10..20], error, StringComparison.Ordinal);
        Assert.DoesNotContain(Seed.Logs, n => n.Contains("rejected", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task A_stalled_handshake_is_disconnected_and_logged()
    {
        using var silent = await ConnectAsync();
        using var partialHandshake = await ConnectAsync();
        await partialHandshake.GetStream().WriteAsync(new byte[] { 22, 3, 1, 0, 200, 1, 0, 0, 196 });
        await ReadToEndAsync(silent);
        await ReadToEndAsync(partialHandshake);
        await Seed.WaitForLogAsync("Connection from 127.0.0.1 rejected: no TLS handshake within 5s");
    }

    [Fact]
    public async Task Non_TLS_data_is_disconnected_and_logged()
    {
        using var garbage = await ConnectAsync();
        await garbage.GetStream().WriteAsync("GET / HTTP/1.1\r\nHost: seed\r\n\r\n"u8.ToArray());
        await ReadToEndAsync(garbage);
        await Seed.WaitForLogAsync("Connection from 127.0.0.1 rejected: ");
    }

    [Fact]
    public async Task A_certificate_from_another_cluster_is_rejected_on_both_sides()
    {
        await using var other = await TlsTestSeed.StartAsync();
        var foreignPeer = other.StartPeer(other.Folder.DashboardCertificate, PeerRoles.Dashboard);
        var errors = TlsTestSeed.CollectLinkErrors<AssociationErrorEvent>(foreignPeer);
        foreignPeer.ActorSelection(Seed.GetActorPath(SeedPaths.Dashboards))
            .Tell(new DashboardHello { User = "stranger" }, ActorRefs.NoSender);
        await TlsTestSeed.WaitAsync(
            () => errors.Where(e =>
                e.Contains("TLS certificate verification failed: certificate not signed by this cluster's CA", StringComparison.Ordinal)));

        // The log identifies the peer by address if it disconnected before presenting its certificate, and by name otherwise.
        await Seed.WaitForLogAsync(" rejected: ");

        // A client that skips server validation receives the rejection reason from the seed.
        using var certificate = KeyFileHelper.ReadPfx(other.Folder.DashboardCertificate.Certificate, "");
        await using var tls = await Seed.ConnectTlsAsync(certificate);
        var response = new byte[4096];
        var count = await tls.ReadAtLeastAsync(response, 4096, throwOnEndOfStream: false).AsTask().WaitAsync(Timeout);
        Assert.Contains(
            "certificate not signed by this cluster's CA",
            global::System.Text.Encoding.UTF8.GetString(response, 0, count),
            StringComparison.Ordinal);
        await Seed.WaitForLogAsync("rejected: certificate not signed by this cluster's CA");
        Assert.DoesNotContain(Seed.ReceivedMessages, m => m is DashboardHello);
    }

    [Fact]
    public async Task Drops_300_unauthenticated_clients_without_affecting_existing_or_new_agents()
    {
        var agent = await Seed.JoinAndStartPeerAsync("web-1", "id-1", PeerRoles.Agent);
        var disconnects = TlsTestSeed.CollectLinkErrors<LinkTerminated>(agent);
        await Seed.SendHelloAsync(agent, "web-1", "id-1");

        var clients = Enumerable.Range(0, 300).Select(RunUnauthenticatedClientAsync).ToList();
        await RepeatHelloAsync();
        await Task.WhenAll(clients).WaitAsync(Timeout);
        await RepeatHelloAsync();
        Assert.Empty(disconnects);
        var lateAgent = await Seed.JoinAndStartPeerAsync("web-2", "id-2", PeerRoles.Agent);
        await Seed.SendHelloAsync(lateAgent, "web-2", "id-2");
        await Seed.WaitForLogAsync("too many");

        // The flood can put the seed behind, and it then drops a repeated hello unless a sample precedes it.
        Task RepeatHelloAsync()
        {
            agent.ActorSelection(Seed.GetActorPath("nodes/id-1")).Tell(new LiveSample { NodeId = "id-1", TimeMs = 1 }, ActorRefs.NoSender);
            return Seed.SendHelloAsync(agent, "web-1", "id-1");
        }
    }

    /// <summary>Completes when the seed closes the connection.</summary>
    private async Task RunUnauthenticatedClientAsync(int number)
    {
        try
        {
            if (number % 3 == 0)
            {
                await using var tls = await Seed.ConnectTlsAsync();
                await tls.WriteAsync(new byte[64]);
                await tls.CopyToAsync(Stream.Null).WaitAsync(Timeout);
                return;
            }

            using var socket = await ConnectAsync();
            await socket.GetStream().WriteAsync(number % 3 == 1 ? [] : new byte[] { 22, 3, 1, 0, 200, 1, 0, 0, 196 });
            await ReadToEndAsync(socket);
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            // The seed closed the connection early.
        }
    }

    private async Task<TcpClient> ConnectAsync()
    {
        var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, Seed.Address.Port);
        return socket;
    }

    private static async Task ReadToEndAsync(TcpClient socket)
    {
        try
        {
            // A TLS alert may arrive before the connection closes.
            var buffer = new byte[1024];
            while (await socket.GetStream().ReadAsync(buffer).AsTask().WaitAsync(Timeout) > 0)
            {
            }
        }
        catch (IOException)
        {
            // A connection reset also counts as the end of the stream.
        }
    }
}
