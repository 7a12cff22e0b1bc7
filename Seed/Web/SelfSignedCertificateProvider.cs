using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Certificates;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// Creates, stores and renews the certificate of a web UI that has neither a configured certificate nor a proxy. It is not issued by the
/// cluster's CA, so trusting one grants no trust in the other. A new certificate keeps the key, so that pins stay valid. This
/// type is thread-safe.
/// </summary>
internal sealed class SelfSignedCertificateProvider(DataFolder folder, TimeProvider time)
{
    public const string FileName = "web.pfx";

    private const string ServerAuthenticationOid = "1.3.6.1.5.5.7.3.1";

    /// <summary>Apple's systems reject a server certificate that is valid for more than 825 days, even if the user trusts it.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(730);
    private static readonly TimeSpan RenewalPeriod = TimeSpan.FromDays(30);

    private readonly string _path = Path.Combine(folder.SeedDirectory, FileName);
    private readonly string _previousPath = Path.Combine(folder.SeedDirectory, "web-previous.pfx");
    private readonly Lock _lock = new();
    private X509Certificate2? _latest;
    private X509Certificate2? _previous;
    private volatile SslStreamCertificateContext? _current;

    /// <summary>Gets the SHA-256 fingerprint of the certificate in use, or an empty string until the web server has started.</summary>
    public string Fingerprint => _current is { } current ? FormatFingerprint(current.TargetCertificate) : "";

    /// <summary>Gets the argument for <c>curl --pinnedpubkey</c>, or an empty string until the web server has started.</summary>
    public string PublicKeyPin => _current is { } current ? LocalCertificateManager.GetPublicKeyPin(current.TargetCertificate) : "";

    /// <summary>Gets or sets the action that receives a message for operators when the certificate is replaced.</summary>
    public Action<string> OnReplaced { get; set; } = _ => { };

    /// <summary>Returns a stored certificate that is valid for the host and not about to expire, or else a new one.</summary>
    /// <param name="host">The host name or address that links use.</param>
    /// <exception cref="UserError">The file exists, but cannot be read. Thrown only until the first call succeeds.</exception>
    public SslStreamCertificateContext GetCurrent(string host, ILogger logger)
    {
        lock (_lock)
        {
            if (_current is null)
            {
                _latest = Load(_path, logger);
                _previous = Load(_previousPath, logger) is { } previous && HasSameKey(previous, _latest) ? previous : null;
            }

            // Clients still trust the previous certificate if the clock or the address was wrong only for a while.
            var certificate = new[] { _previous, _latest }.FirstOrDefault(stored => stored is not null && IsUsable(stored, host))
                ?? Replace(host, logger);
            if (!certificate.Equals(_current?.TargetCertificate))
            {
                _current = SslStreamCertificateContext.Create(certificate, additionalCertificates: null, offline: true);
                logger.LogInformation("The web UI uses a self-signed certificate with the SHA-256 fingerprint {Fingerprint}", Fingerprint);
            }

            return _current!;
        }
    }

    private static string FormatFingerprint(X509Certificate2 certificate) =>
        string.Join(':', certificate.GetCertHashString(HashAlgorithmName.SHA256).Chunk(2).Select(pair => new string(pair)));

    private static bool HasSameKey(X509Certificate2 first, X509Certificate2? second) =>
        second is not null && first.GetPublicKey().AsSpan().SequenceEqual(second.GetPublicKey());

    /// <summary>Returns the names in their encoded form, so that two spellings of a name are equal.</summary>
    private static IEnumerable<string> GetNames(X509Extension extension)
    {
        var names = new X509SubjectAlternativeNameExtension(extension.RawData);
        return names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString()));
    }

    private bool IsUsable(X509Certificate2 certificate, string host) =>
        time.GetUtcNow() >= certificate.NotBefore && time.GetUtcNow() + RenewalPeriod < certificate.NotAfter
        && !GetNames(CreateAlternativeNames(host))
            .Except(certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(GetNames)).Any();

    private X509Certificate2 Replace(string host, ILogger logger)
    {
        var replaced = _current?.TargetCertificate ?? _latest;
        var certificate = Create(host, replaced);
        if (replaced is not null)
        {
            Save(_previousPath, replaced, logger);
            OnReplaced($"the self-signed certificate of the web UI was reissued for {host} with the same key; browsers warn once more");
        }

        Save(_path, certificate, logger);
        _previous = replaced;
        return _latest = certificate;
    }

    private static X509Certificate2? Load(string path, ILogger logger)
    {
        try
        {
            return X509CertificateLoader.LoadPkcs12(File.ReadAllBytes(path), password: null, X509KeyStorageFlags.Exportable);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (CryptographicException e)
        {
            logger.LogWarning("Replacing the damaged certificate {Path}: {Error}", path, e.Message);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "read", e);
        }
    }

    private X509Certificate2 Create(string host, X509Certificate2? replaced)
    {
        using var key = replaced?.GetECDsaPrivateKey() ?? ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=ClusterMonitor web UI", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerAuthenticationOid)], critical: false));
        request.CertificateExtensions.Add(CreateAlternativeNames(host, Environment.MachineName));

        // The clock of a browser can be behind.
        var notBefore = time.GetUtcNow().AddDays(-1);
        using var certificate = request.CreateSelfSigned(notBefore, notBefore + Lifetime);

        // Schannel cannot use an ephemeral key. See https://github.com/dotnet/runtime/issues/23749.
        return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null, X509KeyStorageFlags.Exportable);
    }

    private static void Save(string path, X509Certificate2 certificate, ILogger logger)
    {
        try
        {
            FileModes.WriteAtomically(path, certificate.Export(X509ContentType.Pkcs12), FileModes.OwnerFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or UserError)
        {
            logger.LogWarning("Failed to save {Path}: {Error}; the fingerprint can change when the seed restarts", path, e.Message);
        }
    }

    private static X509Extension CreateAlternativeNames(params string[] hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var name in hosts.Union(["localhost", "127.0.0.1"]))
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
