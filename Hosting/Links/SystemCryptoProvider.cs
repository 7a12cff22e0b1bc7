using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Hosting.Links;

/// <summary>Implements keys, signatures and TLS with the platform cryptography in .NET.</summary>
internal sealed class SystemCryptoProvider : LinkCryptoProvider
{
    public override LocalPrivateKey CreateKey() => new SystemPrivateKey(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    public override LocalPrivateKey ImportKey(string pem)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(pem);

            // A public key is imported without an error.
            _ = key.ExportParameters(includePrivateParameters: true);
            return new SystemPrivateKey(key);
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            key.Dispose();
            throw new CryptographicException("not an unencrypted ECDSA private key", e);
        }
    }

    public override LocalPrivateKey LoadKey(byte[] pkcs12)
    {
        using var certificate = LoadCertificate(pkcs12);
        return new SystemPrivateKey(certificate.GetECDsaPrivateKey() ?? throw new CryptographicException("the file contains no ECDSA key"));
    }

    public override X509Certificate2 LoadCertificate(byte[] pkcs12)
    {
        var certificate = X509CertificateLoader.LoadPkcs12(pkcs12, "", X509KeyStorageFlags.EphemeralKeySet);
        if (certificate.HasPrivateKey)
        {
            return certificate;
        }

        certificate.Dispose();
        throw new CryptographicException("the file contains no private key");
    }

    public override PublicKey ReadSigningRequest(byte[] request)
    {
        try
        {
            var publicKey = CertificateRequest.LoadSigningRequest(request, HashAlgorithmName.SHA256).PublicKey;
            using var key = publicKey.GetECDsaPublicKey();
            return key is { KeySize: 256 } ? publicKey : throw new CryptographicException("only ECDSA P-256 keys are supported");
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new CryptographicException($"not a valid certificate request: {e.Message}", e);
        }
    }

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

    internal override TlsEndpoint CreateEndpoint(byte[]? pkcs12, X509Certificate2Collection caCertificates)
    {
        if (pkcs12 is null)
        {
            return new SystemTlsEndpoint(null);
        }

        // The CA signs all certificates directly, so there are no intermediates to send or to look up in the system trust store.
        return new SystemTlsEndpoint(SslStreamCertificateContext.Create(
            LoadCertificate(pkcs12), null, offline: true, SslCertificateTrust.CreateForX509Collection(caCertificates)));
    }
}

/// <summary>A private key backed by <see cref="ECDsa"/>. This instance owns and disposes of the key.</summary>
public sealed class SystemPrivateKey(ECDsa key) : LocalPrivateKey
{
    // The password is empty, so key stretching would only slow down startup. File permissions protect the key.
    private static readonly PbeParameters PbeParameters = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);

    public override PublicKey PublicKey => new(key);

    public override X509SignatureGenerator CreateSignatureGenerator() => X509SignatureGenerator.CreateForECDsa(key);

    public override string ExportPem() => key.ExportPkcs8PrivateKeyPem();

    public override byte[] CreateSigningRequest(string name) => CertificateNames.CreateSigningRequest(key, name);

    public override byte[] ExportPkcs12(X509Certificate2 certificate)
    {
        using var certificateWithKey = certificate.CopyWithPrivateKey(key);
        return certificateWithKey.ExportPkcs12(PbeParameters, "");
    }

    public override void Dispose() => key.Dispose();
}

internal sealed class SystemTlsEndpoint(SslStreamCertificateContext? certificateContext) : TlsEndpoint
{
    public override async Task<(Stream Stream, bool IsHttp)> AcceptAsync(
        Stream socket,
        X509ChainPolicy policy,
        Action<X509Certificate2?, X509Chain?, SslPolicyErrors> onCertificate,
        CancellationToken cancellationToken)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = certificateContext,
            ApplicationProtocols = [SslApplicationProtocol.Http11],

            // Every link still needs a full handshake. See OpenSslContext.
            AllowTlsResume = OpenSslContext.CanShare,
            ClientCertificateRequired = true,
            EnabledSslProtocols = SslProtocols.Tls13,
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            CertificateChainPolicy = policy,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                onCertificate(certificate as X509Certificate2, chain, errors);
                return true;
            },
        };
        var tls = new SslStream(socket);
        await tls.AuthenticateAsServerAsync(options, cancellationToken).ConfigureAwait(false);
        if (options.AllowTlsResume)
        {
            OpenSslContext.CompleteHandshake(tls);
        }

        return (tls, tls.NegotiatedApplicationProtocol == SslApplicationProtocol.Http11);
    }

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
