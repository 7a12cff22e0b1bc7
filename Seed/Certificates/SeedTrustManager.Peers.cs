using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Fleet;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Certificates;

// Certificates are replicated to all seeds so that a revocation on one seed applies to the whole cluster.
internal sealed partial class SeedTrustManager : ICanTell
{
    private const int BatchSize = 2_000;

    /// <summary>
    /// Returns the certificates of the other seeds that are revoked. A seed is considered revoked when all of its certificates have been
    /// revoked.
    /// </summary>
    public IReadOnlyList<CertificateEntry> GetRevokedSeedCertificates()
    {
        var registry = _registry;
        var names = registry.RevokedSeedNames.Where(s => s != _seedName).ToList();
        return names.Count == 0 ? [] : [.. registry.Certificates.Values.Where(c => c.Role == PeerRoles.Seed && names.Contains(c.Name))];
    }

    public void Tell(object message, IActorRef? sender)
    {
        switch (message)
        {
            case GetRevokedSeeds:
                sender!.Tell(new RevokedSeeds([.. _registry.RevokedSeedNames.Where(s => s != _seedName)]), ActorRefs.NoSender);
                break;
            case PeerConnected peer:
                Tell(_registry.Certificates.Values, peer.Name);
                SendRetired(_registry.Retired.Ranges, peer.Name);
                break;
            case PeerMessage { Message: CertificatesUpdate update }:
                _ = MergeFromPeerAsync(update);
                break;
        }
    }

    private async Task MergeFromPeerAsync(CertificatesUpdate update)
    {
        try
        {
            var retentionMs = _time.GetRetentionTimeMs();

            // Most updates contain no changes, so check before acquiring the lock.
            var entries = update.Certificates.Where(c => c.ExpiresMs > retentionMs).Select(ToEntry).ToList();
            var retired = update.Retired.Select(r => new SerialRange(r.First, r.Last, DateTimeOffset.FromUnixTimeMilliseconds(r.ExpiresMs)))
                .ToList();
            if (!ReferenceEquals(_registry.Merge(entries).MergeRetired(retired), _registry))
            {
                await _store.UpdateAsync(registry =>
                {
                    var merged = registry.Merge(registry.ApplyRevocationsByName(entries, _time.GetUtcNow()));
                    return (merged.MergeRetired(retired), true);
                }).ConfigureAwait(false);
            }
        }
        catch (UserError e)
        {
            _logger.LogInformation("Failed to save certificates received from another seed: {Error}", e.Message);
        }
    }

    private void PublishChanges(EnrollmentRegistry previous)
    {
        Tell(_registry.Certificates.Values.Where(c => previous.Certificates.GetValueOrDefault(c.Serial) != c), peerName: null);
        SendRetired(_registry.Retired.Ranges.Except(previous.Retired.Ranges), peerName: null);
        if (!previous.RevokedSeedNames.SequenceEqual(_registry.RevokedSeedNames))
        {
            Peers.Tell(new RevokedSeeds([.. _registry.RevokedSeedNames.Where(s => s != _seedName)]), ActorRefs.NoSender);
        }
    }

    private ICanTell Peers => _system.ActorSelection("/user/" + SeedPaths.Peers);

    private void Tell(IEnumerable<CertificateEntry> entries, string? peerName)
    {
        foreach (var batch in entries.Chunk(BatchSize))
        {
            var update = new CertificatesUpdate();
            update.Certificates.Add(batch.Select(c => new ReplicatedCertificate
            {
                Serial = c.Serial,
                Name = c.Name,
                Role = c.Role,
                Token = c.Token,
                NodeId = c.NodeId,
                IssuedMs = c.Issued.ToUnixTimeMilliseconds(),
                ExpiresMs = c.Expires.ToUnixTimeMilliseconds(),
                RevokedMs = c.Revoked?.ToUnixTimeMilliseconds() ?? 0,
                FleetPattern = c.Fleet?.Pattern ?? "",
                Ephemeral = c.Fleet?.IsEphemeral ?? false,
                Pool = c.Fleet?.Pool ?? "",
                OriginalSerial = c.OriginalSerial,
                RevokedByName = c.RevokedByName,
            }));
            Peers.Tell(new SendToPeers(update, peerName), ActorRefs.NoSender);
        }
    }

    private void SendRetired(IEnumerable<SerialRange> ranges, string? peerName)
    {
        foreach (var batch in ranges.Chunk(BatchSize))
        {
            var update = new CertificatesUpdate();
            update.Retired.Add(batch.Select(
                r => new RetiredSerialRange { First = r.First, Last = r.Last, ExpiresMs = r.Expires.ToUnixTimeMilliseconds() }));
            Peers.Tell(new SendToPeers(update, peerName), ActorRefs.NoSender);
        }
    }

    private static CertificateEntry ToEntry(ReplicatedCertificate c) => new(
        c.Serial,
        c.Name,
        c.Role,
        c.Token.Length > 0 ? c.Token : CertificateEntry.PeerSource,
        DateTimeOffset.FromUnixTimeMilliseconds(c.IssuedMs),
        DateTimeOffset.FromUnixTimeMilliseconds(c.ExpiresMs),
        c.RevokedMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(c.RevokedMs),
        c.NodeId,
        c.FleetPattern.Length > 0 ? new FleetGrant(c.FleetPattern, c.Ephemeral, c.Pool) : null,
        c.OriginalSerial,
        c.RevokedByName);
}
