using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links.Managed;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// This machine's keys, and TLS 1.3 towards seeds. Windows has TLS 1.3 only since Windows 11 and Server 2022, so there a library does both.
/// </summary>
public abstract class LinkSecurity
{
    public static LinkSecurity OfThisSystem { get; } = OperatingSystem.IsWindows() ? new ManagedSecurity() : new SystemSecurity();

    /// <summary>Makes a key on the curve P-256.</summary>
    public abstract LocalPrivateKey NewKey();

    /// <summary>The certificate in a PKCS #12 file without password.</summary>
    /// <exception cref="System.Security.Cryptography.CryptographicException">It is damaged.</exception>
    public abstract X509Certificate2 CertificateIn(byte[] file);

    /// <summary>Whether an authority issued a certificate; the dates are not checked.</summary>
    public abstract bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 authority);

    /// <param name="own">PKCS #12 file with the certificate to show and its key; null: none is shown.</param>
    /// <param name="authorities">The issuers of the certificate.</param>
    /// <exception cref="System.Security.Cryptography.CryptographicException">It is damaged, or has no key.</exception>
    internal abstract TlsClient Client(byte[]? own, X509Certificate2Collection authorities);
}

/// <summary>A private key that never leaves this machine.</summary>
public abstract class LocalPrivateKey : IDisposable
{
    /// <summary>A request for a certificate (PKCS #10, DER), signed by the key.</summary>
    public abstract byte[] Request(string name);

    /// <summary>The key with its certificate, as a PKCS #12 file without password.</summary>
    public abstract byte[] Store(X509Certificate2 certificate);

    public abstract void Dispose();
}

/// <summary>The dialler's side of TLS 1.3.</summary>
internal abstract class TlsClient
{
    /// <summary>The certificate for the side that listens. Only seeds do, and they run on Linux.</summary>
    public virtual SslStreamCertificateContext Server => throw new PlatformNotSupportedException("seeds run on Linux");

    /// <param name="policy">Rules for the chain of the peer's certificate; null: <paramref name="judge"/> gets none.</param>
    /// <param name="judge">Called in the handshake; false ends it.</param>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The handshake failed.</exception>
    public abstract Task<Stream> ConnectAsync(
        Stream socket, string host, X509ChainPolicy? policy, RemoteCertificateValidationCallback judge, CancellationToken stop);
}
