using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Hosting.Links;

/// <summary>The identity of a peer, as stated in its certificate.</summary>
/// <param name="Role">One of the <see cref="PeerRoles"/> values, or an unrecognized role.</param>
/// <param name="NodeId">The node that the certificate is bound to, or an empty string if there is none.</param>
/// <param name="Address">The peer's IP address, or null if unknown.</param>
public sealed record PeerIdentity(string Name, string Role, string NodeId, string Serial, IPAddress? Address)
{
    /// <summary>Gets a value indicating whether the peer connected through the web server, so its address may be that of a proxy.</summary>
    public bool IsTunneled { get; init; }

    public DateTimeOffset Expires { get; init; }

    /// <summary>Gets the URI that starts with <see cref="CertificateNames.ClaimsUriPrefix"/>, or an empty string.</summary>
    public string ClaimsUri { get; init; } = "";

    /// <summary>Gets the role and IP address, for use in logs and events.</summary>
    public string Description => $"{Role} at {(object?)Address ?? "an unknown address"}";

    /// <summary>Creates an identity from certificate fields. The node ID is extracted from <paramref name="uri"/>.</summary>
    public static PeerIdentity Create(string name, string role, string uri, string serial, IPAddress? address) =>
        new(name, role, CertificateNames.GetNodeId(uri), serial, address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address);

    /// <summary>Creates an identity from a certificate. Missing or duplicate fields are treated as empty.</summary>
    public static PeerIdentity FromCertificate(X509Certificate2 certificate, IPAddress? address)
    {
        var identity = Create(
            CertificateNames.GetName(certificate) ?? "",
            CertificateNames.GetRole(certificate) ?? "",
            CertificateNames.GetUri(certificate),
            certificate.SerialNumber,
            address);
        return identity with
        {
            Expires = certificate.NotAfter.ToUniversalTime(),
            ClaimsUri = CertificateNames.GetUri(certificate, CertificateNames.ClaimsUriPrefix),
        };
    }
}
