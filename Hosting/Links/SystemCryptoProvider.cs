using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Hosting.Links;

/// <summary>Implements key generation and TLS with the platform cryptography in .NET.</summary>
internal sealed class SystemCryptoProvider : LinkCryptoProvider
{
    public override LocalPrivateKey CreateKey() => new SystemPrivateKey(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    public override X509Certificate2 LoadCertificate(byte[] pkcs12) =>
        X509CertificateLoader.LoadPkcs12(pkcs12, "", X509KeyStorageFlags.EphemeralKeySet);

    public override bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 caCertificate)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(caCertificate);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(certificate) && chain.ChainElements.Count == 2;
    }

    internal override TlsClient CreateClient(byte[]? pkcs12, X509Certificate2Collection caCertificates)
    {
        if (pkcs12 is null)
        {
            return new SystemTlsClient(null);
        }

        var certificate = X509CertificateLoader.LoadPkcs12(pkcs12, null);
        if (!certificate.HasPrivateKey)
        {
            throw new CryptographicException("the file contains no private key");
        }

        // The CA signs all certificates directly, so there are no intermediates to send or to look up in the system trust store.
        return new SystemTlsClient(SslStreamCertificateContext.Create(
            certificate, null, offline: true, SslCertificateTrust.CreateForX509Collection(caCertificates)));
    }
}

/// <summary>A private key backed by <see cref="ECDsa"/>. This instance owns and disposes of the key.</summary>
public sealed class SystemPrivateKey(ECDsa key) : LocalPrivateKey
{
    // The password is empty, so key stretching would only slow down startup. File permissions protect the key.
    private static readonly PbeParameters PbeParameters = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);

    public override byte[] CreateSigningRequest(string name) => CertificateNames.CreateSigningRequest(key, name);

    public override byte[] ExportPkcs12(X509Certificate2 certificate)
    {
        using var certificateWithKey = certificate.CopyWithPrivateKey(key);
        return certificateWithKey.ExportPkcs12(PbeParameters, "");
    }

    public override void Dispose() => key.Dispose();
}

internal sealed class SystemTlsClient(SslStreamCertificateContext? certificateContext) : TlsClient
{
    public override SslStreamCertificateContext ServerContext => certificateContext!;

    public override async Task<Stream> ConnectAsync(
        Stream socket,
        string host,
        X509ChainPolicy? policy,
        RemoteCertificateValidationCallback validateCertificate,
        CancellationToken cancellationToken)
    {
        var tls = new SslStream(socket);
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = host,
                ClientCertificateContext = certificateContext,
                AllowTlsResume = false,
                EnabledSslProtocols = SslProtocols.Tls13,
                CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
                CertificateChainPolicy = policy,
                RemoteCertificateValidationCallback = validateCertificate,
            },
            cancellationToken).ConfigureAwait(false);
        return tls;
    }
}
