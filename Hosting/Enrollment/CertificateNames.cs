using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting.Enrollment;

/// <summary>
/// Reads identities from cluster certificates. The subject is <c>CN=name, OU=role, O=ClusterMonitor</c>, and an agent's node ID is stored
/// in a URI subject alternative name.
/// </summary>
public static class CertificateNames
{
    /// <summary>The prefix of the URI subject alternative name that contains an agent's node ID.</summary>
    public const string NodeUriPrefix = "urn:clustermonitor:node:";

    /// <summary>The prefix of the URI that lets a seed rebuild its record of the certificate.</summary>
    public const string ClaimsUriPrefix = "urn:clustermonitor:claims:";

    private const string CommonNameOid = "2.5.4.3";
    private const string OrganizationalUnitOid = "2.5.4.11";

    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);

    /// <summary>Returns the subject's organizational unit, or null if the subject has none or more than one.</summary>
    public static string? GetRole(X509Certificate2 certificate) => GetSingleAttribute(certificate, OrganizationalUnitOid);

    /// <summary>Returns the subject's common name, or null if the subject has none or more than one.</summary>
    public static string? GetName(X509Certificate2 certificate) => GetSingleAttribute(certificate, CommonNameOid);

    /// <summary>
    /// Returns the first URI subject alternative name (RFC 5280, section 4.2.1.6), or an empty string if there is none or the extension is
    /// malformed.
    /// </summary>
    /// <param name="prefix">The text that the URI must start with.</param>
    public static string GetUri(X509Certificate2 certificate, string prefix = "")
    {
        try
        {
            foreach (var extension in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
            {
                var names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
                while (names.HasData)
                {
                    if (!names.PeekTag().HasSameClassAndValue(UriTag))
                    {
                        names.ReadEncodedValue();
                        continue;
                    }

                    var uri = names.ReadCharacterString(UniversalTagNumber.IA5String, UriTag);
                    if (uri.StartsWith(prefix, StringComparison.Ordinal))
                    {
                        return uri;
                    }
                }
            }
        }
        catch (AsnContentException)
        {
            // Treat a malformed extension as absent.
        }

        return "";
    }

    /// <summary>Extracts the node ID from a certificate URI. Returns an empty string if the certificate is not bound to a node.</summary>
    public static string GetNodeId(string uri) =>
        uri.StartsWith(NodeUriPrefix, StringComparison.Ordinal) ? uri[NodeUriPrefix.Length..] : "";

    /// <summary>Determines whether a certificate was issued by the given CA. The validity period is not checked.</summary>
    public static bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 caCertificate) =>
        Links.LinkCryptoProvider.Default.IsIssuedBy(certificate, caCertificate);

    /// <summary>Creates a DER-encoded PKCS #10 certificate signing request.</summary>
    public static byte[] CreateSigningRequest(ECDsa key, string name) =>
        new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256).CreateSigningRequest();

    private static string? GetSingleAttribute(X509Certificate2 certificate, string oid)
    {
        var values = certificate.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(n => !n.HasMultipleElements && n.GetSingleElementType().Value == oid)
            .Select(n => n.GetSingleElementValue())
            .ToList();
        return values is [{ } value] ? value : null;
    }
}
