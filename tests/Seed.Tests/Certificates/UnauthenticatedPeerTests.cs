using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

/// <summary>Tests malicious peers without a certificate and man-in-the-middle attacks over real sockets.</summary>
[LinuxOnly]
public sealed class UnauthenticatedPeerTests : TrustTestBase
{
    [Theory]
    [InlineData("forger", "CA fingerprint mismatch", "the token was not sent")]
    [InlineData("relay", "presented the cluster CA without a valid seed certificate", "")]
    [InlineData("agent", "without a valid seed certificate", "")]
    public async Task A_man_in_the_middle_is_detected_before_the_token_is_sent(string scenario, string expectedError, string expectedDetail)
    {
        await using var other = await TlsTestSeed.StartAsync();
        var certificate = scenario == "agent" ? Seed.Folder.LocalAgentCertificate : other.Folder.SeedCertificate;
        using var interceptor = new ManInTheMiddle(Seed, certificate, scenario == "forger" ? other.Folder : null);
        var e = await Assert.ThrowsAsync<UserError>(
            async () => await Seed.JoinAsync(await Seed.CreateTokenAsync(), address: interceptor.Address));
        Assert.Contains(expectedError, e.Message, StringComparison.Ordinal);
        Assert.Contains(expectedDetail, e.Message, StringComparison.Ordinal);
        Assert.Equal(0, await interceptor.GetBytesReceivedAsync());
    }

    [Fact]
    public async Task Join_reports_a_server_that_is_not_a_seed()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = new HostPort("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        var accepted = listener.AcceptTcpClientAsync();
        var joinTask = Seed.JoinAsync(await Seed.CreateTokenAsync(), address: address);
        using (var client = await accepted)
        {
            await client.GetStream().WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray());
        }

        var e = await Assert.ThrowsAsync<UserError>(() => joinTask);
        Assert.Contains("did not respond with the ClusterMonitor protocol", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Join_retries_after_a_handshake_timeout()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var clock = new ManualTimeProvider(DateTimeOffset.UtcNow, uptime: TimeSpan.FromHours(1));
        var address = new HostPort("127.0.0.1", ((IPEndPoint)proxy.LocalEndpoint).Port);
        var joinTask = Seed.JoinAsync(await Seed.CreateTokenAsync(), clock: clock, address: address);
        using (var first = await proxy.AcceptTcpClientAsync())
        {
            await first.GetStream().ReadExactlyAsync(new byte[1]);
            clock.Advance(TimeSpan.FromSeconds(5));
        }

        var retry = proxy.AcceptTcpClientAsync();
        Assert.Same(retry, await Task.WhenAny(retry, joinTask));
        using var second = await retry;
        using var seed = new TcpClient();
        await seed.ConnectAsync(Seed.Address.Host, Seed.Address.Port);
        _ = Task.WhenAll(second.GetStream().CopyToAsync(seed.GetStream()), seed.GetStream().CopyToAsync(second.GetStream()));
        using var joined = await joinTask;
        Assert.Equal(PeerRoles.Agent, joined.Role);
    }

    [Fact]
    public async Task A_hello_without_a_certificate_is_rejected_with_a_hint_to_join()
    {
        await using var connection = await Seed.ConnectTlsAsync();
        await ReadFrameAsync(connection);
        await connection.WriteAsync(new byte[] { 3, 0, 0, 0, 1, 2, 3 });
        var closeFrame = await ReadFrameAsync(connection);
        Assert.Contains("the node must join the cluster first", Encoding.UTF8.GetString(closeFrame), StringComparison.Ordinal);
        Assert.Equal(0, await connection.ReadAsync(new byte[1]));
    }

    [Theory]
    [InlineData(new byte[] { 255, 255, 255, 127, 7 })]
    [InlineData(new byte[] { 0, 0, 0, 0, 7 })]
    public async Task An_invalid_frame_length_closes_the_connection(byte[] frameHeader)
    {
        await using var connection = await Seed.ConnectTlsAsync();
        await ReadFrameAsync(connection);
        await connection.WriteAsync(frameHeader);
        Assert.Equal(0, await connection.ReadAsync(new byte[1]).AsTask().WaitAsync(Timeout));
    }

    [Fact]
    public async Task A_malformed_enrollment_request_gets_an_error_response()
    {
        await using var connection = await Seed.ConnectTlsAsync();
        await ReadFrameAsync(connection);
        await connection.WriteAsync(new byte[] { 5, 0, 0, 0, 7, 255, 255, 255, 255 });
        var response = EnrollmentResponse.Parser.ParseFrom((await ReadFrameAsync(connection)).AsSpan(1));
        Assert.Contains("cannot parse the request", response.Refusal, StringComparison.Ordinal);
    }

