using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Hosting.Links;

/// <summary>A peer's identity from its certificate.</summary>
/// <param name="Role">One of <see cref="PeerRoles"/>, or an unknown word.</param>
/// <param name="NodeId">The only node it speaks for; empty: not bound to one.</param>
/// <param name="Address">Its IP address; null when unknown.</param>
public sealed record PeerIdentity(string Name, string Role, string NodeId, string Serial, IPAddress? Address)
{
    /// <summary>For logs and events.</summary>
    public string Who => $"{Role} at {(object?)Address ?? "an unknown address"}";

    /// <summary>From the fields of a certificate; <paramref name="uri"/> holds the id of the node.</summary>
    public static PeerIdentity Of(string name, string role, string uri, string serial, IPAddress? address) =>
        new(name, role, CertificateNames.NodeId(uri), serial, address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address);

    /// <summary>Reads a peer's certificate; a field that is missing or there twice is empty.</summary>
    public static PeerIdentity OfCertificate(X509Certificate2 certificate, IPAddress? address) =>
        Of(
            CertificateNames.Name(certificate) ?? "",
            CertificateNames.Role(certificate) ?? "",
            CertificateNames.Uri(certificate),
            certificate.SerialNumber,
            address);
}
