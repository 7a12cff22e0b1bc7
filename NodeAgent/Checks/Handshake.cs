using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Begins TLS on the connection of a check, and judges the certificate that is shown there.</summary>
internal sealed class Handshake(TrustedRoots authorities, TimeProvider time)
{
    private static readonly TlsExpected Usual = new();

    /// <summary>
    /// The ciphers that browsers accept. .NET's default on Linux lacks those of old devices: CBC with SHA-1, and keys sent by RSA.
    /// </summary>
    private static readonly CipherSuitesPolicy? Ciphers = OperatingSystem.IsWindows() ? null : new(
    [
        TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_DHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_DHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA,
    ]);

    /// <exception cref="CheckException">The certificate is not as expected. Nothing was sent to the service yet.</exception>
    public async Task<SslStream> SecureAsync(Stream connection, string host, ProbeContext look)
    {
        var expected = look.Task.Tls ?? Usual;
        var name = (expected.Name.Length > 0 ? expected.Name : host).TrimEnd('.');
        var begun = look.Begin("TLS handshake");
        var problem = (string?)"it shows no certificate";
        string? warning = null;
        var heard = new FirstBytes(connection);
        var stream = new SslStream(heard);
        try
        {
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = name,
                CertificateChainPolicy = authorities.Policy(),
                CipherSuitesPolicy = Ciphers,

                // A session that is resumed shows no certificate, which may have been changed since.
                AllowTlsResume = false,
                AllowRenegotiation = false,
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                {
                    if (certificate is X509Certificate2 shown)
                    {
                        problem = Judge(shown, chain, errors, expected, name, look);
                        warning = problem is null ? CheckExpiry(shown, chain, expected, look) : null;
                    }

                    return true;
                },
            };
            await stream.AuthenticateAsClientAsync(options, look.Stop).ConfigureAwait(false);
            look.Result.Phases.TlsUs += look.Since(begun);
            if (warning is not null)
            {
                look.Warn(CheckWarningKind.Certificate, warning);
            }

            return problem is null ? stream : throw CheckException.Bad(problem);
        }
        catch (Exception e)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            if (e is AuthenticationException or IOException && heard.IsPlain)
            {
                throw CheckException.Bad(
                    $"TLS handshake failed: this port speaks without TLS and answered {ReasonText.Quote(heard.Line)}; "
                        + "the address of a page there starts with http://");
            }

