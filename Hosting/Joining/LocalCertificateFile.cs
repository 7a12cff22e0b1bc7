using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Hosting;

/// <summary>
/// A certificate with its key in a program's own folder: written after joining, read to check whether to renew it.
/// </summary>
public static class LocalCertificateFile
{
    /// <summary>Writes both files, the certificate last: once it is there, the program has joined.</summary>
    public static void Write(
        CertificateFiles files, X509Certificate2 certificate, LocalPrivateKey key, X509Certificate2 authority, UnixFileMode mode)
    {
        try
        {
            var trusted = Encoding.ASCII.GetBytes(authority.ExportCertificatePem() + "\n");
            FileModes.WriteAtomically(files.Authority, trusted, FileModes.GroupFile);
            FileModes.WriteAtomically(files.Certificate, key.Store(certificate), mode);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.Unusable(Path.GetDirectoryName(files.Certificate)!, "write to", e);
        }
    }

    /// <summary>Reads it; null when there is none or it is damaged.</summary>
    public static X509Certificate2? TryRead(CertificateFiles files)
    {
        try
        {
            return LinkSecurity.OfThisSystem.CertificateIn(File.ReadAllBytes(files.Certificate));
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Whether there is one that is valid now and of the cluster whose authority has this fingerprint.</summary>
    public static bool IsOf(CertificateFiles files, ReadOnlySpan<byte> fingerprint, DateTimeOffset now)
    {
        using var held = TryRead(files);
        if (held is null || now < held.NotBefore || now > held.NotAfter)
        {
            return false;
        }

        try
        {
            using var authority = X509CertificateLoader.LoadCertificateFromFile(files.Authority);
            return fingerprint.SequenceEqual(authority.GetCertHash(HashAlgorithmName.SHA256))
                && CertificateNames.IsIssuedBy(held, authority);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Whether less than a third of its life is left.</summary>
    public static bool IsDue(X509Certificate2 certificate, DateTimeOffset now)
    {
        var from = certificate.NotBefore.ToUniversalTime();
        var to = certificate.NotAfter.ToUniversalTime();
        return now.UtcDateTime > to - ((to - from) / 3);
    }
}
