using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>
/// An immutable registry of join tokens and the certificates issued for them. Only hashes of the token secrets are stored.
/// </summary>
internal sealed record EnrollmentRegistry(
    ImmutableSortedDictionary<string, TokenEntry> Tokens,
    ImmutableSortedDictionary<string, CertificateEntry> Certificates)
{
    private const int MaxNameConflicts = 1_000;

    public static EnrollmentRegistry Empty { get; } = new(
        ImmutableSortedDictionary.Create<string, TokenEntry>(StringComparer.Ordinal),
        ImmutableSortedDictionary.Create<string, CertificateEntry>(StringComparer.Ordinal));

    /// <summary>Gets the serial numbers of the certificates of retired and replaced hosts, which are allowed to enroll again.</summary>
    public SerialRangeSet Retired { get; init; } = SerialRangeSet.Empty;

    public IReadOnlyList<NameConflict> NameConflicts { get; init; } = [];

    /// <summary>Gets the names of the renamed nodes by node ID. Their certificates keep the name with which they joined.</summary>
    public IReadOnlyDictionary<string, string> NodeNames { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Gets the certificates with the current names of their nodes.</summary>
    public IEnumerable<CertificateEntry> NamedCertificates => Certificates.Values.Select(WithCurrentName);

    public bool HasJoinedPeers => Retired.Ranges.Count > 0 || Certificates.Values.Any(c => c.Token.Length > 0);

    /// <summary>Returns the pool of each ephemeral node, keyed by node ID.</summary>
    public Dictionary<string, string> GetEphemeralPools() => Certificates.Values
        .Where(c => c is { Fleet.IsEphemeral: true, Revoked: null })
        .DistinctBy(c => c.NodeId)
        .ToDictionary(c => c.NodeId, c => c.Fleet!.GetPoolName());

    /// <param name="pattern">The allowed names, where <c>*</c> matches any characters and <c>?</c> matches one character.</param>
    /// <param name="lifetime">The token lifetime, or null if the token is valid until it is revoked.</param>
    public EnrollmentRegistry AddToken(
        JoinToken token, string role, string pattern, int maxUses, TimeSpan? lifetime, DateTimeOffset now, FleetGrant? fleet = null)
    {
        PeerRoles.Validate(role);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxUses, 1);
        var expires = (now + lifetime) ?? DateTimeOffset.MaxValue;
        var entry = new TokenEntry(
            token.Id, Convert.ToHexStringLower(token.SecretHash), role, pattern, now, expires, maxUses, 0, null, fleet);
        return this with { Tokens = Tokens.Add(entry.Id, entry) };
    }

    public TokenEntry? FindToken(ReadOnlySpan<byte> secretHash) =>
        Tokens.TryGetValue(JoinToken.GetId(secretHash), out var entry) && entry.SecretHash == Convert.ToHexStringLower(secretHash)
            ? entry
            : null;

    /// <summary>Validates a token for the specified name and increments its use count.</summary>
    public (EnrollmentRegistry Document, TokenRedemptionResult Result) Redeem(
        ReadOnlySpan<byte> secretHash, string name, DateTimeOffset now, string nodeId = "")
    {
        if (FindToken(secretHash) is not { } entry)
        {
            var command = nodeId.Length > 0 ? "node add" : "join-token create";
            return Reject(null, $"unknown token; create one on this seed with `clustermonitor {command}`");
        }

        if (entry.GetRejectionReason(now) is { } reason)
        {
            return Reject(entry, reason);
        }

        if (!NodeName.IsValid(name))
        {
            return Reject(entry, $"the name must be {NodeName.ExpectedFormat}; specify a different name with --name");
        }

        // A renamed node gets its assigned name back, so the token must permit that name.
        if (NodeNames.TryGetValue(nodeId, out var assignedName))
        {
            name = assignedName;
            if (FindPredecessor(name) is { } other && other.NodeId != nodeId)
            {
                return Reject(entry, $"this node was renamed to {name}, which another node has used since; specify a name with --name");
            }
        }

        if (!NamePattern.MatchesHost(entry.Pattern, name))
        {
            return Reject(
                entry,
                $"name \"{name}\" does not match the pattern \"{entry.Pattern}\" of token {entry.Id}; "
                    + $"specify a different name with --name");
        }

        if (FindConflict(entry, name, nodeId, now) is { } holder)
        {
            var subject = holder.HasName(name) ? $"the name {name}" : $"this node ID (registered as {holder.Name})";
            var origin = entry.Fleet is null ? "" : " that this fleet token cannot replace";
            return Reject(
                entry,
                $"{subject} already has a certificate{origin}; specify a different name with --name or, to rejoin the same host, "
                    + $"first run `clustermonitor cert revoke {holder.Name}`");
        }

        var updatedEntry = entry with { Used = entry.Used + 1 };
        return (this with { Tokens = Tokens.SetItem(updatedEntry.Id, updatedEntry) }, new TokenRedemptionResult(updatedEntry, null));

        (EnrollmentRegistry, TokenRedemptionResult) Reject(TokenEntry? tokenEntry, string text) =>
            (this, new TokenRedemptionResult(tokenEntry, text));
    }

    /// <summary>Returns a certificate that has the name or node ID and that the token cannot replace, or null if there is none.</summary>
    private CertificateEntry? FindConflict(TokenEntry token, string name, string nodeId, DateTimeOffset now)
    {
        var holders = NamedCertificates.Where(c => c.Role == token.Role && c.Revoked is null && token.Role switch
        {
            PeerRoles.Agent => c.NodeId.Length > 0 && (c.HasName(name) || c.NodeId == nodeId),
            PeerRoles.Seed => c.HasName(name),
            _ => false,
        });
        return token.Fleet is null
            ? holders.FirstOrDefault(c => c.Expires > now)
            : holders.FirstOrDefault(c => !c.HasName(name) || !CanReplace(token.Fleet, c));
    }

    private bool CanReplace(FleetGrant grant, CertificateEntry holder)
    {
        if (holder.Fleet is not { } fleet || !grant.Pattern.Equals(fleet.Pattern, StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        // Taking over the last node of another pool would resolve the alert of that pool.
        return fleet.Pool.Length == 0 || fleet.Pool == grant.Pool
            || Certificates.Values.Any(c => c.Fleet?.Pool == fleet.Pool && c.NodeId != holder.NodeId && c.Revoked is null);
    }

    /// <summary>Returns the certificate of the node that a host joining with this name replaces, or null if the node is new.</summary>
    public CertificateEntry? FindPredecessor(string name)
    {
        var latest = NamedCertificates
            .Where(c => c.Role == PeerRoles.Agent && c.NodeId.Length > 0 && c.HasName(name))
            .MaxBy(c => (c.Revoked is null, c.Issued));
        var isRenamed = latest is not null
            && NamedCertificates.Any(c => c.NodeId == latest.NodeId && c.Revoked is null && !c.HasName(name));
        return isRenamed ? null : latest;
    }

    public EnrollmentRegistry AddCertificate(CertificateEntry certificate) =>
        this with { Certificates = Certificates.SetItem(certificate.Serial, certificate) };

    /// <summary>Revokes a token. <c>Found</c> is false if the token does not exist.</summary>
    public (EnrollmentRegistry Document, bool Found) RevokeToken(string id, DateTimeOffset now) => Tokens.TryGetValue(id, out var entry)
        ? (this with { Tokens = Tokens.SetItem(id, entry with { Revoked = entry.Revoked ?? now }) }, true)
        : (this, false);

    /// <summary>Revokes the certificates with the specified serial number or name, including their renewals.</summary>
    /// <returns>The updated registry and the newly revoked certificates.</returns>
    public (EnrollmentRegistry Document, IReadOnlyList<CertificateEntry> Revoked) RevokeCertificates(
        string serialOrName, DateTimeOffset now)
    {
        var updated = Merge(Certificates.Values
            .Where(c => c.Revoked is null && (c.Serial == serialOrName || WithCurrentName(c).HasName(serialOrName)))
            .Select(c => c with { Revoked = now, RevokedByName = c.HasName(serialOrName) }));
        return (updated, updated.NamedCertificates.Where(c => c.Revoked != Certificates[c.Serial].Revoked).ToList());
    }

    /// <summary>
    /// Merges certificates from other seeds. A revocation on any seed takes precedence. Returns the same instance if nothing changed.
    /// </summary>
    public EnrollmentRegistry Merge(IEnumerable<CertificateEntry> entries)
    {
        var changes = entries
            .Where(c => c.Revoked is not null || !Retired.Contains(c.Serial))
            .Select(c => Certificates.GetValueOrDefault(c.Serial)?.Merge(c) ?? c)
            .Where(c => Certificates.GetValueOrDefault(c.Serial) != c)
            .Select(c => KeyValuePair.Create(c.Serial, c))
            .ToList();
        return changes.Count == 0 ? this : (this with { Certificates = Certificates.SetItems(changes) }).RevokeRenewals();
    }

    /// <summary>Applies this seed's revocations by name to the certificates that only another seed knows, as after a restore.</summary>
    public List<CertificateEntry> ApplyRevocationsByName(IEnumerable<CertificateEntry> entries, DateTimeOffset now)
    {
        var revocations = Certificates.Values.Where(c => c.RevokedByName).ToLookup(c => c.Name, StringComparer.OrdinalIgnoreCase);
        return entries
            .Select(entry => entry.Revoked is null && !Certificates.ContainsKey(entry.Serial)
                ? entry with { Revoked = revocations[entry.Name].FirstOrDefault(c => c.RevokesByName(entry, now))?.Revoked }
                : entry)
            .ToList();
    }

    /// <summary>Returns the entry of a peer's certificate. For an unknown certificate, returns the entry to register.</summary>
    public CertificateEntry FindOrRecover(PeerIdentity peer, DateTimeOffset now)
    {
        if (Certificates.TryGetValue(peer.Serial, out var known))
        {
            return known;
        }

        var entry = CertificateEntry.Recover(peer);
        var revocation = Certificates.Values.FirstOrDefault(c => c.Revoked is not null && (IsRenewalOf(c) || c.RevokesByName(entry, now)));

        // The certificates of earlier releases have no claims.
        var sameNode = Certificates.Values.FirstOrDefault(c => c.NodeId == entry.NodeId && c is { Fleet: not null, Revoked: null });
        return entry with { Revoked = revocation?.Revoked, Fleet = entry.Fleet ?? sameNode?.Fleet };

        bool IsRenewalOf(CertificateEntry other) => other.GetFirstSerial() == entry.GetFirstSerial();
    }

    /// <summary>A certificate can be renewed on one seed while it is revoked on another.</summary>
    private EnrollmentRegistry RevokeRenewals()
    {
        var revocations = Certificates.Values.Where(c => c.Revoked is not null).ToLookup(c => c.GetFirstSerial(), c => c.Revoked);
        var renewals = Certificates.Values
            .Where(c => c.Revoked is null && revocations.Contains(c.GetFirstSerial()))
            .Select(c => KeyValuePair.Create(c.Serial, c with { Revoked = revocations[c.GetFirstSerial()].Min() }));
        return this with { Certificates = Certificates.SetItems(renewals) };
    }

    private List<NameConflict> GetActiveNameConflicts()
    {
        var nodeIds = Certificates.Values.Where(c => c.Revoked is null).Select(c => c.NodeId).ToHashSet(StringComparer.Ordinal);
        return [.. NameConflicts.Where(conflict => nodeIds.Contains(conflict.HolderId))];
    }

    public EnrollmentRegistry AddNameConflict(NameConflict conflict) =>
        this with { NameConflicts = [.. NameConflicts.Append(conflict).Distinct().TakeLast(MaxNameConflicts)] };

    /// <summary>Invalidates the certificates of the specified nodes and releases their names.</summary>
    public EnrollmentRegistry Retire(IEnumerable<string> nodeIds)
    {
        var ids = nodeIds.ToHashSet();
        return MergeRetired(Certificates.Values
            .Where(c => c.Role == PeerRoles.Agent && ids.Contains(c.NodeId))
            .Select(c => new SerialRange(c.Serial, c.Serial, c.Expires)));
    }

    /// <summary>Adds retired certificates. Revoked entries are kept, because a revocation takes precedence.</summary>
    public EnrollmentRegistry MergeRetired(IEnumerable<SerialRange> ranges)
    {
        var retired = Retired.Union(ranges);
        if (retired == Retired)
        {
            return this;
        }

        var serials = Certificates.Values.Where(c => c.Revoked is null && retired.Contains(c.Serial)).Select(c => c.Serial);
        return this with { Retired = retired, Certificates = Certificates.RemoveRange(serials) };
    }

    public IEnumerable<string> RevokedSeedNames => Certificates.Values
        .Where(c => c.Role == PeerRoles.Seed)
        .GroupBy(c => c.Name)
        .Where(seed => seed.All(c => c.Revoked is not null))
        .Select(seed => seed.Key);

    /// <summary>
    /// Returns true if the certificate has been revoked or retired. Unknown certificates are validated by the CA signature alone.
    /// </summary>
    public bool IsRevoked(string serial) => Certificates.GetValueOrDefault(serial)?.Revoked is not null || Retired.Contains(serial);

    public EnrollmentRegistry Prune(DateTimeOffset now, TimeSpan retention) => new(
        Tokens.RemoveRange(Tokens.Values.Where(t => (t.Revoked ?? t.Expires) < now - retention).Select(t => t.Id)),
        Certificates.RemoveRange(Certificates.Values.Where(c => c.Expires < now - retention).Select(c => c.Serial)))
    {
        Retired = Retired.RemoveExpired(now - retention),
        NameConflicts = GetActiveNameConflicts(),
        NodeNames = NodeNames,
    };

    private CertificateEntry WithCurrentName(CertificateEntry certificate) =>
        NodeNames.TryGetValue(certificate.NodeId, out var name) ? certificate with { Name = name } : certificate;
}

/// <param name="SecretHash">The hex-encoded SHA-256 hash of the token secret.</param>
/// <param name="Uses">The maximum number of times the token can be redeemed.</param>
/// <param name="Used">The number of times the token has been redeemed.</param>
internal sealed record TokenEntry(
    string Id,
    string SecretHash,
    string Role,
    string Pattern,
    DateTimeOffset Created,
    DateTimeOffset Expires,
    int Uses,
    int Used,
    DateTimeOffset? Revoked,
    FleetGrant? Fleet = null)
{
    public const int UnlimitedUses = int.MaxValue;

    /// <summary>Returns true if the token would exceed its lifetime because it was created while the clock was ahead.</summary>
    public bool IsPostdated(DateTimeOffset now) =>
        Expires != DateTimeOffset.MaxValue && Created - now > CertificateAuthority.ClockSkewAllowance;

    /// <summary>Returns the reason why the token can no longer be used, or null if it is valid.</summary>
    public string? GetRejectionReason(DateTimeOffset now)
    {
        var problem = this switch
        {
            { Revoked: not null } => "has been revoked",
            _ when now >= Expires => $"expired at {Expires.UtcDateTime:u}",
            _ when IsPostdated(now) => "was created while the seed's clock was ahead",
            _ when Used >= Uses => $"has reached its usage limit ({Uses})",
            _ => null,
        };
        var command = this switch
        {
            { Fleet: { Pool.Length: > 0 } grant } => $"node add --pool {grant.Pool} --name '{Pattern}'",
            { Fleet.IsEphemeral: true } => $"node add --ephemeral --name '{Pattern}'",
            { Fleet: not null } => $"node add --fleet --name '{Pattern}'",
            { Role: PeerRoles.Agent } => "node add",
            _ => "join-token create",
        };
        return problem is null ? null : $"token {Id} {problem}; create a new one with `clustermonitor {command}`";
    }
}

/// <summary>Marks a fleet token and the certificates issued for it, including renewals.</summary>
/// <param name="Pattern">The name pattern of the token. Tokens with the same pattern belong to the same fleet.</param>
/// <param name="Pool">The name of the pool of ephemeral nodes, or an empty string to name it after the pattern.</param>
internal sealed record FleetGrant(string Pattern, bool IsEphemeral, string Pool = "")
{
    public string GetPoolName() => Pool.Length > 0 ? Pool : Pattern;
}

/// <summary>A host that repeatedly tried to join while a node with the same name was connected, which rules out a rebuild.</summary>
/// <param name="HolderId">The ID of the node that has the name.</param>
/// <param name="NodeId">The node ID of the rejected host.</param>
internal sealed record NameConflict(string HolderId, string NodeId);

/// <param name="Token">The token state after redemption, or null if the token is unknown.</param>
/// <param name="ErrorMessage">A single-line error message for the client, or null on success.</param>
internal sealed record TokenRedemptionResult(TokenEntry? Token, string? ErrorMessage);
