using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Names in a cluster's certificates: <c>CN=name, OU=role, O=ClusterMonitor</c>, and an agent's node id as a URI.
/// </summary>
public static class CertificateNames
{
    /// <summary>Before the node id in the URI among an agent's alternative names.</summary>
    public const string NodeUri = "urn:clustermonitor:node:";

    private const string CommonName = "2.5.4.3";
    private const string OrganisationalUnit = "2.5.4.11";

    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);

    /// <summary>The subject's only organisational unit; null when it has none or more than one.</summary>
    public static string? Role(X509Certificate2 certificate) => Only(certificate, OrganisationalUnit);

    /// <summary>The subject's only common name; null when it has none or more than one.</summary>
    public static string? Name(X509Certificate2 certificate) => Only(certificate, CommonName);

    /// <summary>
    /// The first URI among the certificate's alternative names; empty when it has none, or malformed ones. (RFC 5280, 4.2.1.6)
    /// </summary>
    public static string Uri(X509Certificate2 certificate)
    {
        try
        {
            foreach (var extension in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
            {
                var names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
                while (names.HasData)
                {
                    if (names.PeekTag().HasSameClassAndValue(UriTag))
                    {
                        return names.ReadCharacterString(UniversalTagNumber.IA5String, UriTag);
                    }

                    names.ReadEncodedValue();
                }
            }
        }
        catch (AsnContentException)
        {
            // Malformed names name nobody.
        }

        return "";
    }

    /// <summary>The node id in a certificate's URI; empty when it is not bound to a node.</summary>
    public static string NodeId(string uri) => uri.StartsWith(NodeUri, StringComparison.Ordinal) ? uri[NodeUri.Length..] : "";

    /// <summary>Whether an authority issued a certificate; the dates are not checked.</summary>
    public static bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 authority) =>
        Links.LinkSecurity.OfThisSystem.IsIssuedBy(certificate, authority);

    /// <summary>A request for a certificate (PKCS #10, DER), signed by the key.</summary>
    public static byte[] Request(ECDsa key, string name) =>
        new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256).CreateSigningRequest();

    private static string? Only(X509Certificate2 certificate, string oid)
    {
        var found = certificate.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(n => !n.HasMultipleElements && n.GetSingleElementType().Value == oid)
            .Select(n => n.GetSingleElementValue())
            .ToList();
        return found is [{ } one] ? one : null;
    }
}
