namespace ClusterMonitor.Seed.Trust.Enrolment;

/// <summary>
/// Tokens, and the certificates issued for them. Immutable and pure: every change returns a new book.
/// It contains hashes of the tokens' secrets, never the secrets.
/// </summary>
internal sealed record EnrollmentRegistry(
    ImmutableSortedDictionary<string, TokenEntry> Tokens,
    ImmutableSortedDictionary<string, CertificateEntry> Certificates)
{
    public static EnrollmentRegistry Empty { get; } = new(
        ImmutableSortedDictionary.Create<string, TokenEntry>(StringComparer.Ordinal),
        ImmutableSortedDictionary.Create<string, CertificateEntry>(StringComparer.Ordinal));

    /// <param name="pattern">Which names it may give: <c>*</c> any letters, <c>?</c> one.</param>
    public EnrollmentRegistry Add(JoinToken token, string role, string pattern, int uses, TimeSpan ttl, DateTimeOffset now)
    {
        PeerRoles.Check(role);
        ArgumentOutOfRangeException.ThrowIfLessThan(uses, 1);
        var entry = new TokenEntry(token.Id, Convert.ToHexStringLower(token.SecretHash), role, pattern, now, now + ttl, uses, 0, null);
        return this with { Tokens = Tokens.Add(entry.Id, entry) };
    }

    /// <summary>Uses a token once, for a name.</summary>
    public (EnrollmentRegistry Book, Redemption Result) Redeem(
        ReadOnlySpan<byte> secretHash, string name, DateTimeOffset now, string nodeId = "")
    {
        var hash = Convert.ToHexStringLower(secretHash);
        if (!Tokens.TryGetValue(JoinToken.IdOf(secretHash), out var entry) || entry.SecretHash != hash)
        {
            return Refused(null, Refusal.UnknownToken, "this seed does not know the token; make one here with Seed token create");
        }

        if (entry.Revoked is not null)
        {
            return Refused(entry, Refusal.RevokedToken, $"token {entry.Id} was revoked; make a new one with Seed token create");
        }

        if (now >= entry.Expires)
        {
            return Refused(
                entry,
                Refusal.ExpiredToken,
                $"token {entry.Id} expired at {entry.Expires.UtcDateTime:u}; make a new one with Seed token create");
        }

        if (entry.Used >= entry.Uses)
        {
            return Refused(
                entry,
                Refusal.UsedUpToken,
                $"token {entry.Id} has been used as often as it may be ({entry.Uses}); make a new one with Seed token create");
        }

        if (!NodeName.IsValid(name))
        {
            return Refused(entry, Refusal.BadName, $"the name must be {NodeName.Hint}; choose one with --name");
        }

        if (!NamePattern.MatchesHost(entry.Pattern, name))
        {
            return Refused(
                entry, Refusal.BadName, $"token {entry.Id} lets in names like {entry.Pattern}, not {name}; choose one with --name");
        }

        if (HolderOf(entry.Role, name, nodeId, now) is { } holder)
        {
            var what = holder.IsOf(name) ? $"the name {name} has" : $"this node id has, as {holder.Name},";
            return Refused(
                entry,
                Refusal.Taken,
                $"{what} a certificate already: choose another name with --name, or, if that machine has to join again, first Seed cert "
                    + $"revoke {holder.Name}");
        }

        var used = entry with { Used = entry.Used + 1 };
        return (this with { Tokens = Tokens.SetItem(used.Id, used) }, new Redemption(used, null, null));

        (EnrollmentRegistry, Redemption) Refused(TokenEntry? by, Refusal why, string text) => (this, new Redemption(by, why, text));
    }

    /// <summary>The agent that may speak under this name or for this node now, or the seed of this name; null: nobody.</summary>
    private CertificateEntry? HolderOf(
        string role, string name, string nodeId, DateTimeOffset now) => Certificates.Values.FirstOrDefault(c =>
        c.Role == role && c.Revoked is null && c.Expires > now && role switch
        {
            PeerRoles.Agent => c.NodeId.Length > 0 && (c.IsOf(name) || c.NodeId == nodeId),
            PeerRoles.Seed => c.IsOf(name),
            _ => false,
        });

    public EnrollmentRegistry Record(CertificateEntry certificate) =>
        this with { Certificates = Certificates.SetItem(certificate.Serial, certificate) };

    /// <summary>Withdraws a token. False: there is none with this id.</summary>
    public (EnrollmentRegistry Book, bool Found) RevokeToken(string id, DateTimeOffset now) => Tokens.TryGetValue(id, out var entry)
        ? (this with { Tokens = Tokens.SetItem(id, entry with { Revoked = entry.Revoked ?? now }) }, true)
        : (this, false);

    /// <summary>Shuts out the certificate of a serial number, or all of a name.</summary>
    /// <returns>The certificates newly shut out.</returns>
    public (EnrollmentRegistry Book, IReadOnlyList<CertificateEntry> Revoked) RevokeCertificates(string serialOrName, DateTimeOffset now)
    {
        var hit = Certificates.Values
            .Where(c => c.Revoked is null && (c.Serial == serialOrName || c.IsOf(serialOrName)))
            .Select(c => c with { Revoked = now })
            .ToList();
        return (this with { Certificates = Certificates.SetItems(hit.Select(c => KeyValuePair.Create(c.Serial, c))) }, hit);
    }

    /// <summary>
    /// Takes in what other seeds know of certificates: all that any of them knows is known, and what any of them shut out is out.
    /// The same book, if that is nothing new.
    /// </summary>
    public EnrollmentRegistry Merge(IEnumerable<CertificateEntry> others)
    {
        var news = others
            .Select(c => Certificates.TryGetValue(c.Serial, out var known) ? known with { Revoked = known.Revoked ?? c.Revoked } : c)
            .Where(c => Certificates.GetValueOrDefault(c.Serial) != c)
            .Select(c => KeyValuePair.Create(c.Serial, c))
            .ToList();
        return news.Count == 0 ? this : this with { Certificates = Certificates.SetItems(news) };
    }

    public IEnumerable<string> SeedsGone => Certificates.Values
        .Where(c => c.Role == PeerRoles.Seed)
        .GroupBy(c => c.Name)
        .Where(seed => seed.All(c => c.Revoked is not null))
        .Select(seed => seed.Key);

    /// <summary>
    /// Whether a certificate was shut out. One that was never noted was not: the authority's signature decides about those.
    /// </summary>
    public bool IsRevoked(string serial) => Certificates.TryGetValue(serial, out var entry) && entry.Revoked is not null;

    public EnrollmentRegistry Prune(DateTimeOffset now, TimeSpan keep) => new(
        Tokens.RemoveRange(Tokens.Values.Where(t => t.Expires < now - keep).Select(t => t.Id)),
        Certificates.RemoveRange(Certificates.Values.Where(c => c.Expires < now - keep).Select(c => c.Serial)));
}

