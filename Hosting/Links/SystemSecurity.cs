using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting.Links;

/// <summary>Keys and TLS of the system, by .NET.</summary>
internal sealed class SystemSecurity : LinkSecurity
{
    public override LocalPrivateKey NewKey() => new SystemKey(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    public override X509Certificate2 CertificateIn(byte[] file) =>
        X509CertificateLoader.LoadPkcs12(file, "", X509KeyStorageFlags.EphemeralKeySet);

    public override bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 authority)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(authority);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(certificate) && chain.ChainElements.Count == 2;
    }

    internal override TlsClient Client(byte[]? own, X509Certificate2Collection authorities)
    {
        if (own is null)
        {
            return new SystemTls(null);
        }

        var certificate = X509CertificateLoader.LoadPkcs12(own, null);
        if (!certificate.HasPrivateKey)
        {
            throw new CryptographicException("it holds no private key; remove it and join again");
        }

        // The authority signs every certificate itself: there is nothing between to send along or to look for in the machine's trust store.
        return new SystemTls(SslStreamCertificateContext.Create(
            certificate, null, offline: true, SslCertificateTrust.CreateForX509Collection(authorities)));
    }
}

/// <summary>A key of .NET's. It is disposed of with this.</summary>
public sealed class SystemKey(ECDsa key) : LocalPrivateKey
{
    // Without a password there is nothing to stretch: one round, so that programs start at once. The file's mode protects the key.
    private static readonly PbeParameters s_noPassword = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);

    public override byte[] Request(string name) => CertificateNames.Request(key, name);

    public override byte[] Store(X509Certificate2 certificate)
    {
        using var both = certificate.CopyWithPrivateKey(key);
        return both.ExportPkcs12(s_noPassword, "");
    }

    public override void Dispose() => key.Dispose();
}

internal sealed class SystemTls(SslStreamCertificateContext? own) : TlsClient
{
    public override SslStreamCertificateContext Server => own!;

    public override async Task<Stream> ConnectAsync(
        Stream socket, string host, X509ChainPolicy? policy, RemoteCertificateValidationCallback judge, CancellationToken stop)
    {
        var tls = new SslStream(socket);
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = host,
                ClientCertificateContext = own,
                AllowTlsResume = false,
                EnabledSslProtocols = SslProtocols.Tls13,
                CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
                CertificateChainPolicy = policy,
                RemoteCertificateValidationCallback = judge,
            },
            stop).ConfigureAwait(false);
        return tls;
    }
}
