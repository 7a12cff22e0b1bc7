using ClusterMonitor.Seed.Trust.Enrolment;

namespace ClusterMonitor.Seed.Trust;

// All seeds know of all certificates, so that who is shut out by one of them is shut out by all.
internal sealed partial class SeedTrust : ICanTell
{
    private const int Portion = 2_000;

    /// <summary>The certificates of the other seeds that have no valid certificate left.</summary>
    public IReadOnlyList<CertificateEntry> RevokedSeeds()
    {
        var book = _book;
        var names = book.SeedsGone.Where(s => s != _seedName).ToList();
        return names.Count == 0 ? [] : [.. book.Certificates.Values.Where(c => c.Role == PeerRoles.Seed && names.Contains(c.Name))];
    }

    public void Tell(object message, IActorRef? sender)
    {
        switch (message)
        {
            case SeedsGoneQuery:
                sender!.Tell(new SeedsGone([.. _book.SeedsGone.Where(s => s != _seedName)]), ActorRefs.NoSender);
                break;
            case PeerAppeared peer:
                Tell(_book.Certificates.Values, peer.Name);
                break;
            case PeerMessage { Message: CertificatesNoted noted }:
                _ = TakeAsync(noted);
                break;
        }
    }

    private async Task TakeAsync(CertificatesNoted noted)
    {
        try
        {
            // Most often it is nothing new: then nobody waits for the lock.
            var entries = noted.Certificates.Where(c => c.ExpiresMs > _time.GetUtcNow().ToUnixTimeMilliseconds()).Select(EntryOf).ToList();
            if (!ReferenceEquals(_book.Merge(entries), _book))
            {
                await _store.UpdateAsync(book => (book.Merge(entries), true)).ConfigureAwait(false);
            }
        }
        catch (UserError e)
        {
            _note($"what another seed knows of certificates can't be written down: {e.Message}");
        }
    }

    private void TellPeers(EnrollmentRegistry before)
    {
        Tell(_book.Certificates.Values.Where(c => before.Certificates.GetValueOrDefault(c.Serial) != c), only: null);
        if (!before.SeedsGone.SequenceEqual(_book.SeedsGone))
        {
            Peers.Tell(new SeedsGone([.. _book.SeedsGone.Where(s => s != _seedName)]), ActorRefs.NoSender);
        }
    }

    private ICanTell Peers => _system.ActorSelection("/user/" + SeedPaths.Peers);

    private void Tell(IEnumerable<CertificateEntry> entries, string? only)
    {
        foreach (var portion in entries.Chunk(Portion))
        {
            var noted = new CertificatesNoted();
            noted.Certificates.Add(portion.Select(c => new CertificateNoted
            {
                Serial = c.Serial,
                Name = c.Name,
                Role = c.Role,
                Token = c.Token,
                NodeId = c.NodeId,
                IssuedMs = c.Issued.ToUnixTimeMilliseconds(),
                ExpiresMs = c.Expires.ToUnixTimeMilliseconds(),
                RevokedMs = c.Revoked?.ToUnixTimeMilliseconds() ?? 0,
            }));
            Peers.Tell(new ToPeers(noted, only), ActorRefs.NoSender);
        }
    }

    private static CertificateEntry EntryOf(CertificateNoted c) => new(
        c.Serial,
        c.Name,
        c.Role,
        c.Token.Length > 0 ? c.Token : "another seed",
        DateTimeOffset.FromUnixTimeMilliseconds(c.IssuedMs),
        DateTimeOffset.FromUnixTimeMilliseconds(c.ExpiresMs),
        c.RevokedMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(c.RevokedMs),
        c.NodeId);
}
