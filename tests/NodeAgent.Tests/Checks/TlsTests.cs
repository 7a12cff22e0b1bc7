using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class TlsTests : IDisposable
{
    private const string Unknown =
        "the certificate is not trusted here: its authority \"test CA\" is unknown, or the server leaves out a part of the chain";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _authority;

    public TlsTests()
    {
        var request = new CertificateRequest("CN=test CA", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-100), DateTimeOffset.UtcNow.AddDays(100));
        File.WriteAllText(Trusted, _authority.ExportCertificatePem());
    }

    private string Trusted => Path.Combine(_folder.FullName, "ca.crt");

    public void Dispose()
    {
        _authority.Dispose();
        _key.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_certificate_that_is_trusted_and_lasts_is_good()
    {
        await using var server = Serve(Certificate(30.5));
        var result = await Look(server, t => t.Days = 30).IsGoodAsync();
        Assert.InRange(result.Phases.TlsUs, 1, result.Phases.AllUs);
        Assert.Equal(
            DateTimeOffset.UtcNow.AddDays(30.5),
            DateTimeOffset.FromUnixTimeMilliseconds(result.CertificateUntilMs),
            TimeSpan.FromMinutes(5));
        await Look(server, t => t.Days = 31)
            .IsBadAsync($"the certificate ends in 30 days, on {DateTime.UtcNow.AddDays(30.5):yyyy-MM-dd}; expected at least 31");
    }

    [Theory]
    [InlineData("200 OK", CheckOutcome.Good)]
    [InlineData("500 Broken", CheckOutcome.Bad)]
    public async Task A_certificate_that_expires_soon_is_a_warning_and_the_page_is_still_checked(string status, CheckOutcome outcome)
    {
        await using var server = Serve(Certificate(10.5), async (stream, stop) =>
        {
            await LoopbackServer.ReadRequestAsync(stream, stop);
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n"), stop);
        });
        var page = Looks.Http($"https://web.test:{server.Port}/");
        (page.Tls, page.AllowWarnings) = (new TlsExpected { Days = 14 }, true);

        var result = await Looks.LookAsync(page, authorities: Trusted);

        Assert.Equal((outcome, CheckWarningKind.Certificate), (result.Outcome, result.Warning.Kind));
        Assert.StartsWith("the certificate ends in 10 days", result.Warning.Text, StringComparison.Ordinal);
        Assert.Equal(outcome == CheckOutcome.Good ? result.Warning.Text : "status 500 Broken", result.Reason);
    }

    [Theory]
    [InlineData(90, 15, false)]
    [InlineData(90, 13, true)]
    [InlineData(6, 2, false)]
    [InlineData(6, 0.9, true)]
    [InlineData(0.5, 0.15, false)]
    [InlineData(0.5, 0.05, true)]
    public async Task The_default_expiry_warning_scales_with_the_certificate_lifetime(double lifetimeDays, double daysLeft, bool warns)
    {
        await using var server = Serve(Certificate(daysLeft, lifetimeDays: lifetimeDays));
        var task = Task(server);
        (task.DefaultExpiryDays, task.AllowWarnings) = (14, true);

        var result = await Looks.LookAsync(task, authorities: Trusted);

        Assert.Equal((CheckOutcome.Good, warns), (result.Outcome, result.Warning is { Kind: CheckWarningKind.Certificate }));
    }

    [Theory]
    [InlineData(5, 100)]
    [InlineData(100, 5)]
    public async Task The_longest_lasting_path_of_a_cross_signed_chain_counts_whichever_root_was_seen_before(int crossDays, int rootDays)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=new CA", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var now = DateTimeOffset.UtcNow;
        using var root = request.CreateSelfSigned(now.AddDays(-9), now.AddDays(rootDays));
        using var cross = request.Create(
            _authority.SubjectName, X509SignatureGenerator.CreateForECDsa(_key), now.AddDays(-9), now.AddDays(crossDays), [4]);
        await File.AppendAllTextAsync(Trusted, "\n" + root.ExportCertificatePem());
        using var leaf = Certificate(30, issuer: (root.SubjectName, key));
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(leaf, [cross], offline: true),
        };
        await using var crossSigned = new LoopbackServer(async (stream, stop) =>
        {
            await using var tls = new SslStream(stream);
            await tls.AuthenticateAsServerAsync(options, stop);
        });
        await using var other = Serve(Certificate(30));

        await Look(crossSigned, t => t.Days = 14).IsGoodAsync();
        var prober = Looks.Prober(authorities: Trusted);
        await prober.LookAsync(Task(other)).IsGoodAsync();
        await prober.LookAsync(Task(crossSigned, t => t.Days = 14)).IsGoodAsync();
    }

    [Fact]
    public async Task Each_flaw_of_a_certificate_has_a_reason()
    {
        await using (var server = Serve(Certificate(-2.5)))
        {
            await Look(server).IsBadAsync($"the certificate ended 2 days ago, on {DateTime.UtcNow.AddDays(-2.5):yyyy-MM-dd}");
        }

        await using (var server = Serve(Certificate(30, "other.test")))
        {
            await Look(server).IsBadAsync("the certificate is for \"other.test\", not for web.test");
            await Look(server, t => t.Name = "other.test").IsGoodAsync();
        }

        await using (var server = Serve(Certificate(30, "web.test")))
        {
            await Looks.LookAsync(Task(server))
                .IsBadAsync(Unknown);
            await Looks.LookAsync(Task(server, t => t.AnyChain = true)).IsGoodAsync();
        }
    }

    [Fact]
    public async Task A_certificate_whose_name_is_not_where_browsers_look_is_bad()
    {
        await using var server = Serve(Certificate(30, isWritten: false));
        await Look(server)
            .IsBadAsync("the certificate has no subjectAltName, so browsers refuse it: have one made that has web.test there");

        // Own devices may have older ones.
        await Look(server, t => t.AnyChain = true).IsGoodAsync();
    }

    [Fact]
    public async Task The_days_of_the_authority_count_too()
    {
        await using var server = Serve(Certificate(150));
        await Look(server, t => t.Days = 99).IsGoodAsync();
        await Look(server, t => t.Days = 120)
            .IsBadAsync(
                $"the certificate of its authority \"test CA\" ends in 99 days, on {_authority.NotAfter.ToUniversalTime():yyyy-MM-dd}; "
                    + "expected at least 120");
    }

    [Fact]
    public async Task The_name_in_the_header_Host_is_the_one_that_the_certificate_must_have()
    {
        var (heard, asked) = ("", "");
        await using var server = Serve(Certificate(30), async (stream, stop) =>
        {
            heard = ((SslStream)stream).TargetHostName;
            asked = await LoopbackServer.ReadRequestAsync(stream, stop);
            await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), stop);
        });
        var page = Looks.Http($"https://127.0.0.1:{server.Port}/", e => e.Headers["host"] = "web.test");
        await Looks.LookAsync(page, authorities: Trusted).IsGoodAsync();
        Assert.Equal("web.test", heard);
        Assert.Contains("\r\nHost: web.test\r\n", asked, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Http_and_https_at_the_wrong_port_say_so()
    {
        await using var plain = new LoopbackServer(async (stream, stop) =>
        {
            await stream.ReadExactlyAsync(new byte[20], stop);
            await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), stop);
        });
        var result = await Looks.PageAsync($"https://web.test:{plain.Port}/");
        Assert.Equal(CheckOutcome.Bad, result.Outcome);
        Assert.Contains("speaks without TLS", result.Reason, StringComparison.Ordinal);
        await Looks.PageAsync(plain.Url).IsBadAsync("status 400 Bad Request");

        await using var server = Serve(Certificate(30));
        await Looks.PageAsync($"http://web.test:{server.Port}/")
            .IsBadAsync($"port {server.Port} wants TLS: start the address with https://");
    }

    [Fact]
    public async Task An_authority_counts_for_as_long_as_the_machine_trusts_it()
    {
        await using var server = Serve(Certificate(30));

        // Fedora, RHEL and openSUSE have a link there.
        var (bundle, written) = (Path.Combine(_folder.FullName, "bundle.pem"), DateTime.UtcNow);
        File.Delete(Trusted);
        File.CreateSymbolicLink(Trusted, bundle);
        var prober = Looks.Prober(authorities: Trusted);
        foreach (var (file, reason) in new[] { ("", Unknown), (_authority.ExportCertificatePem(), ""), (null, ""), ("", Unknown) })
        {
            if (file is not null)
            {
                await File.WriteAllTextAsync(bundle, file);
                File.SetLastWriteTimeUtc(bundle, written = written.AddSeconds(1));
            }

            Assert.Equal(reason, (await prober.LookAsync(Task(server))).Reason);
        }
    }

    [Fact]
    public async Task Strange_names_in_a_certificate_do_no_harm()
    {
        await using var server = Serve(Certificate(30, $"\u001b[31m{new string('x', 5000)}", isWritten: false));
        var result = await Look(server);
        Assert.StartsWith("the certificate is for \"\\u001b[31mxxx", result.Reason, StringComparison.Ordinal);
        Assert.InRange(result.Reason.Length, 50, 300);
    }

    [Fact]
    public async Task A_page_over_tls_is_asked_for_only_when_the_certificate_is_good()
    {
        var asked = 0;
        await using var server = Serve(Certificate(30), async (stream, stop) =>
        {
            if ((await LoopbackServer.ReadRequestAsync(stream, stop)).Length > 0)
            {
                Interlocked.Increment(ref asked);
                await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), stop);
            }
        });
        var page = Looks.Http($"https://web.test:{server.Port}/");
        Assert.Equal(CheckOutcome.Bad, (await Looks.LookAsync(page)).Outcome);
        Assert.Equal(0, asked);
        var result = await Looks.LookAsync(page, authorities: Trusted).IsGoodAsync();
        Assert.InRange(result.Phases.TlsUs, 1, result.Phases.AllUs);
        Assert.Equal(1, asked);
    }

    [Fact]
    public async Task A_port_that_does_not_speak_tls_says_so()
    {
        await using var server = new LoopbackServer(
            async (stream, stop) => await stream.WriteAsync("220 mail.test ESMTP\r\n"u8.ToArray(), stop));
        var result = await Look(server);
        Assert.Equal(CheckOutcome.Bad, result.Outcome);
        Assert.StartsWith("TLS handshake failed: ", result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA)]
    [InlineData(TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256)]
    [InlineData(TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA)]
    public async Task Old_devices_that_browsers_open_are_good(TlsCipherSuite only)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=web.test", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        await using var server = new LoopbackServer((stream, stop) => Old(stream, certificate, only, stop));
        await Look(server, t => t.AnyChain = true).IsGoodAsync();
    }

    [Fact]
    public async Task The_service_is_told_that_the_connection_ends()
    {
        using var certificate = Certificate(30);
        var record = new TaskCompletionSource<int>();
        await using var server = new LoopbackServer(async (stream, stop) =>
        {
            await Old(stream, certificate, TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, stop);
            record.SetResult(stream.ReadByte());
        });
        await Look(server).IsGoodAsync();

        // RFC 5246, 6.2.1: the type of a record is its first byte, 21 for an alert. The only one left is close_notify.
        Assert.Equal(21, await record.Task.WaitAsync(TimeSpan.FromSeconds(30)));
    }

    /// <summary>Begins TLS 1.2, and leaves the connection open.</summary>
    private static async Task Old(Stream stream, X509Certificate2 certificate, TlsCipherSuite only, CancellationToken stop)
    {
        await using var tls = new SslStream(stream, leaveInnerStreamOpen: true);
        await tls.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificate = certificate,
                EnabledSslProtocols = SslProtocols.Tls12,
                CipherSuitesPolicy = OperatingSystem.IsWindows() ? null : new CipherSuitesPolicy([only]),
            },
            stop);
    }

    private static CheckTask Task(
        LoopbackServer server, Action<TlsExpected>? expected = null) => Looks.Task(CheckKind.Tls, $"web.test:{server.Port}", t =>
    {
        t.Tls = new TlsExpected();
        expected?.Invoke(t.Tls);
    });

    private static LoopbackServer Serve(
        X509Certificate2 certificate, Func<Stream, CancellationToken, Task>? talk = null) => new(async (stream, stop) =>
    {
        await using var tls = new SslStream(stream);
        try
        {
            await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = certificate }, stop);
            await (talk?.Invoke(tls, stop) ?? System.Threading.Tasks.Task.CompletedTask);
        }
        catch (AuthenticationException)
        {
            // The visitor did not like it.
        }
    });

    private Task<CheckResult> Look(LoopbackServer server, Action<TlsExpected>? expected = null) =>
        Looks.LookAsync(Task(server, expected), authorities: Trusted);

    private X509Certificate2 Certificate(
        double days,
        string name = "web.test",
        bool isWritten = true,
        (X500DistinguishedName Name, ECDsa Key)? issuer = null,
        double? lifetimeDays = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        if (isWritten)
        {
            var names = new SubjectAlternativeNameBuilder();
            names.AddDnsName(name);
            request.CertificateExtensions.Add(names.Build());
        }

        using var signed = request.Create(
            issuer?.Name ?? _authority.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuer?.Key ?? _key),
            DateTimeOffset.UtcNow.AddDays((days - lifetimeDays) ?? (Math.Min(days, 0) - 1)),
            DateTimeOffset.UtcNow.AddDays(days),
            [1, 2, 3]);
        return signed.CopyWithPrivateKey(key);
    }
}
