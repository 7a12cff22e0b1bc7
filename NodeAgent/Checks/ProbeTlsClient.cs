using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Performs the TLS handshake for a check and validates the server certificate.</summary>
internal sealed class ProbeTlsClient(TrustedRootStore trustedRoots, TimeProvider timeProvider)
{
    private static readonly TlsOptions DefaultExpectations = new();

    /// <summary>
    /// The cipher suites that browsers accept. The .NET defaults on Linux exclude CBC with SHA-1 and RSA key exchange, which older devices
    /// require.
    /// </summary>
    private static readonly CipherSuitesPolicy? CipherSuites = OperatingSystem.IsWindows() ? null : new(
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

    /// <summary>Establishes TLS on a connection and validates the certificate before any application data is sent.</summary>
    /// <param name="sendCertificate">Whether the server may receive the client certificate of the check.</param>
    /// <exception cref="CheckException">Certificate validation failed.</exception>
    public async Task<SslStream> AuthenticateAsync(Stream connection, string host, ProbeContext context, bool sendCertificate = true)
    {
        var expected = context.Task.Tls ?? DefaultExpectations;
        var name = (expected.Name.Length > 0 ? expected.Name : host).TrimEnd('.');
        var startTimestamp = context.BeginStep("TLS handshake");
        var error = (string?)"server did not present a certificate";
        string? warning = null;
        var recorder = new PrefixRecordingStream(connection);
        var stream = new SslStream(recorder);
        try
        {
            var certificates = CheckCertificates.Get(expected);
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = name,
                CertificateChainPolicy = certificates.ChainPolicy ?? trustedRoots.GetChainPolicy(),
                ClientCertificateContext = sendCertificate ? certificates.ClientCertificate : null,
                ApplicationProtocols = context.Task.Kind == CheckKind.Grpc ? [SslApplicationProtocol.Http2] : null,
                CipherSuitesPolicy = CipherSuites,

                // A resumed session does not present a certificate, so a certificate change would go undetected.
                AllowTlsResume = false,
                AllowRenegotiation = false,
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                {
                    if (certificate is X509Certificate2 serverCertificate)
                    {
                        error = ValidateCertificate(serverCertificate, chain, errors, expected, name, context);
                        warning = error is null ? CheckExpiry(serverCertificate, chain, expected, context) : null;
                    }

                    return true;
                },
            };
            await stream.AuthenticateAsClientAsync(options, context.TimeoutToken).ConfigureAwait(false);
            context.Result.Phases.TlsUs += context.GetElapsedUs(startTimestamp);
            if (warning is not null)
            {
                context.SetWarning(CheckWarningKind.Certificate, warning);
            }

            return error is null ? stream : throw CheckException.Failed(error);
        }
        catch (Exception e)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            if (e is AuthenticationException or IOException && recorder.IsPlaintext)
            {
                // Quoting a binary response, such as an HTTP/2 frame, would push the hint beyond the length limit of a reason.
                var response = recorder.FirstLine.Any(char.IsControl)
                    ? "a response that is not TLS"
                    : $"the plaintext response {CheckReasonFormatter.Quote(recorder.FirstLine)}";
                throw CheckException.Failed($"TLS handshake failed: server sent {response}; {GetPlaintextHint(context.Task.Kind)}");
            }

            throw;
        }
    }

    /// <summary>Sends close_notify. Mail servers log an abrupt close as an error, and some block clients that do it repeatedly.</summary>
    public static async Task ShutdownAsync(SslStream stream)
    {
        try
        {
            await stream.ShutdownAsync().ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The server has already closed the connection.
        }
    }

    /// <summary>Determines whether the server completes a TLS handshake, without validating its certificate.</summary>
    public static async Task<bool> TryHandshakeAsync(Stream connection, string host, CancellationToken cancellationToken)
    {
        await using var stream = new SslStream(connection);
        try
        {
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = host,
                CipherSuitesPolicy = CipherSuites,
                RemoteCertificateValidationCallback = (_, _, _, _) => true,
            };
            await stream.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            return false;
        }
    }

    private static string GetPlaintextHint(CheckKind kind) => kind switch
    {
        CheckKind.Smtp or CheckKind.Imap => "set tls = starttls for this port",
        CheckKind.Grpc => "set tls = none for this port",
        CheckKind.Websocket => "use ws:// for URLs on this port",
        _ => "use http:// for URLs on this port",
    };

    /// <summary>Returns the validation error, or null if the certificate is valid.</summary>
    private string? ValidateCertificate(
        X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors, TlsOptions expected, string name, ProbeContext context)
    {
        var expiresAt = GetExpiry(certificate);
        context.Result.CertificateUntilMs = expiresAt.ToUnixTimeMilliseconds();
        if (expected.Insecure)
        {
            return null;
        }

        var now = timeProvider.GetUtcNow();
        if (expiresAt < now)
        {
            return $"certificate expired {FormatDays(now - expiresAt)} ago, on {FormatDate(expiresAt)}";
        }

        if (certificate.NotBefore.ToUniversalTime() > now)
        {
            return $"certificate is not valid until {FormatDate(certificate.NotBefore.ToUniversalTime())}; check the system clock";
        }

        if (ValidateName(certificate, errors, expected, name) is { } nameError)
        {
            return nameError;
        }

        if ((errors & SslPolicyErrors.RemoteCertificateChainErrors) != 0 && !expected.SkipChainValidation
            && !(chain is not null && expected.CaPem.Length == 0 && trustedRoots.VerifyWithAllRoots(chain, certificate)))
        {
            return $"certificate is not trusted: {DescribeChainError(certificate, chain)}";
        }

        return null;
    }

    /// <summary>Returns a warning if any certificate in the chain expires within the configured number of days.</summary>
    private string? CheckExpiry(X509Certificate2 certificate, X509Chain? chain, TlsOptions expected, ProbeContext context)
    {
        var now = timeProvider.GetUtcNow();
        var earliestExpiring = chain is null ? certificate : trustedRoots.FindFirstToExpire(chain, certificate);
        context.Result.CertificateUntilMs = GetExpiry(earliestExpiring).ToUnixTimeMilliseconds();
        var remaining = GetExpiry(earliestExpiring) - now;
        var usesDefault = context.Task.DefaultExpiryDays > 0;
        if (expected is { Insecure: true, MinDaysValid: 0 })
        {
            return null;
        }

        if (remaining.TotalDays >= (usesDefault
            ? GetDefaultThresholdDays(earliestExpiring, context.Task.DefaultExpiryDays)
            : expected.MinDaysValid))
        {
            return null;
        }

        var expiry = remaining < TimeSpan.Zero ? $"expired {FormatDays(-remaining)} ago" : $"expires in {FormatDays(remaining)}";
        var threshold = usesDefault ? "" : $" (threshold: {Quantity.FormatCount(expected.MinDaysValid, "day")})";
        return $"{(earliestExpiring.Equals(certificate) ? "certificate" : $"CA certificate {FormatSubjectName(earliestExpiring)}")} "
            + $"{expiry}, on {FormatDate(GetExpiry(earliestExpiring))}{threshold}";
    }

    /// <summary>
    /// Limits the expiry warning threshold to one sixth of the certificate lifetime so that automatic renewal happens before the warning.
    /// ACME clients renew when at least a third of the lifetime remains. Caddy renews its intermediate certificate when a fifth remains.
    /// </summary>
    private static double GetDefaultThresholdDays(X509Certificate2 certificate, int maxDays) =>
        Math.Min(maxDays, (certificate.NotAfter.ToUniversalTime() - certificate.NotBefore.ToUniversalTime()).TotalDays / 6);

    /// <summary>
    /// Validates the host name. Browsers use only subjectAltName (RFC 9525, section 2), but internal devices may have older certificates
    /// without it.
    /// </summary>
    private static string? ValidateName(X509Certificate2 certificate, SslPolicyErrors errors, TlsOptions expected, string name) =>
        (errors & SslPolicyErrors.RemoteCertificateNameMismatch) != 0
            ? $"certificate is valid for {CheckReasonFormatter.Quote(certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false))}, "
                + $"not {name}"
        : !expected.SkipChainValidation && !certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().Any()
            ? $"certificate has no subjectAltName, which browsers require; reissue it with {name} as a subjectAltName"
        : null;

    private string DescribeChainError(X509Certificate2 certificate, X509Chain? chain)
    {
        var statusFlags = (chain?.ChainStatus ?? []).Aggregate(X509ChainStatusFlags.NoError, (sum, s) => sum | s.Status);
        return certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData) ? "self-signed certificate"
            : (statusFlags & (X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot)) != 0
                ? $"unknown issuer {CheckReasonFormatter.Quote(certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: true))} "
                    + "or incomplete certificate chain"
            : chain?.ChainElements.Select(e => e.Certificate).FirstOrDefault(c => GetExpiry(c) < timeProvider.GetUtcNow()) is { } expired
                ? $"CA certificate {FormatSubjectName(expired)} expired on {FormatDate(GetExpiry(expired))}"
            : statusFlags.ToString();
    }

    private static DateTimeOffset GetExpiry(X509Certificate2 certificate) => new(certificate.NotAfter.ToUniversalTime());

    private static string FormatSubjectName(X509Certificate2 certificate) =>
        CheckReasonFormatter.Quote(certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false));

    private static string FormatDays(TimeSpan duration) =>
        (int)duration.TotalDays is var days && days == 1 ? "1 day" : string.Create(CultureInfo.InvariantCulture, $"{days} days");

    private static string FormatDate(DateTimeOffset time) => time.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    /// <summary>Records the first bytes from the server to detect a plaintext response.</summary>
    private sealed class PrefixRecordingStream(Stream inner) : ReadFilterStream(inner)
    {
        private const int MaxPrefixBytes = 100;

        private readonly MemoryStream _prefix = new();

        /// <summary>A TLS record starts with a content type from 20 to 24 (RFC 8446, section 5.1).</summary>
        public bool IsPlaintext => _prefix.Length > 0 && _prefix.GetBuffer()[0] is < 20 or > 24;

        public string FirstLine => Encoding.Latin1.GetString(_prefix.GetBuffer(), 0, (int)_prefix.Length).Split('\n')[0].Trim();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var bytesRead = await Inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (_prefix.Length < MaxPrefixBytes)
            {
                _prefix.Write(buffer.Span[..Math.Min(bytesRead, MaxPrefixBytes - (int)_prefix.Length)]);
            }

            return bytesRead;
        }
    }
}
