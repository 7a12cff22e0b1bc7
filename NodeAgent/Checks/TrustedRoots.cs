using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// The certificate authorities that this machine trusts. The agent hides them from .NET, as it trusts its cluster's own only
/// (<see cref="Hosting.Links.SystemTrustStore"/>); here they are read when the first certificate is judged, and again when their file has
/// changed.
/// </summary>
/// <param name="files">The first that exists is used. Without one .NET asks the system, which on Windows has them.</param>
internal sealed class TrustedRoots(params string[] files)
{
    private readonly Lock _gate = new();
    private X509Certificate2Collection _all = [];
    private X509ChainPolicy? _policy;
    private FileStamp _read;

    /// <summary>
    /// Where distributions keep them: Debian and Arch, Fedora, openSUSE, Alpine. SSL_CERT_FILE is OpenSSL's own way to name another one.
    /// </summary>
    public static TrustedRoots OfThisMachine() => new(
    [
        .. Environment.GetEnvironmentVariable("SSL_CERT_FILE") is { Length: > 0 } named ? [named] : Array.Empty<string>(),
        "/etc/ssl/certs/ca-certificates.crt",
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem",
    ]);

    /// <summary>
    /// How a handshake judges a chain: by those authorities that chains have led to so far, as to look through all of them takes half a
    /// millisecond. It asks nobody: a certificate names places where more of its chain, or its revocation, could be had, and a hostile one
    /// would send this machine wherever it likes.
    /// </summary>
    public X509ChainPolicy Policy()
    {
        var file = files.FirstOrDefault(File.Exists);
        var written = file is null ? default : FileStamp.Of(file);
        lock (_gate)
        {
            if (_policy is null || written != _read)
            {
                _read = written;
                _all = [];
                if (file is not null)
                {
                    _all.ImportFromPemFile(file);
                }

                _policy = PolicyOf([]);
            }

            return _policy;
        }
    }

    /// <summary>Judges a chain that <see cref="Policy"/> was not enough for by all authorities.</summary>
    /// <param name="chain">The chain from the handshake; has its faults afterwards.</param>
    public bool Trust(X509Chain chain, X509Certificate2 certificate)
    {
        X509Certificate2Collection all;
        lock (_gate)
        {
            all = _all;
        }

        chain.ChainPolicy.CustomTrustStore.AddRange(all);
        if (!chain.Build(certificate))
        {
            return false;
        }

        lock (_gate)
        {
            var known = _policy!.CustomTrustStore;
            var led = all.Where(a => !known.Contains(a) && chain.ChainElements.Any(e => e.Certificate.Equals(a)));
            _policy = all == _all ? PolicyOf([.. known, .. led]) : _policy;
            return true;
        }
    }

    /// <summary>
    /// Returns the certificate that expires first on the longest-lasting path to a trusted root. Cross-signed authorities have several
    /// paths, and the one from the handshake depends on which roots <see cref="Policy"/> has cached.
    /// </summary>
    public X509Certificate2 FirstToExpire(X509Chain chain, X509Certificate2 certificate)
    {
        var first = Earliest(chain, certificate);
        if (first.Equals(certificate))
        {
            return first;
        }

        using var other = new X509Chain { ChainPolicy = chain.ChainPolicy.Clone() };
        lock (_gate)
        {
            other.ChainPolicy.CustomTrustStore.AddRange(_all);
        }

        // A path that lasts longer contains no certificate that expires as early.
        while (!first.Equals(certificate))
        {
            RemoveExpiringBy(other.ChainPolicy.CustomTrustStore, first.NotAfter);
            RemoveExpiringBy(other.ChainPolicy.ExtraStore, first.NotAfter);
            if (!other.Build(certificate) || Earliest(other, certificate) is var next && next.NotAfter <= first.NotAfter)
            {
                break;
            }

            first = next;
        }

        return first;
    }

    private static X509Certificate2 Earliest(X509Chain chain, X509Certificate2 certificate) =>
        chain.ChainElements.Select(e => e.Certificate).Prepend(certificate).MinBy(c => c.NotAfter)!;

    private static void RemoveExpiringBy(X509Certificate2Collection store, DateTime time) =>
        store.RemoveRange(store.Where(c => c.NotAfter <= time).ToArray());

    private X509ChainPolicy PolicyOf(X509Certificate2[] trusted)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = _read == default ? X509ChainTrustMode.System : X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(trusted);
        return policy;
    }
}
