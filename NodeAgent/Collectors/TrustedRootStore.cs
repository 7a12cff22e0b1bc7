using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Provides the system's trusted root CAs. The agent hides the system store from .NET because its links trust only the cluster CA
/// (see <see cref="Hosting.Links.SystemTrustStore"/>). The bundle is loaded on first use and reloaded when it changes.
/// </summary>
/// <param name="bundlePaths">
/// Candidate CA bundle paths. The first one that exists is used. If none exists, as on Windows, the system store is used.
/// </param>
internal sealed class TrustedRootStore(params string[] bundlePaths)
{
    private readonly Lock _lock = new();
    private X509Certificate2Collection _roots = [];
    private X509ChainPolicy? _policy;
    private FileStamp _bundleFileStamp;

    /// <summary>
    /// Uses OpenSSL's SSL_CERT_FILE variable if it is set, and falls back to the CA bundle paths of Debian, Arch, Fedora, openSUSE and
    /// Alpine.
    /// </summary>
    public static TrustedRootStore CreateDefault() => new(
    [
        .. Environment.GetEnvironmentVariable("SSL_CERT_FILE") is { Length: > 0 } overridePath ? [overridePath] : Array.Empty<string>(),
        "/etc/ssl/certs/ca-certificates.crt",
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem",
    ]);

    /// <summary>
    /// Returns the chain policy for handshakes. It contains only the roots used so far, because searching all roots takes about 0.5 ms.
    /// Certificate downloads and revocation checks are disabled, because a malicious certificate could direct them to arbitrary URLs.
    /// </summary>
    public X509ChainPolicy GetChainPolicy()
    {
        var bundlePath = bundlePaths.FirstOrDefault(File.Exists);
        var currentStamp = bundlePath is null ? default : FileStamp.FromPath(bundlePath);
        lock (_lock)
        {
            if (_policy is null || currentStamp != _bundleFileStamp)
            {
                _bundleFileStamp = currentStamp;
                _roots = [];
                if (bundlePath is not null)
                {
                    _roots.ImportFromPemFile(bundlePath);
                }

                _policy = CreatePolicy([]);
            }

            return _policy;
        }
    }

    /// <summary>
    /// Verifies a chain against all trusted roots. Called when verification fails with the cached roots from <see cref="GetChainPolicy"/>.
    /// </summary>
    /// <param name="chain">The chain from the handshake. It is rebuilt and then holds the resulting status.</param>
    public bool VerifyWithAllRoots(X509Chain chain, X509Certificate2 certificate)
    {
        X509Certificate2Collection roots;
        lock (_lock)
        {
            roots = _roots;
        }

        chain.ChainPolicy.CustomTrustStore.AddRange(roots);
        if (!chain.Build(certificate))
        {
            return false;
        }

        lock (_lock)
        {
            var cachedRoots = _policy!.CustomTrustStore;
            var usedRoots = roots.Where(a => !cachedRoots.Contains(a) && chain.ChainElements.Any(e => e.Certificate.Equals(a)));
            if (roots == _roots)
            {
                _policy = CreatePolicy([.. cachedRoots, .. usedRoots]);
            }

            return true;
        }
    }

    /// <summary>
    /// Returns the certificate that expires first on the longest-lived path to a trusted root. Cross-signed CAs have several paths, and the
    /// path used in the handshake depends on the roots that <see cref="GetChainPolicy"/> has cached.
    /// </summary>
    public X509Certificate2 FindFirstToExpire(X509Chain chain, X509Certificate2 certificate)
    {
        var earliest = GetEarliestExpiring(chain, certificate);
        if (earliest.Equals(certificate))
        {
            return earliest;
        }

        using var alternateChain = new X509Chain { ChainPolicy = chain.ChainPolicy.Clone() };
        lock (_lock)
        {
            alternateChain.ChainPolicy.CustomTrustStore.AddRange(_roots);
        }

        // Search for a path that stays valid longer by excluding all certificates that expire no later than the current earliest one.
        while (!earliest.Equals(certificate))
        {
            RemoveExpiringBy(alternateChain.ChainPolicy.CustomTrustStore, earliest.NotAfter);
            RemoveExpiringBy(alternateChain.ChainPolicy.ExtraStore, earliest.NotAfter);
            if (!alternateChain.Build(certificate)
                || GetEarliestExpiring(alternateChain, certificate) is var next && next.NotAfter <= earliest.NotAfter)
            {
                break;
            }

            earliest = next;
        }

        return earliest;
    }

    private static X509Certificate2 GetEarliestExpiring(X509Chain chain, X509Certificate2 certificate) =>
        chain.ChainElements.Select(e => e.Certificate).Prepend(certificate).MinBy(c => c.NotAfter)!;

    private static void RemoveExpiringBy(X509Certificate2Collection store, DateTime cutoff) =>
        store.RemoveRange(store.Where(c => c.NotAfter <= cutoff).ToArray());

    private X509ChainPolicy CreatePolicy(X509Certificate2[] trusted)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = _bundleFileStamp == default ? X509ChainTrustMode.System : X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(trusted);
        return policy;
    }
}
