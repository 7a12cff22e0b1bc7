using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>Reads and writes key and certificate files, and converts failures to actionable error messages.</summary>
internal static class KeyFiles
{
    // The password is empty and file permissions protect the key, so a single iteration is used to keep startup fast.
    private static readonly PbeParameters EmptyPasswordParameters = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);

    public static T Read<T>(string path, string recoveryHint, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or FormatException)
        {
            throw new UserError($"{path} is damaged ({e.Message.TrimEnd('.')}); {recoveryHint}", e);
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
        throw new CryptographicException("it holds no private key");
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
                log($"{path} could be read by others; took that right back. If others use this machine, treat the key as known to them");
            }
            catch (UnauthorizedAccessException e)
            {
                throw new UserError(
                    $"{path} can be read by others and is not this user's; run as its owner, or chmod {Convert.ToString((int)mode, 8)} it",
                    e);
            }
        }
    }
}
