using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.Tls;
using Org.BouncyCastle.Tls.Crypto;
using Org.BouncyCastle.Tls.Crypto.Impl.BC;
using CertificateRequest = Org.BouncyCastle.Tls.CertificateRequest;

namespace ClusterMonitor.Hosting.Links.Managed;

/// <summary>TLS 1.3 by BouncyCastle.</summary>
/// <param name="own">Shown when the peer asks for a certificate; null: none.</param>
internal sealed class ManagedTls(ManagedIdentity? own) : TlsClient
{
    private static readonly BcTlsCrypto s_crypto = new(new SecureRandom());

    public override async Task<Stream> ConnectAsync(
        Stream socket, string host, X509ChainPolicy? policy, RemoteCertificateValidationCallback judge, CancellationToken stop)
    {
        var stream = new ManagedTlsStream(socket);
        try
        {
            await stream.ShakeHandsAsync(new Client(host, own, der => IsTrusted(der, policy, judge)), stop).ConfigureAwait(false);
            return stream;
        }
        catch (TlsException e)
        {
            throw new AuthenticationException(e.Message, e);
        }
    }

    /// <summary>Judges as <see cref="SslStream"/> does. Certificates name roles, not hosts: names are not compared.</summary>
    private static bool IsTrusted(byte[] der, X509ChainPolicy? policy, RemoteCertificateValidationCallback judge)
    {
        using var shown = X509CertificateLoader.LoadCertificate(der);
        var isValid = policy is not null && IsInTime(shown)
            && policy.CustomTrustStore.Any(authority => IsInTime(authority) && ManagedSecurity.IsSignedBy(shown, authority));
        return judge(shown, shown, null, isValid ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors);

        bool IsInTime(X509Certificate2 certificate) =>
            certificate.NotBefore.ToUniversalTime() <= policy.VerificationTime
            && policy.VerificationTime <= certificate.NotAfter.ToUniversalTime();
    }

    private sealed class Client(string host, ManagedIdentity? own, Func<byte[], bool> isTrusted) : DefaultTlsClient(s_crypto)
    {
        public override TlsAuthentication GetAuthentication() => new Authentication(m_context, own, isTrusted);

        protected override ProtocolVersion[] GetSupportedVersions() => ProtocolVersion.TLSv13.Only();

        protected override int[] GetSupportedCipherSuites() =>
            [CipherSuite.TLS_AES_256_GCM_SHA384, CipherSuite.TLS_AES_128_GCM_SHA256, CipherSuite.TLS_CHACHA20_POLY1305_SHA256];

        /// <summary>Proxies choose by it. An address is no name. (RFC 6066, 3)</summary>
        protected override IList<ServerName>? GetSniServerNames() =>
            IPAddress.TryParse(host, out _) ? null : [new ServerName(NameType.host_name, Encoding.ASCII.GetBytes(host))];
    }

    private sealed class Authentication(TlsContext context, ManagedIdentity? own, Func<byte[], bool> isTrusted) : TlsAuthentication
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
            if (own is null)
            {
                return null;
            }

            var shown = new CertificateEntry(s_crypto.CreateCertificate(own.Certificate.GetEncoded()), null);
            return new BcDefaultTlsCredentialedSigner(
                new TlsCryptoParameters(context),
                s_crypto,
                own.Key,
                new Certificate(certificateRequest.GetCertificateRequestContext(), [shown]),
                SignatureScheme.GetSignatureAndHashAlgorithm(SignatureScheme.ecdsa_secp256r1_sha256)); // all our keys are on P-256
        }
    }
}

/// <summary>Encrypts and decrypts between the reader and the writer of a link. Each may be another thread.</summary>
internal sealed class ManagedTlsStream(Stream socket) : Stream
{
    /// <summary>The largest record and its header. (RFC 8446, 5.2)</summary>
    private const int LargestRecord = 5 + (1 << 14) + 256;

    private readonly Lock _gate = new();
    private readonly TlsClientProtocol _tls = new();
    private readonly byte[] _received = new byte[LargestRecord];
    private int _writing;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public async Task ShakeHandsAsync(DefaultTlsClient client, CancellationToken stop)
    {
        try
        {
            _tls.Connect(client);
            await SendAsync(stop).ConfigureAwait(false);
            while (_tls.IsHandshaking)
            {
                if (!await ReceiveAsync(stop).ConfigureAwait(false))
                {
                    throw new IOException("it closed the connection during the TLS handshake");
                }

                await SendAsync(stop).ConfigureAwait(false);
            }
        }
        catch (TlsException)
        {
            // The peer gets the alert that says why.
            await SendAsync(stop).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>With an empty buffer it waits until there is something to read.</summary>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        do
        {
            lock (_gate)
            {
                if (_tls.GetAvailableInputBytes() is > 0 and var there)
                {
                    var some = new byte[Math.Min(there, buffer.Length)];
                    _tls.ReadInput(some, 0, some.Length);
                    some.CopyTo(buffer);
                    return some.Length;
                }
            }
        }
        while (await ReceiveAsync(cancellationToken).ConfigureAwait(false));
        return 0;
    }

    /// <exception cref="NotSupportedException">Another write is under way.</exception>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _writing, 1) != 0)
        {
            throw new NotSupportedException("another write is under way");
        }

        lock (_gate)
        {
            _tls.WriteApplicationData(buffer.Span);
        }

        await SendAsync(cancellationToken).ConfigureAwait(false);
        Volatile.Write(ref _writing, 0);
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
    /// What the protocol wants to send after the handshake, such as a new key's notice, goes out with the next write: a reader that sent
    /// could wait for a peer that waits for it.
    /// </summary>
    private async Task<bool> ReceiveAsync(CancellationToken stop)
    {
        if (_tls.IsClosed || await socket.ReadAsync(_received, stop).ConfigureAwait(false) is not (> 0 and var length))
        {
            return false;
        }

        lock (_gate)
        {
            _tls.OfferInput(_received, 0, length);
        }

        return true;
    }

    private async Task SendAsync(CancellationToken stop)
    {
        byte[] output;
        lock (_gate)
        {
            output = new byte[_tls.GetAvailableOutputBytes()];
            _tls.ReadOutput(output, 0, output.Length);
        }

        await socket.WriteAsync(output, stop).ConfigureAwait(false);
    }
}