/// <param name="SecretHash">SHA-256 of its secret, in hexadecimal digits.</param>
internal sealed record TokenEntry(
    string Id,
    string SecretHash,
    string Role,
    string Pattern,
    DateTimeOffset Created,
    DateTimeOffset Expires,
    int Uses,
    int Used,
    DateTimeOffset? Revoked);

/// <param name="Token">Id of the token that let it in; empty = the seed's own machine.</param>
/// <param name="NodeId">The only node it speaks for; empty = not bound to one.</param>
internal sealed record CertificateEntry(
    string Serial,
    string Name,
    string Role,
    string Token,
    DateTimeOffset Issued,
    DateTimeOffset Expires,
    DateTimeOffset? Revoked,
    string NodeId = "")
{
    /// <summary>Whether its holder is called so: names of machines have no letter case.</summary>
    public bool IsOf(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}

internal enum Refusal
{
    /// <summary>No such token here: mistyped, of another cluster, or guessed.</summary>
    UnknownToken,

    ExpiredToken,
    UsedUpToken,
    RevokedToken,

    /// <summary>Not a name, or not one of the token's.</summary>
    BadName,

    /// <summary>Another one has a certificate for this name or node.</summary>
    Taken,
}

/// <param name="Token">The token after this use; null when it is unknown.</param>
/// <param name="Refusal">Null: accepted.</param>
/// <param name="Text">One line for the newcomer; null: accepted.</param>
internal sealed record Redemption(TokenEntry? Token, Refusal? Refusal, string? Text);
