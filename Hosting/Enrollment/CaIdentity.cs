using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting.Enrollment;

/// <summary>
/// Identifies a CA by its original certificate, which join tokens pin. A renewed CA certificate embeds the original in a subject
/// alternative name, so that tokens stay valid.
/// </summary>
/// <remarks>Anyone can embed a certificate, so these methods must not be used to authenticate a peer.</remarks>
public static class CaIdentity
{
    private const string UriPrefix = "urn:clustermonitor:original-ca:";

    /// <summary>Returns the DER-encoded original certificate of a CA.</summary>
    public static byte[] GetOriginal(X509Certificate2 caCertificate)
    {
        var uri = CertificateNames.GetUri(caCertificate);
        return uri.StartsWith(UriPrefix, StringComparison.Ordinal) && Base64Url.IsValid(uri.AsSpan(UriPrefix.Length))
            ? Base64Url.DecodeFromChars(uri.AsSpan(UriPrefix.Length))
            : caCertificate.RawData;
    }

    public static byte[] GetFingerprint(X509Certificate2 caCertificate) => SHA256.HashData(GetOriginal(caCertificate));

    /// <summary>Creates the extension that carries the identity of a CA into its next certificate.</summary>
    public static X509Extension CreateExtension(X509Certificate2 caCertificate)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri(UriPrefix + Base64Url.EncodeToString(GetOriginal(caCertificate))));
        return names.Build();
    }
}
