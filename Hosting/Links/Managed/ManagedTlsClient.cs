using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.Tls;
using Org.BouncyCastle.Tls.Crypto;
using Org.BouncyCastle.Tls.Crypto.Impl.BC;
using CertificateRequest = Org.BouncyCastle.Tls.CertificateRequest;

namespace ClusterMonitor.Hosting.Links.Managed;

/// <summary>A TLS 1.3 client implemented with BouncyCastle.</summary>
/// <param name="identity">The client certificate and key, or null to connect without a certificate.</param>
internal sealed class ManagedTlsClient(ManagedIdentity? identity) : TlsClient
{
    private static readonly BcTlsCrypto SharedCrypto = new(new SecureRandom());

    public override async Task<Stream> ConnectAsync(
        Stream socket,
        string host,
        X509ChainPolicy? policy,
        RemoteCertificateValidationCallback validateCertificate,
        CancellationToken cancellationToken)
    {
        var stream = new ManagedTlsStream(socket);
        try
        {
            await stream.HandshakeAsync(
                new BouncyCastleClient(host, identity, der => IsTrusted(der, policy, validateCertificate)), cancellationToken)
                .ConfigureAwait(false);
            return stream;
        }
        catch (TlsException e)
        {
            throw new AuthenticationException(e.Message, e);
        }
    }

    /// <summary>
    /// Validates the server certificate in the same way as <see cref="SslStream"/>. Host names are not checked because certificates
    /// identify roles.
    /// </summary>
    private static bool IsTrusted(byte[] der, X509ChainPolicy? policy, RemoteCertificateValidationCallback validateCertificate)
    {
        using var certificate = X509CertificateLoader.LoadCertificate(der);
        var isValid = policy is not null && IsWithinValidityPeriod(certificate)
            && policy.CustomTrustStore.Any(
                caCertificate => IsWithinValidityPeriod(caCertificate) && ManagedCryptoProvider.IsSignedBy(certificate, caCertificate));
        return validateCertificate(
            certificate, certificate, null, isValid ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors);

        bool IsWithinValidityPeriod(X509Certificate2 candidate) =>
            candidate.NotBefore.ToUniversalTime() <= policy.VerificationTime
            && policy.VerificationTime <= candidate.NotAfter.ToUniversalTime();
    }

    private sealed class BouncyCastleClient(string host, ManagedIdentity? identity, Func<byte[], bool> isTrusted)
        : DefaultTlsClient(SharedCrypto)
    {
        public override TlsAuthentication GetAuthentication() => new CertificateAuthentication(m_context, identity, isTrusted);

        protected override ProtocolVersion[] GetSupportedVersions() => ProtocolVersion.TLSv13.Only();

        protected override int[] GetSupportedCipherSuites() =>
            [CipherSuite.TLS_AES_256_GCM_SHA384, CipherSuite.TLS_AES_128_GCM_SHA256, CipherSuite.TLS_CHACHA20_POLY1305_SHA256];

        /// <summary>
        /// Sends SNI so that proxies can route the connection. IP addresses are not permitted in SNI (RFC 6066, section 3).
        /// </summary>
        protected override IList<ServerName>? GetSniServerNames() =>
            IPAddress.TryParse(host, out _) ? null : [new ServerName(NameType.host_name, Encoding.ASCII.GetBytes(host))];
    }

    private sealed class CertificateAuthentication(TlsContext context, ManagedIdentity? identity, Func<byte[], bool> isTrusted)
        : TlsAuthentication
    {
        public void NotifyServerCertificate(TlsServerCertificate serverCertificate)
        {
            if (!isTrusted(serverCertificate.Certificate.GetCertificateAt(0).GetEncoded()))
            {
                throw new TlsFatalAlert(AlertDescription.bad_certificate);
            }
        }

        public TlsCredentials? GetClientCredentials(CertificateRequest certificateRequest)
        {
            if (identity is null)
            {
                return null;
            }

            var certificateEntry = new CertificateEntry(SharedCrypto.CreateCertificate(identity.Certificate.GetEncoded()), null);
            return new BcDefaultTlsCredentialedSigner(
                new TlsCryptoParameters(context),
                SharedCrypto,
                identity.Key,
                new Certificate(certificateRequest.GetCertificateRequestContext(), [certificateEntry]),
                SignatureScheme.GetSignatureAndHashAlgorithm(SignatureScheme.ecdsa_secp256r1_sha256)); // All cluster keys use P-256.
        }
    }
}

/// <summary>A TLS stream that supports one concurrent reader and one concurrent writer.</summary>
internal sealed class ManagedTlsStream(Stream socket) : Stream
{
    /// <summary>The maximum size of a TLS record, including the header (RFC 8446, section 5.2).</summary>
    private const int MaxRecordSize = 5 + (1 << 14) + 256;

    private readonly Lock _lock = new();
    private readonly TlsClientProtocol _tls = new();
    private readonly byte[] _receiveBuffer = new byte[MaxRecordSize];
    private int _isWriting;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public async Task HandshakeAsync(DefaultTlsClient client, CancellationToken cancellationToken)
    {
        try
        {
            _tls.Connect(client);
            await SendAsync(cancellationToken).ConfigureAwait(false);
            while (_tls.IsHandshaking)
            {
                if (!await ReceiveAsync(cancellationToken).ConfigureAwait(false))
                {
                    throw new IOException("connection closed by peer during the TLS handshake");
                }

                await SendAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (TlsException)
        {
            // Flush the pending TLS alert so that the peer receives the reason.
            await SendAsync(cancellationToken).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Reads decrypted data. A zero-length read waits until data is available.</summary>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        do
        {
            lock (_lock)
            {
                if (_tls.GetAvailableInputBytes() is > 0 and var available)
                {
                    var chunk = new byte[Math.Min(available, buffer.Length)];
                    _tls.ReadInput(chunk, 0, chunk.Length);
                    chunk.CopyTo(buffer);
                    return chunk.Length;
                }
            }
        }
        while (await ReceiveAsync(cancellationToken).ConfigureAwait(false));
        return 0;
    }

    /// <exception cref="NotSupportedException">Another write is in progress.</exception>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _isWriting, 1) != 0)
        {
            throw new NotSupportedException("another write is already in progress");
        }

        lock (_lock)
        {
            _tls.WriteApplicationData(buffer.Span);
        }

        await SendAsync(cancellationToken).ConfigureAwait(false);
        Volatile.Write(ref _isWriting, 0);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            socket.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>
    /// Reads from the socket without sending. Post-handshake messages, such as key updates, are sent with the next write, because sending
    /// from the reader could deadlock with the peer.
    /// </summary>
    private async Task<bool> ReceiveAsync(CancellationToken cancellationToken)
    {
        if (_tls.IsClosed || await socket.ReadAsync(_receiveBuffer, cancellationToken).ConfigureAwait(false) is not (> 0 and var length))
        {
            return false;
        }

        lock (_lock)
        {
            _tls.OfferInput(_receiveBuffer, 0, length);
        }

        return true;
    }

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        byte[] output;
        lock (_lock)
        {
            output = new byte[_tls.GetAvailableOutputBytes()];
            _tls.ReadOutput(output, 0, output.Length);
        }

        await socket.WriteAsync(output, cancellationToken).ConfigureAwait(false);
    }
}
