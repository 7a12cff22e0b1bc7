using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// Stores the CA in <c>DATA/ca</c> as <c>ca.key</c> (PKCS #8 PEM, mode 0600) and <c>ca.crt</c> (PEM). The key is written first. If the
/// process crashes between the two writes, the missing certificate is created on the next start.
/// </summary>
internal static class CertificateAuthorityStore
{
    /// <exception cref="UserError">The files are corrupt or incomplete, or the certificate is not yet valid.</exception>
    public static CertificateAuthority LoadOrCreate(DataFolder folder, ClockMonitor time, Action<string> log)
    {
        folder.CreateSubdirectory(folder.CaDirectory);
        var keyFile = Path.Combine(folder.CaDirectory, "ca.key");
        var certificateFile = Path.Combine(folder.CaDirectory, "ca.crt");
        if (!PathProbe.FileExists(keyFile) && PathProbe.FileExists(certificateFile))
        {
            throw new UserError(
                $"{keyFile} is missing; restore it from a backup, or remove {folder.CaDirectory} to create a new cluster "
                    + "(all nodes must then rejoin)");
        }

        if (!PathProbe.FileExists(keyFile))
        {
            using var newKey = LinkCryptoProvider.Default.CreateKey();
            FileModes.WriteAtomically(keyFile, Encoding.ASCII.GetBytes(newKey.ExportPem() + "\n"), FileModes.OwnerFile);
        }

        KeyFileHelper.RestrictPermissions(keyFile, FileModes.OwnerFile, log);
        if (!PathProbe.FileExists(certificateFile))
        {
            using var newAuthority = CertificateAuthority.Create(ReadKey(keyFile), time);
            LocalCertificateFile.WriteCaCertificate(certificateFile, newAuthority.Certificate);
            log($"Created the cluster CA with fingerprint {Convert.ToHexStringLower(newAuthority.Fingerprint)}");
        }

        using var stored = KeyFileHelper.Read(
            certificateFile, "restore it from a backup", path => X509Certificate2.CreateFromPem(File.ReadAllText(path)));
        var authority = KeyFileHelper.Read(
            certificateFile, "restore it from a backup", _ => CertificateAuthority.FromCertificate(stored, ReadKey(keyFile), time));
        if (authority.Certificate.NotAfter > stored.NotAfter)
        {
            LocalCertificateFile.WriteCaCertificate(certificateFile, authority.Certificate);
            log($"Renewed the CA certificate; valid until {authority.Certificate.NotAfter.ToUniversalTime():u}");
        }

        EnsureValidAt(authority, certificateFile, time.GetUtcNow());
        return authority;
    }

    private static LocalPrivateKey ReadKey(string file) =>
        KeyFileHelper.Read(file, "restore it from a backup", path => LinkCryptoProvider.Default.ImportKey(File.ReadAllText(path)));

    private static void EnsureValidAt(CertificateAuthority authority, string file, DateTimeOffset now)
    {
        if (now < authority.Certificate.NotBefore)
        {
            throw new UserError(
                $"{file} is not valid before {authority.Certificate.NotBefore.ToUniversalTime():u}, but the current time is {now:u}; "
                    + "check the system clock");
        }
    }
}
