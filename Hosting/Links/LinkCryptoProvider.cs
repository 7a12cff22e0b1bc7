using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links.Managed;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Provides key generation and TLS 1.3 client connections. A managed implementation is used on Windows, because native TLS 1.3 support
/// requires Windows 11 or Windows Server 2022.
/// </summary>
public abstract class LinkCryptoProvider
{
    public static LinkCryptoProvider Default { get; } = OperatingSystem.IsWindows()
        ? new ManagedCryptoProvider()
        : new SystemCryptoProvider();

    /// <summary>Generates a P-256 private key.</summary>
    public abstract LocalPrivateKey CreateKey();

    /// <summary>Loads the certificate from an unencrypted PKCS #12 file.</summary>
    /// <exception cref="System.Security.Cryptography.CryptographicException">The file is corrupt.</exception>
    public abstract X509Certificate2 LoadCertificate(byte[] pkcs12);

    /// <summary>Determines whether a certificate was issued by the given CA. The validity period is not checked.</summary>
    public abstract bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 caCertificate);

    /// <param name="pkcs12">The PKCS #12 data with the client certificate and key, or null to connect without a certificate.</param>
    /// <param name="caCertificates">The issuers of the client certificate.</param>
    /// <exception cref="System.Security.Cryptography.CryptographicException">
    /// The data is corrupt or does not contain a private key.
    /// </exception>
    internal abstract TlsClient CreateClient(byte[]? pkcs12, X509Certificate2Collection caCertificates);
}

/// <summary>A private key that never leaves this host.</summary>
public abstract class LocalPrivateKey : IDisposable
{
    /// <summary>Creates a DER-encoded PKCS #10 certificate signing request.</summary>
    public abstract byte[] CreateSigningRequest(string name);

    /// <summary>Exports the key and its certificate as an unencrypted PKCS #12 file.</summary>
    public abstract byte[] ExportPkcs12(X509Certificate2 certificate);

    public abstract void Dispose();
}

/// <summary>The client side of a TLS 1.3 connection.</summary>
internal abstract class TlsClient
{
    /// <summary>Gets the server certificate context. Only seeds accept connections, and seeds run only on Linux.</summary>
    public virtual SslStreamCertificateContext ServerContext =>
        throw new PlatformNotSupportedException("seeds are only supported on Linux");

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
