using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// Creates, stores and renews the certificate of a web UI that has neither a configured certificate nor a proxy. It is not issued by the
/// cluster's CA, so trusting one grants no trust in the other. This type is thread-safe.
/// </summary>
/// <param name="getHost">Returns the host name or address that links use.</param>
internal sealed class SelfSignedCertificateProvider(DataFolder folder, Func<string> getHost, TimeProvider time)
{
    public const string FileName = "web.pfx";

    private const string ServerAuthenticationOid = "1.3.6.1.5.5.7.3.1";

    /// <summary>Apple's systems reject a server certificate that is valid for more than 825 days, even if the user trusts it.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(730);
    private static readonly TimeSpan RenewalPeriod = TimeSpan.FromDays(30);

    private readonly string _path = Path.Combine(folder.SeedDirectory, FileName);
    private readonly Lock _lock = new();
    private volatile SslStreamCertificateContext? _current;

    /// <summary>Gets the SHA-256 fingerprint of the certificate in use, or an empty string until the web server has started.</summary>
    public string Fingerprint => _current is { } current ? FormatFingerprint(current.TargetCertificate) : "";

    /// <summary>Returns the stored certificate, or a new one if it is missing, damaged or about to expire.</summary>
    /// <exception cref="UserError">The file exists, but cannot be read. Thrown only until the first call succeeds.</exception>
    public SslStreamCertificateContext GetCurrent(ILogger logger)
    {
        lock (_lock)
        {
            var certificate = _current?.TargetCertificate ?? Load(logger);
            if (certificate is null || !IsUsable(certificate))
            {
                certificate = Create(logger);
            }

            if (_current?.TargetCertificate != certificate)
            {
                _current = SslStreamCertificateContext.Create(certificate, additionalCertificates: null, offline: true);
                logger.LogInformation("The web UI uses a self-signed certificate with the SHA-256 fingerprint {Fingerprint}", Fingerprint);
            }

            return _current!;
        }
    }

    private static string FormatFingerprint(X509Certificate2 certificate) =>
        string.Join(':', certificate.GetCertHashString(HashAlgorithmName.SHA256).Chunk(2).Select(pair => new string(pair)));

    private bool IsUsable(X509Certificate2 certificate) =>
        time.GetUtcNow() >= certificate.NotBefore && time.GetUtcNow() + RenewalPeriod < certificate.NotAfter;

    private X509Certificate2? Load(ILogger logger)
    {
        try
        {
            return X509CertificateLoader.LoadPkcs12(File.ReadAllBytes(_path), password: null);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (CryptographicException e)
        {
            logger.LogWarning("Replacing the damaged certificate {Path}: {Error}", _path, e.Message);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(_path, "read", e);
        }
    }

    private X509Certificate2 Create(ILogger logger)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=ClusterMonitor web UI", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerAuthenticationOid)], critical: false));
        request.CertificateExtensions.Add(CreateAlternativeNames());

        // The clock of a browser can be behind.
        var notBefore = time.GetUtcNow().AddDays(-1);
        using var certificate = request.CreateSelfSigned(notBefore, notBefore + Lifetime);
        var pfx = certificate.Export(X509ContentType.Pkcs12);
        try
        {
            FileModes.WriteAtomically(_path, pfx, FileModes.OwnerFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or UserError)
        {
            logger.LogWarning("Failed to save {Path}: {Error}; the fingerprint will change when the seed restarts", _path, e.Message);
        }

        // Schannel cannot use an ephemeral key. See https://github.com/dotnet/runtime/issues/23749.
        return X509CertificateLoader.LoadPkcs12(pfx, password: null);
    }

    private X509Extension CreateAlternativeNames()
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var name in new[] { getHost(), Environment.MachineName, "localhost", "127.0.0.1" }.Distinct())
        {
            if (IPAddress.TryParse(name, out var address))
            {
                names.AddIpAddress(address);
            }
            else if (Uri.CheckHostName(name) == UriHostNameType.Dns)
            {
                names.AddDnsName(name);
            }
        }

        return names.Build();
    }
}
