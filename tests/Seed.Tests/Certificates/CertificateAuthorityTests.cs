using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links.Managed;
using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class SystemCertificateAuthorityTests() : CertificateAuthorityTests(new SystemCryptoProvider());

public sealed class ManagedCertificateAuthorityTests() : CertificateAuthorityTests(new ManagedCryptoProvider());

[LinuxOnly]
public abstract class CertificateAuthorityTests(LinkCryptoProvider crypto) : IDisposable
{
    private static readonly ManualTimeProvider Clock = new(DateTimeOffset.Parse("2026-11-21T20:00:00Z"));

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly CertificateAuthority _authority = CertificateAuthority.Create(crypto.CreateKey(), new ClockMonitor(Clock));

    public void Dispose()
    {
        _authority.Dispose();
        _key.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Issue_uses_the_given_name_and_role_and_ignores_those_in_the_request()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=king, OU=seed, O=ClusterMonitor", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var issued = _authority.Issue(request.CreateSigningRequest(), "web-1", PeerRoles.Agent, TimeSpan.FromDays(7));
        Assert.Equal("CN=web-1, OU=agent, O=ClusterMonitor", issued.Subject);
        Assert.False(issued.Extensions.OfType<X509BasicConstraintsExtension>().Single().CertificateAuthority);
        Assert.Equal(Clock.GetUtcNow().AddDays(7).UtcDateTime, issued.NotAfter.ToUniversalTime());
        Assert.True(_authority.IsIssuerOf(issued));
        Assert.False(issued.HasPrivateKey);
    }

    [Fact]
    public void Issue_rejects_a_request_with_an_invalid_signature_or_unsupported_key()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var forged = new CertificateRequest("CN=x", key, HashAlgorithmName.SHA256).CreateSigningRequest();
        forged[^5] ^= 1;
        using var rsa = RSA.Create(2048);
        var rsaRequest = new CertificateRequest("CN=x", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1).CreateSigningRequest();
        using var p384 = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        var p384Request = new CertificateRequest("CN=x", p384, HashAlgorithmName.SHA256).CreateSigningRequest();
        foreach (var request in new byte[][] { forged, [1, 2, 3], rsaRequest, p384Request })
        {
            Assert.Throws<CryptographicException>(() => crypto.ReadSigningRequest(request));
        }
    }

    [Fact]
    public void Keys_requests_and_certificates_are_accepted_by_both_providers()
    {
        using var caKey = crypto.CreateKey();
        using var original = CertificateAuthority.Create(crypto.ImportKey(caKey.ExportPem()), new ClockMonitor(Clock));
        foreach (var other in new LinkCryptoProvider[] { new SystemCryptoProvider(), new ManagedCryptoProvider() })
        {
            using var restored = CertificateAuthority.FromCertificate(
                original.Certificate, other.ImportKey(caKey.ExportPem()), new ClockMonitor(Clock));
            using var key = crypto.CreateKey();
            var publicKey = other.ReadSigningRequest(key.CreateSigningRequest("a"));
            using var issued = restored.Issue(publicKey, "a", PeerRoles.Agent, TimeSpan.FromDays(1));
            Assert.True(crypto.IsIssuedBy(issued, original.Certificate));
            using var loaded = other.LoadKey(key.ExportPkcs12(issued));
            Assert.Equal(issued.PublicKey.ExportSubjectPublicKeyInfo(), loaded.PublicKey.ExportSubjectPublicKeyInfo());
        }
    }

    [Fact]
    public void ImportKey_accepts_both_formats_of_a_private_key_and_nothing_else()
    {
        foreach (var pem in new[] { _key.ExportPkcs8PrivateKeyPem(), _key.ExportECPrivateKeyPem().ReplaceLineEndings("\r\n") })
        {
            using var key = crypto.ImportKey(pem);
            Assert.Equal(_key.ExportSubjectPublicKeyInfo(), key.PublicKey.ExportSubjectPublicKeyInfo());
        }

        using var rsa = RSA.Create(2048);
        var truncated = _key.ExportPkcs8PrivateKeyPem()[..90];
        string[] invalid = ["", truncated, _key.ExportSubjectPublicKeyInfoPem(), rsa.ExportPkcs8PrivateKeyPem()];
        Assert.All(invalid, pem => Assert.Throws<CryptographicException>(() => crypto.ImportKey(pem)));
    }

    [Theory]
    [InlineData("", "agent")]
    [InlineData("a,OU=seed", "agent")]
    [InlineData("a\u0000b", "agent")]
    [InlineData("a", "king")]
    [InlineData("a", "")]
    public void Issue_rejects_an_invalid_name_or_role(string name, string role) =>
        Assert.Throws<UserError>(() => _authority.Issue(new PublicKey(_key), name, role, TimeSpan.FromDays(1)));

    [Theory]
    [InlineData("a..b")]
    [InlineData("web-")]
    [InlineData("10.1")]
    public void Issue_accepts_node_names_that_are_not_valid_host_names(string name)
    {
        using var issued = _authority.Issue(new PublicKey(_key), name, PeerRoles.Seed, TimeSpan.FromDays(1));
        Assert.Equal($"CN={name}, OU=seed, O=ClusterMonitor", issued.Subject);
    }

    [Fact]
    public void Issued_certificates_expire_no_later_than_the_CA()
    {
        using var issued = _authority.Issue(new PublicKey(_key), "x", PeerRoles.Agent, TimeSpan.FromDays(100_000));
        Assert.Equal(_authority.Certificate.NotAfter, issued.NotAfter);
    }

    [Fact]
    public void Does_not_recognize_a_certificate_from_another_CA_with_the_same_name()
    {
        using var other = CertificateAuthority.Create(crypto.CreateKey(), new ClockMonitor(Clock));
        using var issued = other.Issue(new PublicKey(_key), "x", PeerRoles.Agent, TimeSpan.FromDays(1));
        Assert.False(_authority.IsIssuerOf(issued));
        Assert.False(_authority.IsIssuerOf(_authority.Certificate));
    }

    [Fact]
    public void Serial_numbers_are_16_bytes_unique_and_positive()
    {
        var serials = Enumerable.Range(0, 20).Select(_ =>
        {
            using var issued = _authority.Issue(new PublicKey(_key), "x", PeerRoles.Agent, TimeSpan.FromDays(1));
            return issued.SerialNumberBytes.ToArray();
        }).ToList();
        Assert.All(serials, s => Assert.True(s.Length == 16 && s[0] is >= 0x40 and < 0x80));
        Assert.Equal(20, serials.Select(Convert.ToHexString).Distinct().Count());
    }
}
