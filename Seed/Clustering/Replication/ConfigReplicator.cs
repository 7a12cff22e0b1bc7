using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Clustering.Replication;

/// <summary>
/// Replicates the configuration store between seeds. Small changes are pushed at once. To recover from lost messages, a standby seed also
/// performs a full sync with a peer if their digests differ on connection or the mismatch persists. Seeds that share a database push only
/// unsaved entries. This type is not thread-safe.
/// </summary>
/// <param name="send">Sends a message to a connected peer, without a delivery guarantee.</param>
internal sealed class ConfigReplicator(
    ConfigStore store, int maxFrameBytes, TimeProvider time, Action<string, IMessage> send, SeedProblemRegistry problems)
{
    /// <summary>How long a digest mismatch must persist to trigger a transfer. Digests differ briefly after every change.</summary>
    public static readonly TimeSpan MismatchThreshold = TimeSpan.FromSeconds(3);

    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The maximum page size. Kept small so that a transfer does not delay heartbeats on a slow link.</summary>
    private const int MaxPageBytes = 256 << 10;

    /// <summary>The space reserved in a frame for the envelope and the other fields of the message.</summary>
    private const int FrameOverheadBytes = 4 << 10;

    /// <summary>The maximum size of an entry's field tag and length prefix.</summary>
    private const int EntryOverheadBytes = 6;

    private readonly Dictionary<string, PeerState> _peers = new(StringComparer.Ordinal);
    private readonly HashSet<(string Kind, string Name)> _oversizedEntries = [];

    // Initialized from the clock so that responses to a previous process are ignored.
    private long _lastTransferId = time.GetUtcNow().UtcTicks;

    public ConfigStoreState GetState() => new() { IsSynchronized = store.IsSynchronized, Digest = store.Current.Digest };

    public void OnHeartbeat(string name, ConfigStoreState state)
    {
        var isNew = _peers.TryAdd(name, new PeerState());
        var peer = _peers[name];
        if (store.IsShared || (peer.Download is { } download && time.GetElapsedTime(download.RequestTimestamp) < ResponseTimeout))
        {
            return;
        }

        peer.Download = null;
        var digest = store.Current.Digest;
        var completesSync = state.IsSynchronized && !store.IsSynchronized;
        if (state.Digest == digest)
        {
            peer.MismatchTimestamp = null;
            store.Merge([], completesSync);
            return;
        }

        peer.MismatchTimestamp ??= time.GetTimestamp();
        if (isNew || completesSync
            || (time.GetElapsedTime(peer.MismatchTimestamp.Value) >= MismatchThreshold
                && peer.LastMerged != (digest, state.Digest, store.ClockCorrectionCount)))
        {
            peer.Download = new Download(++_lastTransferId);
            RequestPage(name, peer.Download);
        }
    }

    public void OnDisconnected(string name) => _peers.Remove(name);

    public void OnLocalChange(ConfigStoreChanged change)
    {
        if (_peers.Count == 0 || (store.IsShared && change.IsPersisted))
        {
            return;
        }

        // A peer could receive only some of the pages, so a large transaction is left to the next transfer, which is merged at once.
        var pages = Paginate(change.Entries);
        if (change.IsPersisted && pages.Count > 1)
        {
            return;
        }

        foreach (var page in pages.Where(page => page.Count > 0))
        {
            var message = new ConfigEntriesChanged { Entries = { page } };
            foreach (var name in _peers.Keys)
            {
                send(name, message);
            }
        }
    }

    public void Handle(ConfigEntriesChanged message) => store.Merge(message.Entries.Select(FromMessage), completesSync: false);

    public void Handle(string name, ConfigSyncRequest request)
    {
        if (!_peers.TryGetValue(name, out var peer))
        {
            return;
        }

        if (request.Page == 0)
        {
            var isSynchronized = store.IsSynchronized;
            var snapshot = store.Current;
            var state = new ConfigStoreState { IsSynchronized = isSynchronized, Digest = snapshot.Digest };
            peer.Upload = new Upload(request.TransferId, Paginate(snapshot.EntriesAndTombstones), state);
        }

        if (peer.Upload is not { } upload || upload.TransferId != request.TransferId || (uint)request.Page >= upload.Pages.Count)
        {
            return;
        }

        var response = new ConfigSyncResponse
        {
            TransferId = request.TransferId,
            Page = request.Page,
            Entries = { upload.Pages[request.Page] },
        };
        if (request.Page == upload.Pages.Count - 1)
        {
            response.State = upload.State;
            peer.Upload = null;
        }

        send(name, response);
    }

    public void Handle(string name, ConfigSyncResponse response)
    {
        if (_peers.GetValueOrDefault(name) is not { Download: { } download } peer
            || (download.TransferId, download.Page) != (response.TransferId, response.Page))
        {
            return;
        }

        download.Entries.AddRange(response.Entries.Select(FromMessage));
        if (response.State is not { } state)
        {
            download.Page++;
            RequestPage(name, download);
            return;
        }

        // Merge all pages at once, because entries can reference each other.
        store.Merge(download.Entries, completesSync: state.IsSynchronized);
        peer.Download = null;
        peer.MismatchTimestamp = null;
        peer.LastMerged = (store.Current.Digest, state.Digest, store.ClockCorrectionCount);
    }

    private static ConfigEntry FromMessage(ReplicatedConfigEntry entry) =>
        new(entry.Kind, entry.Name, entry.Revision, entry.Author, entry.UpdatedMs, entry.HasBody ? entry.Body : null, entry.ExpiresMs);

    private static ReplicatedConfigEntry ToMessage(ConfigEntry entry)
    {
        var message = new ReplicatedConfigEntry
        {
            Kind = entry.Kind,
            Name = entry.Name,
            Revision = entry.Revision,
            Author = entry.Author,
            UpdatedMs = entry.UpdatedMs,
            ExpiresMs = entry.ExpiresMs,
        };
        if (entry.Body is not null)
        {
            message.Body = entry.Body;
        }

        return message;
    }

    private void RequestPage(string name, Download download)
    {
        download.RequestTimestamp = time.GetTimestamp();
        send(name, new ConfigSyncRequest { TransferId = download.TransferId, Page = download.Page });
    }

    /// <returns>At least one page.</returns>
    private List<List<ReplicatedConfigEntry>> Paginate(IEnumerable<ConfigEntry> entries)
    {
        var maxEntryBytes = maxFrameBytes - FrameOverheadBytes;
        List<List<ReplicatedConfigEntry>> pages = [[]];
        var pageBytes = 0;
        foreach (var entry in entries.Select(ToMessage))
        {
            var bytes = entry.CalculateSize() + EntryOverheadBytes;
            UpdateSizeWarning(entry, isOversized: bytes > maxEntryBytes);
            if (bytes > maxEntryBytes)
            {
                continue;
            }

            if (pageBytes > 0 && pageBytes + bytes > Math.Min(MaxPageBytes, maxEntryBytes))
            {
                pages.Add([]);
                pageBytes = 0;
            }

            pages[^1].Add(entry);
            pageBytes += bytes;
        }

        return pages;
    }

    private void UpdateSizeWarning(ReplicatedConfigEntry entry, bool isOversized)
    {
        if (isOversized ? _oversizedEntries.Add((entry.Kind, entry.Name)) : _oversizedEntries.Remove((entry.Kind, entry.Name)))
        {
            var text = $"{entry.Kind}/{entry.Name} is too large to send to other seeds; reduce its size, or increase "
                + "monitor.cluster.maximum-frame-size on all seeds";
            problems.SetAndLog(SeedProblemKind.General, $"size of {entry.Kind}/{entry.Name}", isOversized ? text : "");
        }
    }

    private sealed class PeerState
    {
        public Download? Download { get; set; }

        public Upload? Upload { get; set; }

        public long? MismatchTimestamp { get; set; }

        /// <summary>The state after the last transfer. No further transfer is needed until it changes.</summary>
        public (ulong Local, ulong Remote, int ClockCorrections)? LastMerged { get; set; }
    }

    private sealed class Download(long transferId)
    {
        public long TransferId => transferId;

        public int Page { get; set; }

        public long RequestTimestamp { get; set; }

        public List<ConfigEntry> Entries { get; } = [];
    }

    private sealed record Upload(long TransferId, List<List<ReplicatedConfigEntry>> Pages, ConfigStoreState State);
}
