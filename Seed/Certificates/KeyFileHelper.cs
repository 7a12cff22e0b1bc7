using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>Reads and writes key and certificate files, and converts failures to actionable error messages.</summary>
internal static class KeyFileHelper
{
    // Uses a single key derivation iteration to keep startup fast. The password is empty, and the key is protected by file permissions
    // instead.
    private static readonly PbeParameters EmptyPasswordParameters = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);

    public static T Read<T>(string path, string recoveryHint, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or FormatException)
        {
            throw new UserError($"{path} is corrupt ({e.Message.TrimEnd('.')}); {recoveryHint}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "read", e);
        }
    }

    public static X509Certificate2 ReadPfx(string path, string recoveryHint) => Read(path, recoveryHint, p =>
    {
        var certificate = X509CertificateLoader.LoadPkcs12FromFile(p, "", X509KeyStorageFlags.EphemeralKeySet);
        if (certificate.HasPrivateKey)
        {
            return certificate;
        }

        certificate.Dispose();
        throw new CryptographicException("no private key found");
    });

    /// <summary>Atomically writes a certificate and its private key.</summary>
    public static void WritePfx(string path, X509Certificate2 certificate, ECDsa key, UnixFileMode mode)
    {
        using var certificateWithKey = certificate.CopyWithPrivateKey(key);
        FileModes.WriteAtomically(path, certificateWithKey.ExportPkcs12(EmptyPasswordParameters, ""), mode);
    }

    /// <summary>Resets the permissions of a key file if they are broader than <paramref name="mode"/>.</summary>
    public static void RestrictPermissions(string path, UnixFileMode mode, Action<string> log)
    {
        if (!OperatingSystem.IsWindows() && FileModes.IsMorePermissiveThan(path, mode))
        {
            try
            {
                File.SetUnixFileMode(path, mode);
                log($"Restricted the permissions of {path}, which was readable by other users; on a shared host, "
                    + $"treat the key as compromised");
            }
            catch (UnauthorizedAccessException e)
            {
                throw new UserError(
                    $"{path} is readable by other users and is not owned by the current user; run as the file owner, "
                        + $"or run `chmod {Convert.ToString((int)mode, 8)}` on the file",
                    e);
            }
        }
    }
}
