namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <param name="Token">
/// The ID of the token used to obtain the certificate, another source such as <c>renewal</c>, or an empty string for a local certificate.
/// </param>
/// <param name="NodeId">The node that the certificate is bound to, or an empty string if it is not bound.</param>
/// <param name="OriginalSerial">For a renewed certificate, the serial number of the certificate that was issued at enrollment.</param>
/// <param name="RevokedByName">Whether the revocation also applies to earlier certificates with this name that are recovered later.</param>
internal sealed record CertificateEntry(
    string Serial,
    string Name,
    string Role,
    string Token,
    DateTimeOffset Issued,
    DateTimeOffset Expires,
    DateTimeOffset? Revoked,
    string NodeId = "",
    FleetGrant? Fleet = null,
    string OriginalSerial = "",
    bool RevokedByName = false)
{
    /// <summary>The source of a certificate that was registered when its holder connected.</summary>
    public const string RecoveredSource = "recovered";

    /// <summary>The source of a local certificate of another seed.</summary>
    public const string PeerSource = "another seed";

    /// <summary>Returns whether the certificate belongs to a user of <c>clustermonitor login</c>, and not to a program.</summary>
    public bool IsLogin() => Role is PeerRoles.Dashboard or PeerRoles.Operator or PeerRoles.Admin
        && Token is not ("" or PeerSource) && !Token.StartsWith("seed ", StringComparison.Ordinal);

    public static CertificateEntry Recover(PeerIdentity peer)
    {
        // The start of the validity period is backdated, and its end is rounded down to a second.
        var issued = peer.Expires - CertificateAuthority.LeafLifetime + TimeSpan.FromSeconds(1);
        var claims = CertificateClaims.Parse(peer.ClaimsUri);
        return new CertificateEntry(
            peer.Serial,
            peer.Name,
            peer.Role,
            RecoveredSource,
            issued,
            peer.Expires,
            Revoked: null,
            peer.NodeId,
            claims.Fleet,
            claims.OriginalSerial);
    }

    /// <summary>Creates a placeholder entry for an unknown certificate, so that it can be revoked.</summary>
    public static CertificateEntry CreatePlaceholder(string nameOrSerial, DateTimeOffset now) =>
        new(nameOrSerial, nameOrSerial, "unknown", "forced", now, now + CertificateAuthority.LeafLifetime, null);

    /// <summary>Compares the certificate name case-insensitively, like a host name.</summary>
    public bool HasName(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the serial number that a certificate has in common with all its renewals.</summary>
    public string GetFirstSerial() => OriginalSerial.Length > 0 ? OriginalSerial : Serial;

    /// <summary>A revocation in the future was made while the clock was ahead, so it cannot tell which certificates are earlier.</summary>
    public bool RevokesByName(CertificateEntry other, DateTimeOffset now) =>
        RevokedByName && HasName(other.Name) && other.Issued <= Revoked && Revoked <= now;

    /// <summary>Combines two records of one certificate. A recovered record, or one from an earlier release, can be incomplete.</summary>
    public CertificateEntry Merge(CertificateEntry other)
    {
        var preferred = Token == RecoveredSource && other.Token != RecoveredSource ? other : this;
        return preferred with
        {
            Revoked = Revoked ?? other.Revoked,
            RevokedByName = RevokedByName || other.RevokedByName,
            Fleet = other.Fleet is { Pool.Length: > 0 } ? other.Fleet : Fleet ?? other.Fleet,
            OriginalSerial = OriginalSerial.Length > 0 ? OriginalSerial : other.OriginalSerial,
        };
    }
}