            throw;
        }
    }

    /// <summary>Whether TLS is spoken there, with whatever certificate.</summary>
    public static async Task<bool> IsSpokenAsync(Stream connection, string host, CancellationToken stop)
    {
        await using var stream = new SslStream(connection);
        try
        {
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = host,
                CipherSuitesPolicy = Ciphers,
                RemoteCertificateValidationCallback = (_, _, _, _) => true,
            };
            await stream.AuthenticateAsClientAsync(options, stop).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            return false;
        }
    }

    /// <summary>Null: it is as expected.</summary>
    private string? Judge(
        X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors, TlsExpected expected, string name, ProbeContext look)
    {
        var until = End(certificate);
        look.Result.CertificateUntilMs = until.ToUnixTimeMilliseconds();
        var now = time.GetUtcNow();
        if (until < now)
        {
            return $"the certificate ended {Days(now - until)} ago, on {Day(until)}";
        }

        if (certificate.NotBefore.ToUniversalTime() > now)
        {
            return $"the certificate is valid from {Day(certificate.NotBefore.ToUniversalTime())} on: is the clock right?";
        }

        if (WrongName(certificate, errors, expected, name) is { } wrong)
        {
            return wrong;
        }

        if ((errors & SslPolicyErrors.RemoteCertificateChainErrors) != 0 && !expected.AnyChain
            && !(chain is not null && authorities.Trust(chain, certificate)))
        {
            return $"the certificate is not trusted here: {Why(certificate, chain)}";
        }

        return null;
    }

    /// <summary>Returns a warning if the certificate, or one above it, expires within the expected number of days.</summary>
    private string? CheckExpiry(X509Certificate2 certificate, X509Chain? chain, TlsExpected expected, ProbeContext look)
    {
        var now = time.GetUtcNow();
        var first = chain is null ? certificate : authorities.FirstToExpire(chain, certificate);
        look.Result.CertificateUntilMs = End(first).ToUnixTimeMilliseconds();
        var remaining = End(first) - now;
        var usesDefault = look.Task.DefaultExpiryDays > 0;
        if (remaining.TotalDays >= (usesDefault ? DefaultThresholdDays(first, look.Task.DefaultExpiryDays) : expected.Days))
        {
            return null;
        }

        return $"the certificate {(first.Equals(certificate) ? "" : $"of its authority {Name(first)} ")}ends in {Days(remaining)}, "
            + $"on {Day(End(first))}{(usesDefault ? "" : $"; expected at least {expected.Days}")}";
    }

    /// <summary>
    /// At most a sixth of the lifetime, so that automatic renewal comes first: ACME clients renew with a third or more left, and Caddy
    /// renews its intermediate certificate with a fifth left.
    /// </summary>
    private static double DefaultThresholdDays(X509Certificate2 certificate, int maxDays) =>
        Math.Min(maxDays, (certificate.NotAfter.ToUniversalTime() - certificate.NotBefore.ToUniversalTime()).TotalDays / 6);

    /// <summary>RFC 9525, 2: browsers look for names in subjectAltName only. Own devices may have older certificates.</summary>
    private static string? WrongName(X509Certificate2 certificate, SslPolicyErrors errors, TlsExpected expected, string name) =>
        (errors & SslPolicyErrors.RemoteCertificateNameMismatch) != 0
            ? $"the certificate is for {ReasonText.Quote(certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false))}, not for {name}"
        : !expected.AnyChain && !certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().Any()
            ? $"the certificate has no subjectAltName, so browsers refuse it: have one made that has {name} there"
        : null;

    private string Why(X509Certificate2 certificate, X509Chain? chain)
    {
        var all = (chain?.ChainStatus ?? []).Aggregate(X509ChainStatusFlags.NoError, (sum, s) => sum | s.Status);
        return certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData) ? "it is signed by itself"
            : (all & (X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot)) != 0
                ? $"its authority {ReasonText.Quote(certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: true))} is unknown, or the "
                    + "server leaves out a part of the chain"
            : chain?.ChainElements.Select(e => e.Certificate).FirstOrDefault(c => End(c) < time.GetUtcNow()) is { } ended
                ? $"the certificate of its authority {Name(ended)} ended on {Day(End(ended))}"
            : all.ToString();
    }

    private static DateTimeOffset End(X509Certificate2 certificate) => new(certificate.NotAfter.ToUniversalTime());

    private static string Name(X509Certificate2 authority) =>
        ReasonText.Quote(authority.GetNameInfo(X509NameType.SimpleName, forIssuer: false));

    private static string Days(TimeSpan time) =>
        (int)time.TotalDays is var days && days == 1 ? "1 day" : string.Create(CultureInfo.InvariantCulture, $"{days} days");

    private static string Day(DateTimeOffset time) => time.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    /// <summary>Keeps a service's first bytes, which show whether it speaks TLS.</summary>
    private sealed class FirstBytes(Stream inner) : ReadFilter(inner)
    {
        private const int Most = 100;

        private readonly MemoryStream _first = new();

        /// <summary>RFC 8446, 5.1: a record of TLS starts with its type, 20 to 24.</summary>
        public bool IsPlain => _first.Length > 0 && _first.GetBuffer()[0] is < 20 or > 24;

        public string Line => Encoding.Latin1.GetString(_first.GetBuffer(), 0, (int)_first.Length).Split('\n')[0].Trim();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await Inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (_first.Length < Most)
            {
                _first.Write(buffer.Span[..Math.Min(read, Most - (int)_first.Length)]);
            }

            return read;
        }
    }
}
