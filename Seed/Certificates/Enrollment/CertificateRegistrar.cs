using System.Collections.Concurrent;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>Registers valid certificates that are missing from the registry, for example after a restore from backup.</summary>
internal sealed class CertificateRegistrar(EnrollmentStore store, SeedProblemRegistry problems, TimeProvider time, Action<string> log)
{
    private const string ProblemSource = "certificate registry";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, PeerIdentity> _pending = new(StringComparer.Ordinal);
    private Task _write = Task.CompletedTask;

    public void Enqueue(PeerIdentity peer) => _pending[peer.Serial] = peer;

    /// <summary>Starts saving the queued certificates in one write. Calls must not overlap.</summary>
    public void Flush()
    {
        // Recreating a deleted registry would prevent its revocations from being restored.
        if (_write.IsCompleted && !_pending.IsEmpty && store.Stamp.Length > 0)
        {
            _write = Task.Run(WriteAsync);
        }
    }

    private async Task WriteAsync()
    {
        var peers = _pending.Values;
        try
        {
            var added = await store.UpdateAsync(registry =>
            {
                var entries = peers
                    .Where(peer => !registry.Certificates.ContainsKey(peer.Serial))
                    .Select(peer => registry.FindOrRecover(peer, time.GetUtcNow()))
                    .ToList();
                return (registry.Merge(entries), entries);
            }).ConfigureAwait(false);
            foreach (var entry in added)
            {
                log($"Registered unknown certificate {entry.Serial} for {entry.Name} ({entry.Role})");
            }

            foreach (var peer in peers)
            {
                _pending.TryRemove(peer.Serial, out _);
            }

            problems.Set(SeedProblemKind.General, ProblemSource, "");
        }
        catch (UserError e)
        {
            problems.SetAndLog(SeedProblemKind.General, ProblemSource, $"failed to register unknown certificates: {e.Message}");
            await Task.Delay(RetryDelay, time).ConfigureAwait(false);
        }
    }
}
