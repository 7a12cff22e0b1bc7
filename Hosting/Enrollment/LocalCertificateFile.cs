using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Hosting.Enrollment;

/// <summary>Reads and writes a program's own certificate and private key.</summary>
public static class LocalCertificateFile
{
    /// <summary>
    /// Writes the CA certificate and the program's certificate. The program's certificate is written last because its presence indicates
    /// that the join is complete.
    /// </summary>
    public static void Write(
        CertificateFiles files, X509Certificate2 certificate, LocalPrivateKey key, X509Certificate2 caCertificate, UnixFileMode mode)
    {
        try
        {
            WriteCaCertificate(files.CaCertificate, caCertificate);
            FileModes.WriteAtomically(files.Certificate, key.ExportPkcs12(certificate), mode);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(Path.GetDirectoryName(files.Certificate)!, "write to", e);
        }
    }

    /// <summary>Writes a CA certificate in PEM format, unless the file already contains it.</summary>
    public static void WriteCaCertificate(string path, X509Certificate2 caCertificate)
    {
        var pem = Encoding.ASCII.GetBytes(caCertificate.ExportCertificatePem() + "\n");
        if (!File.Exists(path) || !File.ReadAllBytes(path).AsSpan().SequenceEqual(pem))
        {
            FileModes.WriteAtomically(path, pem, FileModes.GroupFile);
        }
    }

    /// <summary>Reads the certificate. Returns null if the file is missing or corrupt.</summary>
    public static X509Certificate2? TryRead(CertificateFiles files)
    {
        try
        {
            return LinkCryptoProvider.Default.LoadCertificate(File.ReadAllBytes(files.Certificate));
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>
    /// Determines whether the certificate exists, is currently valid, and was issued by the CA with the given fingerprint.
    /// </summary>
    public static bool IsValidForCluster(CertificateFiles files, ReadOnlySpan<byte> fingerprint, DateTimeOffset now)
    {
        using var certificate = TryRead(files);
        if (certificate is null || now < certificate.NotBefore || now > certificate.NotAfter)
        {
            return false;
        }

        try
        {
            using var caCertificate = X509CertificateLoader.LoadCertificateFromFile(files.CaCertificate);
            return fingerprint.SequenceEqual(CaIdentity.GetFingerprint(caCertificate))
                && CertificateNames.IsIssuedBy(certificate, caCertificate);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Determines whether less than a third of the certificate's lifetime remains.</summary>
    public static bool IsRenewalDue(X509Certificate2 certificate, DateTimeOffset now)
    {
        var notBefore = certificate.NotBefore.ToUniversalTime();
        var notAfter = certificate.NotAfter.ToUniversalTime();

        // Cap the lifetime, because a seed backdates certificates by its downtime, which can be years.
        var lifetimeDays = Math.Min((notAfter - notBefore).TotalDays, 366);
        return now.UtcDateTime > notAfter.AddDays(-lifetimeDays / 3);
    }
}
