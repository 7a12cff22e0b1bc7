using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links.Managed;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Provides the keys, signatures and TLS 1.3 connections of a cluster. A managed implementation is used on Windows, because native TLS 1.3
/// support requires Windows 11 or Windows Server 2022.
/// </summary>
public abstract class LinkCryptoProvider
{
    public static LinkCryptoProvider Default { get; internal set; } = OperatingSystem.IsWindows()
        ? new ManagedCryptoProvider()
        : new SystemCryptoProvider();

    /// <summary>Generates a P-256 private key.</summary>
    public abstract LocalPrivateKey CreateKey();

    /// <summary>Imports an unencrypted PEM-encoded ECDSA key.</summary>
    /// <exception cref="CryptographicException">The text does not contain such a key.</exception>
    public abstract LocalPrivateKey ImportKey(string pem);

    /// <summary>Loads the private key from an unencrypted PKCS #12 file.</summary>
    /// <exception cref="CryptographicException">The file is corrupt or does not contain an ECDSA key.</exception>
    public abstract LocalPrivateKey LoadKey(byte[] pkcs12);

    /// <summary>Loads the certificate from an unencrypted PKCS #12 file.</summary>
    /// <exception cref="CryptographicException">The file is corrupt or does not contain a private key.</exception>
    public abstract X509Certificate2 LoadCertificate(byte[] pkcs12);

    /// <summary>Verifies the signature of a DER-encoded PKCS #10 request, and returns its public key.</summary>
    /// <exception cref="CryptographicException">The request is malformed, its signature is invalid, or its key is not P-256.</exception>
    public abstract PublicKey ReadSigningRequest(byte[] request);

    /// <summary>Determines whether a certificate was issued by the given CA. The validity period is not checked.</summary>
    public abstract bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 caCertificate);

    /// <param name="pkcs12">The PKCS #12 data with the local certificate and key, or null to connect without a certificate.</param>
    /// <param name="caCertificates">The issuers of the local certificate.</param>
    /// <exception cref="CryptographicException">The data is corrupt or does not contain a private key.</exception>
    internal abstract TlsEndpoint CreateEndpoint(byte[]? pkcs12, X509Certificate2Collection caCertificates);
}

/// <summary>A private key that never leaves this host.</summary>
public abstract class LocalPrivateKey : IDisposable
{
    public abstract PublicKey PublicKey { get; }

    /// <summary>Creates a generator that signs certificates with this key. It is valid until the key is disposed.</summary>
    public abstract X509SignatureGenerator CreateSignatureGenerator();

    /// <summary>Exports the key in the unencrypted PKCS #8 PEM format.</summary>
    public abstract string ExportPem();

    /// <summary>Creates a DER-encoded PKCS #10 certificate signing request.</summary>
    public abstract byte[] CreateSigningRequest(string name);

    /// <summary>Exports the key and its certificate as an unencrypted PKCS #12 file.</summary>
    public abstract byte[] ExportPkcs12(X509Certificate2 certificate);

    public abstract void Dispose();
}

/// <summary>Performs TLS 1.3 handshakes with one local certificate. Sessions are never resumed.</summary>
internal abstract class TlsEndpoint
{
    /// <summary>Performs the server handshake, which requests a client certificate but also completes without a valid one.</summary>
    /// <param name="onCertificate">Receives the client's certificate, if any, and the result of its validation.</param>
    /// <returns>The stream, and whether the client negotiated HTTP/1.1 with ALPN.</returns>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The handshake failed.</exception>
    public abstract Task<(Stream Stream, bool IsHttp)> AcceptAsync(
        Stream socket,
        X509ChainPolicy policy,
        Action<X509Certificate2?, X509Chain?, SslPolicyErrors> onCertificate,
        CancellationToken cancellationToken);

    /// <param name="policy">
    /// The chain policy for the peer's certificate, or null if <paramref name="validateCertificate"/> does not need a chain.
    /// </param>
    /// <param name="validateCertificate">Invoked during the handshake. Returning false aborts the handshake.</param>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The handshake failed.</exception>
    public abstract Task<Stream> ConnectAsync(
        Stream socket,
        string host,
        X509ChainPolicy? policy,
        RemoteCertificateValidationCallback validateCertificate,
        CancellationToken cancellationToken);
}
