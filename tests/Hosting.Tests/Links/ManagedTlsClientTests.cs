using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links.Managed;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.Tls;
using Org.BouncyCastle.Tls.Crypto.Impl.BC;
using CertificateRequest = System.Security.Cryptography.X509Certificates.CertificateRequest;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>Tests that the managed key handling and TLS used on Windows interoperate with the .NET implementation.</summary>
[LinuxOnly]
public sealed class ManagedTlsClientTests : IDisposable
{
    private readonly TestCertificates _certificates = new();
    private readonly ManagedCryptoProvider _security = new();

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public async Task Handshake_fails_when_the_server_lacks_the_private_key_of_its_certificate()
    {
        using var serverCertificate = _certificates.Issue("north", PeerRoles.Seed);
        var (clientStream, serverStream) = await CreateStreamPairAsync();
        await using var ownedServerStream = serverStream;
        var server = new TlsServerProtocol();
        server.Accept(new WrongKeyTlsServer(serverCertificate.RawData));
        var serverTask = PumpAsync(server, serverStream);
        var e = await Assert.ThrowsAsync<AuthenticationException>(() => _security.CreateEndpoint(null, []).ConnectAsync(
            clientStream, "north", null, (_, _, _, _) => true, CancellationToken.None));
        Assert.Contains("decrypt_error", e.Message, StringComparison.Ordinal);
        await clientStream.DisposeAsync();
        await serverTask;
    }

    [Fact]
    public async Task Transfers_large_payloads_in_both_directions_concurrently()
    {
        using var serverCertificate = _certificates.Issue("north", PeerRoles.Seed);
        var (clientStream, serverStream) = await CreateStreamPairAsync();
        await using var server = new SslStream(serverStream);
        var acceptTask = server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = serverCertificate });
        await using var client = await _security.CreateEndpoint(null, []).ConnectAsync(
            clientStream, "north", null, (_, _, _, _) => true, CancellationToken.None);
        await acceptTask;
        var sent = new byte[3_000_000];
        new Random(1).NextBytes(sent);
        var echo = EchoAsync(server, sent.Length);
        var received = new byte[sent.Length];
        await Task.WhenAll(
            Task.Run(async () =>
            {
                for (var offset = 0; offset < sent.Length; offset += 100_000)
                {
                    await client.WriteAsync(sent.AsMemory(offset, 100_000));
                }
            }),
            client.ReadExactlyAsync(received).AsTask(),
            echo);
        Assert.Equal(sent, received);
    }

    [Fact]
    public void Pkcs12_files_and_signing_requests_interoperate_with_the_system_implementation()
    {
        using var key = _security.CreateKey();
        var request = CertificateRequest.LoadSigningRequest(key.CreateSigningRequest("数据库, 03"), HashAlgorithmName.SHA256);
        Assert.Equal("数据库, 03", request.SubjectName.EnumerateRelativeDistinguishedNames().Single().GetSingleElementValue());
        using var certificate = _certificates.Sign(request.PublicKey);
        var file = key.ExportPkcs12(certificate);
        using var systemCertificate = X509CertificateLoader.LoadPkcs12(file, "");
        Assert.True(systemCertificate.HasPrivateKey);
        using var reimported = _security.LoadCertificate(systemCertificate.Export(X509ContentType.Pfx));
        Assert.Equal(certificate, reimported);
        using var loaded = _security.LoadCertificate(file);
        Assert.Equal(certificate, loaded);
    }

    [Fact]
    public void Throws_CryptographicException_for_a_corrupted_Pkcs12_file()
    {
        using var certificate = _certificates.Issue("web-1", PeerRoles.Agent);
        var file = certificate.Export(X509ContentType.Pfx);
        var random = new Random(7);
        for (var i = 0; i < 300; i++)
        {
            byte[] corrupted = [.. file[..random.Next(file.Length)], .. file[random.Next(file.Length)..]];
            corrupted[random.Next(corrupted.Length)] ^= (byte)random.Next(1, 256);
            Assert.Throws<CryptographicException>(() => _security.LoadCertificate(corrupted));
        }
    }

    private static async Task<(NetworkStream Ours, NetworkStream Theirs)> CreateStreamPairAsync()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var clientStream = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await clientStream.ConnectAsync(listener.LocalEndpoint);
        return (new NetworkStream(clientStream, ownsSocket: true), new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
    }

    private static async Task EchoAsync(Stream stream, int length)
    {
        var buffer = new byte[50_000];
        while (length > 0)
        {
            var read = await stream.ReadAsync(buffer);
            await stream.WriteAsync(buffer.AsMemory(0, read));
            length -= read;
        }
    }

    private static async Task PumpAsync(TlsServerProtocol server, Stream stream)
    {
        var buffer = new byte[20_000];
        while (await stream.ReadAsync(buffer) is > 0 and var read)
        {
            try
            {
                server.OfferInput(buffer, 0, read);
            }
            catch (TlsException)
            {
                // The client rejected the handshake.
                return;
            }

            var output = new byte[server.GetAvailableOutputBytes()];
            server.ReadOutput(output, 0, output.Length);
            await stream.WriteAsync(output);
        }
    }

    /// <summary>A TLS server that presents a valid certificate but signs with an unrelated private key.</summary>
    private sealed class WrongKeyTlsServer(byte[] certificate) : DefaultTlsServer(new BcTlsCrypto(new SecureRandom()))
    {
        protected override ProtocolVersion[] GetSupportedVersions() => ProtocolVersion.TLSv13.Only();

        protected override int[] GetSupportedCipherSuites() => [CipherSuite.TLS_AES_256_GCM_SHA384];

        public override TlsCredentials GetCredentials() => new BcDefaultTlsCredentialedSigner(
            new Org.BouncyCastle.Tls.Crypto.TlsCryptoParameters(m_context),
            (BcTlsCrypto)Crypto,
            GenerateKey(),
            new Certificate([], [new CertificateEntry(Crypto.CreateCertificate(certificate), null)]),
            SignatureScheme.GetSignatureAndHashAlgorithm(SignatureScheme.ecdsa_secp256r1_sha256));

        private static AsymmetricKeyParameter GenerateKey()
        {
            var generator = GeneratorUtilities.GetKeyPairGenerator("ECDSA");
            generator.Init(new KeyGenerationParameters(new SecureRandom(), 256));
            return generator.GenerateKeyPair().Private;
        }
    }
}
