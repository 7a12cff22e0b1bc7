using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

[LinuxOnly]
public sealed class TlsTests : IDisposable
{
    private const string UnknownCaReason =
        "certificate is not trusted: unknown issuer \"test CA\" or incomplete certificate chain";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();
    private readonly ECDsa _caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _ca;

    public TlsTests()
    {
        var request = new CertificateRequest("CN=test CA", _caKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _ca = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-100), DateTimeOffset.UtcNow.AddDays(100));
        File.WriteAllText(TrustedCaPath, _ca.ExportCertificatePem());
    }

    private string TrustedCaPath => Path.Combine(_directory.FullName, "ca.crt");

    public void Dispose()
    {
        _ca.Dispose();
        _caKey.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Kuma_compatible_check_keeps_cookies_over_TLS()
    {
        await using var server = CreateServer(CreateCertificate(90), async (stream, cancellationToken) =>
        {
            var request = await LoopbackServer.ReadRequestAsync(stream, cancellationToken);
            var response = request.Contains("Cookie: a=b", StringComparison.Ordinal)
                ? "HTTP/1.1 204 No Content\r\n\r\n"
                : "HTTP/1.1 302 Found\r\nLocation: /\r\nSet-Cookie: a=b\r\n\r\n";
            await stream.WriteAsync(Encoding.ASCII.GetBytes(response), cancellationToken);
        });
        var task = ProbeHelpers.CreateHttpTask($"https://web.test:{server.Port}/", http => http.KumaCompatible = true);
        await ProbeHelpers.ProbeAsync(task, caFiles: TrustedCaPath).AssertPassedAsync();
    }

    [Fact]
    public async Task Insecure_check_accepts_any_certificate_and_warns_only_on_request()
    {
        await using var server = CreateServer(CreateCertificate(-2.5, "router.test"));
        var task = CreateTask(server, tls => tls.Insecure = true);
        task.DefaultExpiryDays = 14;
        await ProbeHelpers.ProbeAsync(task).AssertPassedAsync();

        task.DefaultExpiryDays = 0;
        task.Tls.MinDaysValid = 7;
        var result = await ProbeHelpers.ProbeAsync(task);
        Assert.Equal(CheckOutcome.Passed, result.Outcome);
        Assert.StartsWith("certificate expired 2 days ago", result.Warning.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Trusted_certificate_gets_a_warning_without_enough_days_remaining()
    {
        await using var server = CreateServer(CreateCertificate(30.5));
        var result = await ProbeAsync(server, t => t.MinDaysValid = 30).AssertPassedAsync();
        Assert.InRange(result.Phases.TlsUs, 1, result.Phases.TotalUs);
        Assert.Equal(
            DateTimeOffset.UtcNow.AddDays(30.5),
            DateTimeOffset.FromUnixTimeMilliseconds(result.CertificateUntilMs),
            TimeSpan.FromMinutes(5));
        Assert.Null(result.Warning);

        var warning = $"certificate expires in 30 days, on {DateTime.UtcNow.AddDays(30.5):yyyy-MM-dd} (threshold: 31 days)";
        Assert.Equal(warning, (await ProbeAsync(server, t => t.MinDaysValid = 31).AssertPassedAsync(warning)).Warning.Text);
    }

    [Theory]
    [InlineData("200 OK", CheckOutcome.Passed)]
    [InlineData("500 Broken", CheckOutcome.Failed)]
    public async Task Expiring_certificate_produces_a_warning_and_the_response_is_still_checked(string status, CheckOutcome outcome)
    {
        await using var server = CreateServer(CreateCertificate(10.5), async (stream, cancellationToken) =>
        {
            await LoopbackServer.ReadRequestAsync(stream, cancellationToken);
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n"), cancellationToken);
        });
        var httpTask = ProbeHelpers.CreateHttpTask($"https://web.test:{server.Port}/");
        httpTask.Tls = new TlsOptions { MinDaysValid = 14 };

        var result = await ProbeHelpers.ProbeAsync(httpTask, caFiles: TrustedCaPath);

        Assert.Equal((outcome, CheckWarningKind.Certificate), (result.Outcome, result.Warning.Kind));
        Assert.StartsWith("certificate expires in 10 days", result.Warning.Text, StringComparison.Ordinal);
        Assert.Equal(outcome == CheckOutcome.Passed ? result.Warning.Text : "status 500 Broken", result.Reason);
    }

    [Theory]
    [InlineData(90, 15, false)]
    [InlineData(90, 13, true)]
    [InlineData(6, 2, false)]
    [InlineData(6, 0.9, true)]
    [InlineData(0.5, 0.15, false)]
    [InlineData(0.5, 0.05, true)]
    public async Task Default_expiry_warning_scales_with_the_certificate_lifetime(double lifetimeDays, double daysLeft, bool shouldWarn)
    {
        await using var server = CreateServer(CreateCertificate(daysLeft, lifetimeDays: lifetimeDays));
        var task = CreateTask(server);
        task.DefaultExpiryDays = 14;

        var result = await ProbeHelpers.ProbeAsync(task, caFiles: TrustedCaPath);

        Assert.Equal((CheckOutcome.Passed, shouldWarn), (result.Outcome, result.Warning is { Kind: CheckWarningKind.Certificate }));
    }

    [Theory]
    [InlineData(5, 100)]
    [InlineData(100, 5)]
    public async Task Cross_signed_chain_uses_the_longest_valid_path_regardless_of_earlier_probes(int crossDays, int rootDays)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=new CA", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var now = DateTimeOffset.UtcNow;
        using var root = request.CreateSelfSigned(now.AddDays(-9), now.AddDays(rootDays));
        using var cross = request.Create(
            _ca.SubjectName, X509SignatureGenerator.CreateForECDsa(_caKey), now.AddDays(-9), now.AddDays(crossDays), [4]);
        await File.AppendAllTextAsync(TrustedCaPath, "\n" + root.ExportCertificatePem());
        using var leaf = CreateCertificate(30, issuer: (root.SubjectName, key));
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(leaf, [cross], offline: true),
        };
        await using var crossSigned = new LoopbackServer(async (stream, cancellationToken) =>
        {
            await using var tls = new SslStream(stream);
            await tls.AuthenticateAsServerAsync(options, cancellationToken);
        });
        await using var other = CreateServer(CreateCertificate(30));

        await ProbeAsync(crossSigned, t => t.MinDaysValid = 14).AssertPassedAsync();
        var prober = ProbeHelpers.CreateProber(caFiles: TrustedCaPath);
        await prober.ProbeAsync(CreateTask(other)).AssertPassedAsync();
        await prober.ProbeAsync(CreateTask(crossSigned, t => t.MinDaysValid = 14)).AssertPassedAsync();
    }

    [Fact]
    public async Task Reports_expired_mismatched_and_untrusted_certificates()
    {
        await using (var server = CreateServer(CreateCertificate(-2.5)))
        {
            await ProbeAsync(server).AssertFailedAsync($"certificate expired 2 days ago, on {DateTime.UtcNow.AddDays(-2.5):yyyy-MM-dd}");
        }

        await using (var server = CreateServer(CreateCertificate(30, "other.test")))
        {
            await ProbeAsync(server).AssertFailedAsync("certificate is valid for \"other.test\", not web.test");
            await ProbeAsync(server, t => t.Name = "other.test").AssertPassedAsync();
        }

        await using (var server = CreateServer(CreateCertificate(30, "web.test")))
        {
            await ProbeHelpers.ProbeAsync(CreateTask(server))
                .AssertFailedAsync(UnknownCaReason);
            await ProbeHelpers.ProbeAsync(CreateTask(server, t => t.SkipChainValidation = true)).AssertPassedAsync();
        }
    }

    [Fact]
    public async Task Certificate_without_a_subjectAltName_fails_unless_verification_is_skipped()
    {
        await using var server = CreateServer(CreateCertificate(30, includeSan: false));
        await ProbeAsync(server)
            .AssertFailedAsync("certificate has no subjectAltName, which browsers require; reissue it with web.test as a subjectAltName");

        // Skipping verification allows older devices whose certificates have no subjectAltName.
        await ProbeAsync(server, t => t.SkipChainValidation = true).AssertPassedAsync();
    }

    [Fact]
    public async Task Minimum_validity_also_applies_to_the_CA_certificate()
    {
        await using var server = CreateServer(CreateCertificate(150));
        Assert.Null((await ProbeAsync(server, t => t.MinDaysValid = 99).AssertPassedAsync()).Warning);

        var warning = $"CA certificate \"test CA\" expires in 99 days, on {_ca.NotAfter.ToUniversalTime():yyyy-MM-dd} "
            + "(threshold: 120 days)";
        Assert.Equal(warning, (await ProbeAsync(server, t => t.MinDaysValid = 120).AssertPassedAsync(warning)).Warning.Text);
    }

    [Fact]
    public async Task Host_header_is_used_for_SNI_and_certificate_validation()
    {
        var (sniHostName, requestText) = ("", "");
        await using var server = CreateServer(CreateCertificate(30), async (stream, cancellationToken) =>
        {
            sniHostName = ((SslStream)stream).TargetHostName;
            requestText = await LoopbackServer.ReadRequestAsync(stream, cancellationToken);
            await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), cancellationToken);
        });
        var httpTask = ProbeHelpers.CreateHttpTask($"https://127.0.0.1:{server.Port}/", e => e.Headers["host"] = "web.test");
        await ProbeHelpers.ProbeAsync(httpTask, caFiles: TrustedCaPath).AssertPassedAsync();
        Assert.Equal("web.test", sniHostName);
        Assert.Contains("\r\nHost: web.test\r\n", requestText, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Reports_a_mismatch_between_the_URL_scheme_and_the_server_protocol()
    {
        await using var plain = new LoopbackServer(async (stream, cancellationToken) =>
        {
            await stream.ReadExactlyAsync(new byte[20], cancellationToken);
            await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), cancellationToken);
        });
        var result = await ProbeHelpers.ProbeHttpAsync($"https://web.test:{plain.Port}/");
        Assert.Equal(CheckOutcome.Failed, result.Outcome);
        Assert.Contains("server sent the plaintext response", result.Reason, StringComparison.Ordinal);
        await ProbeHelpers.ProbeHttpAsync(plain.Url).AssertFailedAsync("status 400 Bad Request");

        await using var server = CreateServer(CreateCertificate(30));
        await ProbeHelpers.ProbeHttpAsync($"http://web.test:{server.Port}/")
            .AssertFailedAsync($"port {server.Port} requires TLS; use an https:// URL");
    }

    [Fact]
    public async Task Reloads_trusted_CAs_when_the_bundle_changes()
    {
        await using var server = CreateServer(CreateCertificate(30));

        // On Fedora, RHEL, and openSUSE, the CA bundle path is a symbolic link.
        var (bundle, lastWriteTime) = (Path.Combine(_directory.FullName, "bundle.pem"), DateTime.UtcNow);
        File.Delete(TrustedCaPath);
        File.CreateSymbolicLink(TrustedCaPath, bundle);
        var prober = ProbeHelpers.CreateProber(caFiles: TrustedCaPath);
        foreach (var (file, reason) in new[] { ("", UnknownCaReason), (_ca.ExportCertificatePem(), ""), (null, ""), ("", UnknownCaReason) })
        {
            if (file is not null)
            {
                await File.WriteAllTextAsync(bundle, file);
                File.SetLastWriteTimeUtc(bundle, lastWriteTime = lastWriteTime.AddSeconds(1));
            }

            Assert.Equal(reason, (await prober.ProbeAsync(CreateTask(server))).Reason);
        }
    }

    [Fact]
    public async Task Certificate_names_are_escaped_and_truncated_in_the_reason()
    {
        await using var server = CreateServer(CreateCertificate(30, $"\u001b[31m{new string('x', 5000)}", includeSan: false));
        var result = await ProbeAsync(server);
        Assert.StartsWith("certificate is valid for \"\\u001b[31mxxx", result.Reason, StringComparison.Ordinal);
        Assert.InRange(result.Reason.Length, 50, 300);
    }

    [Fact]
    public async Task Https_request_is_sent_only_after_the_certificate_is_validated()
    {
        var requestCount = 0;
        await using var server = CreateServer(CreateCertificate(30), async (stream, cancellationToken) =>
        {
            if ((await LoopbackServer.ReadRequestAsync(stream, cancellationToken)).Length > 0)
            {
                Interlocked.Increment(ref requestCount);
                await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), cancellationToken);
            }
        });
        var httpTask = ProbeHelpers.CreateHttpTask($"https://web.test:{server.Port}/");
        Assert.Equal(CheckOutcome.Failed, (await ProbeHelpers.ProbeAsync(httpTask)).Outcome);
        Assert.Equal(0, requestCount);
        var result = await ProbeHelpers.ProbeAsync(httpTask, caFiles: TrustedCaPath).AssertPassedAsync();
        Assert.InRange(result.Phases.TlsUs, 1, result.Phases.TotalUs);
        Assert.Equal(1, requestCount);
    }

    [Fact]
    public async Task Reports_a_handshake_failure_when_the_server_does_not_use_TLS()
    {
        await using var server = new LoopbackServer(
            async (stream, cancellationToken) => await stream.WriteAsync("220 mail.test ESMTP\r\n"u8.ToArray(), cancellationToken));
        var result = await ProbeAsync(server);
        Assert.Equal(CheckOutcome.Failed, result.Outcome);
        Assert.StartsWith("TLS handshake failed: ", result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA)]
    [InlineData(TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256)]
    [InlineData(TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA)]
    public async Task Accepts_legacy_cipher_suites_that_browsers_support(TlsCipherSuite cipherSuite)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=web.test", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        await using var server = new LoopbackServer(
            (stream, cancellationToken) => AcceptTls12Async(stream, certificate, cipherSuite, cancellationToken));
        await ProbeAsync(server, t => t.SkipChainValidation = true).AssertPassedAsync();
    }

    [Fact]
    public async Task Sends_close_notify_before_closing_the_connection()
    {
        using var certificate = CreateCertificate(30);
        var recordType = new TaskCompletionSource<int>();
        await using var server = new LoopbackServer(async (stream, cancellationToken) =>
        {
            await AcceptTls12Async(stream, certificate, TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, cancellationToken);
            recordType.SetResult(stream.ReadByte());
        });
        await ProbeAsync(server).AssertPassedAsync();

        // The first byte of a record is its content type, and 21 is an alert (RFC 5246, section 6.2.1). The only alert possible at this
        // point is close_notify.
        Assert.Equal(21, await recordType.Task.WaitAsync(TimeSpan.FromSeconds(30)));
    }

    /// <summary>Completes a TLS 1.2 handshake and leaves the underlying connection open.</summary>
    private static async Task AcceptTls12Async(
        Stream stream, X509Certificate2 certificate, TlsCipherSuite cipherSuite, CancellationToken cancellationToken)
    {
        await using var tls = new SslStream(stream, leaveInnerStreamOpen: true);
        await tls.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificate = certificate,
                EnabledSslProtocols = SslProtocols.Tls12,
                CipherSuitesPolicy = OperatingSystem.IsWindows() ? null : new CipherSuitesPolicy([cipherSuite]),
            },
            cancellationToken);
    }

    private static CheckTask CreateTask(
        LoopbackServer server, Action<TlsOptions>? configure = null) =>
            ProbeHelpers.CreateTask(CheckKind.Tls, $"web.test:{server.Port}", t =>
        {
            t.Tls = new TlsOptions();
            configure?.Invoke(t.Tls);
        });

    private static LoopbackServer CreateServer(
        X509Certificate2 certificate, Func<Stream, CancellationToken, Task>? handler = null) => new(async (stream, cancellationToken) =>
    {
        await using var tls = new SslStream(stream);
        try
        {
            await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = certificate }, cancellationToken);
            await (handler?.Invoke(tls, cancellationToken) ?? System.Threading.Tasks.Task.CompletedTask);
        }
        catch (AuthenticationException)
        {
            // The client rejected the certificate.
        }
    });

    private Task<CheckResult> ProbeAsync(LoopbackServer server, Action<TlsOptions>? configure = null) =>
        ProbeHelpers.ProbeAsync(CreateTask(server, configure), caFiles: TrustedCaPath);

    private X509Certificate2 CreateCertificate(
        double daysUntilExpiry,
        string name = "web.test",
        bool includeSan = true,
        (X500DistinguishedName Name, ECDsa Key)? issuer = null,
        double? lifetimeDays = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        if (includeSan)
        {
            var names = new SubjectAlternativeNameBuilder();
            names.AddDnsName(name);
            request.CertificateExtensions.Add(names.Build());
        }

        using var signed = request.Create(
            issuer?.Name ?? _ca.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuer?.Key ?? _caKey),
            DateTimeOffset.UtcNow.AddDays((daysUntilExpiry - lifetimeDays) ?? (Math.Min(daysUntilExpiry, 0) - 1)),
            DateTimeOffset.UtcNow.AddDays(daysUntilExpiry),
            [1, 2, 3]);
        return signed.CopyWithPrivateKey(key);
    }
}
