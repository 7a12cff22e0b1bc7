using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>Reads key and certificate files, and converts failures to actionable error messages.</summary>
internal static class KeyFileHelper
{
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

    public static X509Certificate2 ReadPfx(string path, string recoveryHint) =>
        Read(path, recoveryHint, file => LinkCryptoProvider.Default.LoadCertificate(File.ReadAllBytes(file)));

    /// <summary>Resets the permissions of a key file if they are broader than <paramref name="mode"/>.</summary>
    public static void RestrictPermissions(string path, UnixFileMode mode, Action<string> log)
    {
        if (OperatingSystem.IsWindows())
        {
            // The database and the other files in the directory inherit its permissions.
            if (Path.GetDirectoryName(path) is { } directory && WindowsPermissions.RestrictFolder(directory))
            {
                log($"Restricted the permissions of {directory}, which was accessible to other users; on a shared host, "
                    + "treat its keys as compromised");
            }
        }
        else if (FileModes.IsMorePermissiveThan(path, mode))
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