    [Slow]
    [Fact]
    public async Task Stalled_connections_are_limited_and_closed_without_blocking_other_peers()
    {
        var stalledConnections = new List<SslStream>();
        try
        {
            // Each address is limited to 16 pending connections. On a busy machine, the first ones time out before the limit is reached.
            var reads = new List<Task<int>>();
            while (true)
            {
                var connection = await Seed.ConnectTlsAsync();
                stalledConnections.Add(connection);
                var frame = Encoding.UTF8.GetString(await ReadFrameAsync(connection));
                reads.Add(connection.ReadAsync(new byte[1]).AsTask());
                if (frame.Contains("too many concurrent enrollments", StringComparison.Ordinal))
                {
                    break;
                }

                // The margin covers connections whose closure has not been read yet.
                Assert.InRange(reads.Count(read => !read.IsCompleted), 0, 23);
            }

            Assert.True(stalledConnections.Count > 16);

            var dashboard = Seed.StartPeer(Seed.Folder.DashboardCertificate, PeerRoles.Dashboard);
            var welcome = await dashboard
                .ActorSelection(Seed.GetActorPath(SeedPaths.Dashboards))
                .Ask<DashboardWelcome>(new DashboardHello { User = "me", Version = ProgramContext.Version }, Timeout);
            Assert.Equal("me", welcome.Seed.Name);

            var readCounts = await Task.WhenAll(reads).WaitAsync(Timeout);
            Assert.All(readCounts, count => Assert.Equal(0, count));
        }
        finally
        {
            foreach (var s in stalledConnections)
            {
                s.Dispose();
            }
        }
    }

    private static async Task<byte[]> ReadFrameAsync(Stream stream)
    {
        var prefix = new byte[4];
        await stream.ReadExactlyAsync(prefix).AsTask().WaitAsync(Timeout);
        var frame = new byte[BitConverter.ToInt32(prefix)];
        await stream.ReadExactlyAsync(frame).AsTask().WaitAsync(Timeout);
        return frame;
    }

    /// <summary>
    /// A proxy between a joining agent and the seed that terminates TLS with its own certificate and counts the bytes that the agent sends.
    /// </summary>
    private sealed class ManInTheMiddle : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly TaskCompletionSource<int> _bytesReceived = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <param name="forgedCaFolder">
        /// The data directory whose CA replaces the one in the seed greeting, or null to forward the greeting unchanged.
        /// </param>
        public ManInTheMiddle(TlsTestSeed seed, CertificateFiles certificate, DataFolder? forgedCaFolder)
        {
            _listener.Start();
            Address = new HostPort("127.0.0.1", ((IPEndPoint)_listener.LocalEndpoint).Port);
            _ = RelayAsync(seed, KeyFileHelper.ReadPfx(certificate.Certificate, ""), forgedCaFolder);
        }

        public HostPort Address { get; }

        /// <summary>Returns the number of bytes that the joining agent sent over TLS before disconnecting.</summary>
        public Task<int> GetBytesReceivedAsync() => _bytesReceived.Task.WaitAsync(Timeout);

        public void Dispose() => _listener.Dispose();

        private async Task RelayAsync(TlsTestSeed seed, X509Certificate2 certificate, DataFolder? forgedCaFolder)
        {
            try
            {
                using var client = await _listener.AcceptTcpClientAsync();
                using var clientStream = new SslStream(client.GetStream());
                await clientStream.AuthenticateAsServerAsync(
                    certificate, clientCertificateRequired: false, SslProtocols.Tls13, checkCertificateRevocation: false);
                using var seedStream = await seed.ConnectTlsAsync();
                var greeting = await ReadFrameAsync(seedStream);
                if (forgedCaFolder is not null)
                {
                    using var authority = CertificateAuthorityStore.LoadOrCreate(
                        forgedCaFolder, new ClockMonitor(TimeProvider.System), _ => { });
                    var forged = EnrollmentGreeting.Parser.ParseFrom(greeting.AsSpan(1));
                    forged.Authority = Google.Protobuf.ByteString.CopyFrom(authority.Certificate.RawData);
                    greeting = [7, .. Google.Protobuf.MessageExtensions.ToByteArray(forged)];
                }

                await clientStream.WriteAsync(BitConverter.GetBytes(greeting.Length));
                await clientStream.WriteAsync(greeting);
                _bytesReceived.SetResult(await clientStream.ReadAsync(new byte[4096]));
            }
            catch (IOException)
            {
                // The joining agent disconnected without sending data.
                _bytesReceived.TrySetResult(0);
            }
            catch (Exception e)
            {
                _bytesReceived.TrySetException(e);
            }
        }
    }
}
