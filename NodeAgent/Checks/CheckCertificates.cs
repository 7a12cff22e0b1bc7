using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>The private CA and the client certificate of a check. Each is null if the check has none.</summary>
internal sealed record CheckCertificates(X509ChainPolicy? ChainPolicy, SslStreamCertificateContext? ClientCertificate)
{
    private static readonly CheckCertificates None = new(null, null);

    // Loading a key costs more than the handshake. An entry is collected with its task.
    private static readonly ConditionalWeakTable<TlsOptions, CheckCertificates> Cache = [];

    /// <exception cref="CheckException">This host cannot load the certificates.</exception>
    public static CheckCertificates Get(TlsOptions options) =>
        options.CaPem.Length + options.CertificatePem.Length == 0 ? None : Cache.GetValue(options, Load);

    private static CheckCertificates Load(TlsOptions options)
    {
        try
        {
            return new(
                options.CaPem.Length > 0 ? CreateChainPolicy(options.CaPem) : null,
                options.CertificatePem.Length > 0 ? LoadClientCertificate(options) : null);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw CheckException.Skipped($"failed to load tls-ca, tls-cert or tls-key: {e.Message}");
        }
    }

    /// <summary>Downloads and revocation checks are disabled, because their URLs would bypass the egress policy.</summary>
    private static X509ChainPolicy CreateChainPolicy(string pem)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.ImportFromPem(pem);
        return policy;
    }

    private static SslStreamCertificateContext LoadClientCertificate(TlsOptions options)
    {
        var certificate = X509Certificate2.CreateFromPem(options.CertificatePem, options.KeyPem);
        if (OperatingSystem.IsWindows())
        {
            // Schannel cannot use an ephemeral key.
            using var ephemeral = certificate;
            certificate = X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), password: null);
        }

        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(options.CertificatePem);
        return SslStreamCertificateContext.Create(certificate, chain, offline: true);
    }
}
