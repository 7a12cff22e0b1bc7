using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>Lists and revokes the join tokens and certificates in a data directory. Changes apply within a second.</summary>
internal sealed class EnrollmentManager(DataFolder folder, MonitorSettings settings, EnrollmentStore store, TimeProvider time)
{
    public JoinTokenList ListTokens()
    {
        var now = time.GetUtcNow();
        var items = store.Read().Tokens.Values.OrderBy(t => t.Created).Select(t => new JoinTokenInfo
        {
            Id = t.Id,
            Role = t.Role,
            State = t.Revoked is not null ? "revoked"
                : now >= t.Expires || t.IsPostdated(now) ? "expired"
                : t.Used >= t.Uses ? "exhausted"
                : "active",
            Used = t.Used,
            MaxUses = t.Uses == TokenEntry.UnlimitedUses ? 0 : t.Uses,
            NamePattern = t.Pattern,
            ExpiresMs = t.Expires == DateTimeOffset.MaxValue ? 0 : t.Expires.ToUnixTimeMilliseconds(),
            Fleet = t.Fleet is not null,
            Ephemeral = t.Fleet?.IsEphemeral ?? false,
            Pool = t.Fleet is { IsEphemeral: true } fleet ? fleet.GetPoolName() : "",
        });
        return new JoinTokenList { Items = { items } };
    }

    public bool IsFleetToken(string id) => store.Read().Tokens.GetValueOrDefault(id)?.Fleet is not null;

    public CertificateList ListCertificates()
    {
        var now = time.GetUtcNow();
        var items = store.Read().NamedCertificates.OrderBy(c => c.Name, StringComparer.Ordinal).ThenBy(c => c.Issued)
            .Select(c => new CertificateInfo
            {
                Name = c.Name,
                Role = c.Role,
                State = c.Revoked is not null ? "revoked" : now >= c.Expires ? "expired" : "valid",
                ExpiresMs = c.Expires.ToUnixTimeMilliseconds(),
                Source = c.Token.Length > 0 ? c.Token : "local",
                Serial = c.Serial,
            });
        return new CertificateList { Items = { items } };
    }

    /// <returns>The confirmation message.</returns>
    /// <exception cref="UserError">The token does not exist.</exception>
    public async Task<string> RevokeTokenAsync(string id) =>
        await store.UpdateAsync(registry => registry.RevokeToken(id, time.GetUtcNow())).ConfigureAwait(false)
            ? $"revoked token {id}; certificates already issued with it remain valid (see `clustermonitor cert list`)"
            : throw new UserError($"token {id} not found; see `clustermonitor join-token list`");

    /// <param name="force">Whether to record the revocation even if no active certificate matches.</param>
    /// <exception cref="UserError">No active certificate matches.</exception>
    public Task<IReadOnlyList<CertificateEntry>> RevokeCertificatesAsync(string nameOrSerial, bool force = false) =>
        store.UpdateAsync(registry =>
        {
            var now = time.GetUtcNow();
            var result = registry.RevokeCertificates(nameOrSerial, now);
            if (result.Revoked.Count > 0)
            {
                return result;
            }

            if (!force)
            {
                throw new UserError(
                    $"no active certificate matches name or serial number {nameOrSerial}; see `clustermonitor cert list`, "
                        + "or run `clustermonitor cert revoke --force NAME` if it is missing after a restore");
            }

            if (!NodeName.IsValid(nameOrSerial))
            {
                throw new UserError($"the name or serial number must be {NodeName.ExpectedFormat}");
            }

            var entry = registry.Certificates.GetValueOrDefault(nameOrSerial) ?? CertificateEntry.CreatePlaceholder(nameOrSerial, now);
            return registry.AddCertificate(entry with { Revoked = null }).RevokeCertificates(nameOrSerial, now);
        });

    public IEnumerable<string> DescribeRevocation(IReadOnlyList<CertificateEntry> revoked)
    {
        foreach (var c in revoked)
        {
            var hint = c.Token.Length == 0 ? "; local certificates are reissued when the seed restarts" : "";
            yield return $"revoked {c.Name} ({PeerRoles.GetDisplayName(c.Role)}, {c.Serial}){hint}";
        }

        var usesSharedDatabase = PathProbe.FileExists(folder.StoreMarkerFile)
            || settings.GetOptionalString(SeedStorageOptions.StoreKey) is not null;
        if (usesSharedDatabase && revoked.Any(c => c.Role == PeerRoles.Seed))
        {
            yield return $"A revoked seed still has the database password. Change it in PostgreSQL and update "
                + $"{SeedStorageOptions.StoreKey} on each remaining seed (in DATA/seed/joined on joined seeds).";
        }
    }
}
