using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.Tls;
using Org.BouncyCastle.Tls.Crypto;
using Org.BouncyCastle.Tls.Crypto.Impl.BC;
using CertificateRequest = Org.BouncyCastle.Tls.CertificateRequest;
using TlsContext = Org.BouncyCastle.Tls.TlsContext;

namespace ClusterMonitor.Hosting.Links.Managed;

/// <summary>Configures the TLS 1.3 implementation of BouncyCastle, which neither issues nor accepts session tickets.</summary>
/// <param name="identity">The local certificate and key, or null to connect without a certificate.</param>
internal sealed class ManagedTlsEndpoint(ManagedIdentity? identity) : TlsEndpoint
{
    private static readonly BcTlsCrypto SharedCrypto = new(new SecureRandom());

    /// <summary>All cluster keys use P-256.</summary>
    private static readonly SignatureAndHashAlgorithm SignatureAlgorithm =
        SignatureScheme.GetSignatureAndHashAlgorithm(SignatureScheme.ecdsa_secp256r1_sha256);

    private static int[] CipherSuites =>
        [CipherSuite.TLS_AES_256_GCM_SHA384, CipherSuite.TLS_AES_128_GCM_SHA256, CipherSuite.TLS_CHACHA20_POLY1305_SHA256];

    public override async Task<(Stream Stream, bool IsHttp)> AcceptAsync(
        Stream socket,
        X509ChainPolicy policy,
        Action<X509Certificate2?, X509Chain?, SslPolicyErrors> onCertificate,
        CancellationToken cancellationToken)
    {
        var server = new BouncyCastleServer(identity ?? throw new InvalidOperationException("a TLS server requires a certificate"));
        var protocol = new TlsServerProtocol();
        protocol.Accept(server);
        var stream = new ManagedTlsStream(socket, protocol);
        await stream.HandshakeAsync(cancellationToken).ConfigureAwait(false);

        // The client has proven that it has the certificate's key only when the handshake is complete.
        if (server.ClientCertificate is { } der)
        {
            using var certificate = X509CertificateLoader.LoadCertificate(der);
            onCertificate(certificate, null, Validate(certificate, policy));
        }

        return (stream, server.IsHttp);
    }

    public override async Task<Stream> ConnectAsync(
        Stream socket,
        string host,
        X509ChainPolicy? policy,
        RemoteCertificateValidationCallback validateCertificate,
        CancellationToken cancellationToken)
    {
        var protocol = new TlsClientProtocol();
        protocol.Connect(new BouncyCastleClient(host, identity, IsTrusted));
        var stream = new ManagedTlsStream(socket, protocol);
        await stream.HandshakeAsync(cancellationToken).ConfigureAwait(false);
        return stream;

        bool IsTrusted(byte[] der)
        {
            using var certificate = X509CertificateLoader.LoadCertificate(der);
            return validateCertificate(certificate, certificate, null, Validate(certificate, policy));
        }
    }

    /// <summary>
    /// Validates the peer's certificate in the same way as <see cref="SslStream"/>. Host names are not checked because certificates
    /// identify roles.
    /// </summary>
    private static SslPolicyErrors Validate(X509Certificate2 certificate, X509ChainPolicy? policy)
    {
        var isValid = policy is not null && IsWithinValidityPeriod(certificate)
            && policy.CustomTrustStore.Any(
                caCertificate => IsWithinValidityPeriod(caCertificate) && ManagedCryptoProvider.IsSignedBy(certificate, caCertificate));
        return isValid ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;

        bool IsWithinValidityPeriod(X509Certificate2 candidate) =>
            candidate.NotBefore.ToUniversalTime() <= policy.VerificationTime
            && policy.VerificationTime <= candidate.NotAfter.ToUniversalTime();
    }

    private static BcDefaultTlsCredentialedSigner CreateCredentials(TlsContext context, ManagedIdentity identity, byte[] requestContext)
    {
        var entry = new CertificateEntry(SharedCrypto.CreateCertificate(identity.Certificate.GetEncoded()), null);
        return new BcDefaultTlsCredentialedSigner(
            new TlsCryptoParameters(context), SharedCrypto, identity.Key, new Certificate(requestContext, [entry]), SignatureAlgorithm);
    }

    private sealed class BouncyCastleServer(ManagedIdentity identity) : DefaultTlsServer(SharedCrypto)
    {
        public byte[]? ClientCertificate { get; private set; }

        public bool IsHttp => ProtocolName.Http_1_1.Equals(m_selectedProtocolName);

        public override TlsCredentials GetCredentials() => CreateCredentials(m_context, identity, requestContext: []);

        public override CertificateRequest GetCertificateRequest() => new([], [SignatureAlgorithm], null, null);

        public override void NotifyClientCertificate(Certificate clientCertificate) =>
            ClientCertificate = clientCertificate.IsEmpty ? null : clientCertificate.GetCertificateAt(0).GetEncoded();

        /// <summary>Omits the finite field groups, with which an unauthenticated client could use far more CPU time.</summary>
        public override int[] GetSupportedGroups() => [NamedGroup.x25519, NamedGroup.secp256r1, NamedGroup.secp384r1];

        protected override ProtocolVersion[] GetSupportedVersions() => ProtocolVersion.TLSv13.Only();

        protected override int[] GetSupportedCipherSuites() => CipherSuites;

        protected override IList<ProtocolName> GetProtocolNames() => [ProtocolName.Http_1_1];
    }

    private sealed class BouncyCastleClient(string host, ManagedIdentity? identity, Func<byte[], bool> isTrusted)
        : DefaultTlsClient(SharedCrypto)
    {
        public override TlsAuthentication GetAuthentication() => new CertificateAuthentication(m_context, identity, isTrusted);

        protected override ProtocolVersion[] GetSupportedVersions() => ProtocolVersion.TLSv13.Only();

        protected override int[] GetSupportedCipherSuites() => CipherSuites;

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

        public TlsCredentials? GetClientCredentials(CertificateRequest certificateRequest) =>
            identity is null ? null : CreateCredentials(context, identity, certificateRequest.GetCertificateRequestContext());
    }
}
