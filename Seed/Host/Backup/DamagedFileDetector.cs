using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>Detects seed files that can no longer be loaded.</summary>
internal static class DamagedFileDetector
{
    public static bool IsDamaged(string path)
    {
        // A power failure typically leaves a file empty or filled with zeros.
        var content = BackupFileSet.ReadBytes(path);
        if (!content.AsSpan().ContainsAnyExcept((byte)0))
        {
            return true;
        }

        try
        {
            return !IsValid(Path.GetFileName(path), content);
        }
        catch (Exception e) when (e is JsonException or CryptographicException or UserError)
        {
            return true;
        }
    }

    private static bool IsValid(string name, byte[] content)
    {
        switch (name, Path.GetExtension(name))
        {
            case (EnrollmentStore.FileName, _):
                return JsonSerializer.Deserialize(content, EnrollmentJsonContext.Default.EnrollmentDocument)?.Registry is not null;
            case ("node-id", _):
                return Guid.TryParseExact(Encoding.ASCII.GetString(content).TrimEnd('\n'), "N", out _);
            case (_, ".json"):
                JsonDocument.Parse(content).Dispose();
                return true;
            case (_, ".crt"):
                X509CertificateLoader.LoadCertificate(content).Dispose();
                return true;
            case (_, ".pfx"):
                LinkCryptoProvider.Default.LoadCertificate(content).Dispose();
                return true;
            default:
                return true;
        }
    }
}
