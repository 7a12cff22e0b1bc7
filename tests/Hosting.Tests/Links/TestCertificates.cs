using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>A temporary cluster CA that issues certificates for a single test.</summary>
internal sealed class TestCertificates : IDisposable
{
    private readonly X509Certificate2 _ca = CreateCertificate(
        "CN=test CA", null, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    private readonly string _directory = Directory.CreateTempSubdirectory("certificates-").FullName;

    public void Dispose()
    {
        _ca.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>Issues a certificate with a private key, in the same format as the seed.</summary>
    public X509Certificate2 Issue(string name, string role, int fromDays = -1, int toDays = 1) =>
        CreateCertificate(
            $"CN={name}, OU={role}, O=ClusterMonitor",
            _ca,
            DateTimeOffset.UtcNow.AddDays(fromDays),
            DateTimeOffset.UtcNow.AddDays(toDays));

    /// <summary>Issues a certificate for an existing public key.</summary>
    public X509Certificate2 Sign(PublicKey key) =>
        new CertificateRequest(new X500DistinguishedName("CN=signed"), key, HashAlgorithmName.SHA256)
            .Create(_ca, _ca.NotBefore, _ca.NotAfter, [1]);

    /// <summary>Writes a new certificate and a trusted CA certificate to disk. The trusted CA defaults to this instance.</summary>
    public CertificateFiles CreateFiles(string name, string role, int fromDays = -1, int toDays = 1, TestCertificates? trustedCa = null)
    {
        var files = new CertificateFiles(Path.Combine(_directory, name + ".pfx"), Path.Combine(_directory, name + ".crt"));
        using var issued = Issue(name, role, fromDays, toDays);
        File.WriteAllBytes(files.Certificate, issued.Export(X509ContentType.Pfx));
        File.WriteAllText(files.CaCertificate, (trustedCa ?? this)._ca.ExportCertificatePem());
        return files;
    }

    /// <summary>Issues a certificate and copies it, along with the CA certificate, to the specified paths.</summary>
    public void Install(CertificateFiles destination, string name, string role)
    {
        var files = CreateFiles(name, role);
        Directory.CreateDirectory(Path.GetDirectoryName(destination.Certificate)!);
        File.Copy(files.Certificate, destination.Certificate);
        File.Copy(files.CaCertificate, destination.CaCertificate, overwrite: true);
    }

    private static X509Certificate2 CreateCertificate(
        string subject, X509Certificate2? issuer, DateTimeOffset notBefore, DateTimeOffset notAfter)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(issuer is null, false, 0, true));
        if (issuer is null)
        {
            return request.CreateSelfSigned(notBefore.AddDays(-400), notAfter.AddDays(400));
        }

        using var signed = request.Create(issuer, notBefore, notAfter, RandomNumberGenerator.GetBytes(8));
        using var withKey = signed.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(withKey.Export(X509ContentType.Pfx), null);
    }
}
