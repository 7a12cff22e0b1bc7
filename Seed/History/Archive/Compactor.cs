using System.Data.Common;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.History.Archive;

/// <summary>Configures archive compaction and retention.</summary>
/// <param name="GetRetention">Returns the retention periods, which can change at run time.</param>
internal sealed record ArchiveSettings(Func<ArchiveRetention> GetRetention)
{
    /// <summary>The length of the clock-aligned time windows in which blocks are compacted.</summary>
    public TimeSpan CompactionInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How long to wait after a window ends before compacting it, so that its last blocks have arrived.</summary>
    public TimeSpan GracePeriod { get; init; } = TimeSpan.FromMinutes(6);

    /// <summary>The interval between checks for pending compactions.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The minimum interval between compactions of a node that keeps sending late blocks.</summary>
    public TimeSpan MinRecompactionInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The fraction of one CPU core that compaction uses unless it needs more to meet its deadline.</summary>
    public double TargetCpuFraction { get; init; } = 0.25;

    /// <summary>Returns whether the seed is behind with its input, which is more urgent than the deadline of a pass.</summary>
    public Func<bool> IsSeedBehind { get; init; } = () => false;
}

/// <summary>
/// Moves stored blocks into the archive, one node at a time, on a throttled background thread. Each node is then notified of the blocks
/// that it can delete from its journal. On failure, the blocks remain in the journal and compaction is retried.
/// </summary>
internal sealed class Compactor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The factor by which the windows of a node shrink after its compaction has run out of memory.</summary>
    private const int RetryWindowDivisor = 4;

    private static readonly TimeSpan InitialPollDelay = TimeSpan.FromSeconds(20);

    private readonly ArchiveSettings _settings;
    private readonly ICanTell _nodeRegistry;
    private readonly ICanTell _fleet;
    private readonly SeedProblemRegistry _problems;
    private readonly SqlHistoryStore _history;
    private readonly ArchiveWriter _writer;
    private readonly ArchiveMaintenance _maintenance;
    private readonly ClockMonitor _clock;
    private readonly CompactionProgress _progress;
    private readonly Queue<string> _pendingNodeIds = [];
    private readonly Queue<string> _urgentNodeIds = [];
    private readonly Dictionary<string, long> _lastCompactedMs = [];
    private readonly Dictionary<string, long> _lastExpirationMs = [];
    private readonly HashSet<string> _removedNodeIds = [];
    private readonly Dictionary<string, Failure> _failures = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private string? _currentNodeId;
    private long _passBoundaryMs;
    private bool _isUrgent;
    private bool _isPartial;
    private bool _isPassLate;

    public Compactor(
        ArchiveSettings settings, ICanTell nodes, ICanTell fleet, SqlHistoryStore history, ClockMonitor clock, SeedProblemRegistry problems)
    {
        _settings = settings;
        _nodeRegistry = nodes;
        _fleet = fleet;
        _problems = problems;
        _history = history;
        _writer = new ArchiveWriter(history.Database);
        _maintenance = new ArchiveMaintenance(settings, history.Database, _writer, Context, _log);
        _clock = clock;
        _progress = new CompactionProgress(settings, clock);
        Receive<Poll>(_ =>
        {
            PublishLag(_progress.IsLagging);
            _nodeRegistry.Tell(new GetNodeIds(), Self);
        });
        Receive<NodeIdsResponse>(ids => ScheduleCompactions(ids.Ids));
        Receive<CompactionRequested>(request => ScheduleUrgentCompaction(request.NodeId));
        Receive<CompactionLimit>(StartCompaction);
        Receive<NodeMoved>(_ => ProcessNextNode(), moved => moved.NodeId == _currentNodeId);
        Receive<CompactionResult>(OnCompactionFinished);
        Receive<RequestTimedOut>(_ => ProcessNextNode());
        Receive<ResumeCompaction>(_ => ProcessNextNode());
        Receive<NodeRemoved>(removed => DeleteNodeArchive(removed.NodeId));
        Receive<ArchiveMaintenance.RetryDelete>(retry =>
        {
            // Skip the retry if the node has rejoined, because the archive may contain its new data.
            if (!_lastCompactedMs.ContainsKey(retry.NodeId))
            {
                DeleteNodeArchive(retry.NodeId);
            }
        });
        Receive<ArchiveMaintenance.SizeQueryFailed>(failure => _log.Debug("Failed to determine the history size: {Error}", failure.Reason));
        Receive<HistorySizeReport>(report => _fleet.Tell(report, Self));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private long CompactionBoundaryMs =>
        ArchiveIntervals.Floor(NowMs - (long)_settings.GracePeriod.TotalMilliseconds, (long)_settings.CompactionInterval.TotalMilliseconds);

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CompactionRequested));
        Timers.StartPeriodicTimer(nameof(Poll), new Poll(), _settings.PollInterval < InitialPollDelay
            ? _settings.PollInterval
            : InitialPollDelay, _settings.PollInterval);
    }

    /// <summary>A restarted compactor does not know the failures, so it could never clear their warning.</summary>
    protected override void PostStop()
    {
        _failures.Clear();
        PublishWarning();
        PublishLag(isLagging: false);
    }

    private void PublishLag(bool isLagging)
    {
        var text = $"history compaction is more than {CompactionProgress.MaxLag.TotalHours} hours behind; "
            + "check the seed log for storage errors, or give the seed more CPU time, before unarchived samples expire";
        _problems.SetAndLog(SeedProblemKind.General, "compaction lag", isLagging ? text : "");
    }

    /// <summary>All nodes become due when a window ends, so that they form one pass with one deadline.</summary>
    private bool IsDue(string nodeId) => !IsRecent(_lastCompactedMs, nodeId, _settings.MinRecompactionInterval)
        || _lastCompactedMs[nodeId] < CompactionBoundaryMs + _settings.GracePeriod.TotalMilliseconds;

    // A time in the future was recorded while the clock was ahead.
    private bool IsRecent(Dictionary<string, long> timesMs, string nodeId, TimeSpan maxAge) =>
        timesMs.TryGetValue(nodeId, out var timeMs) && Math.Abs(NowMs - timeMs) < maxAge.TotalMilliseconds;

    private void ScheduleUrgentCompaction(string nodeId)
    {
        if (!_urgentNodeIds.Contains(nodeId))
        {
            _urgentNodeIds.Enqueue(nodeId);
        }

        if (_currentNodeId is null)
        {
            ProcessNextNode();
        }
    }

    private void ScheduleCompactions(IReadOnlyList<string> ids)
    {
        _maintenance.ReportSizeIfDue(ids, NowMs);
        _progress.SetNodes(ids);
        foreach (var stoppedId in _lastCompactedMs.Keys.Except(ids).ToList())
        {
            _lastCompactedMs.Remove(stoppedId);
            _lastExpirationMs.Remove(stoppedId);
            ClearFailure(stoppedId);
        }

        // A pass that is still running when a window ends is extended. Otherwise, the other nodes would wait for its deadline.
        var isPassRunning = (_currentNodeId is not null && !_isUrgent) || _pendingNodeIds.Count > 0;
        if (isPassRunning && _passBoundaryMs == CompactionBoundaryMs)
        {
            return;
        }

        _passBoundaryMs = CompactionBoundaryMs;
        _progress.BeginPass();
        foreach (var id in ids.Where(IsDue).Except(_pendingNodeIds).ToList())
        {
            _pendingNodeIds.Enqueue(id);
        }

        if (_currentNodeId is not null)
        {
            return;
        }

        if (_pendingNodeIds.Count == 0)
        {
            _maintenance.StartSpaceReclamation();
        }

        ProcessNextNode();
    }

    private void ProcessNextNode()
    {
        Timers.Cancel(nameof(RequestTimedOut));
        _currentNodeId = null;
        _removedNodeIds.Clear(); // No writes are in flight, so the removed nodes no longer need to be tracked.

        // The queues alternate, so that urgent requests cannot starve the other nodes.
        _isUrgent = _urgentNodeIds.Count > 0 && (!_isUrgent || _pendingNodeIds.Count == 0);
        var queue = _isUrgent ? _urgentNodeIds : _pendingNodeIds;
        if (queue.TryDequeue(out var id))
        {
            _currentNodeId = id;
            Timers.StartSingleTimer(nameof(RequestTimedOut), new RequestTimedOut(), ResponseTimeout);
            _nodeRegistry.Tell(new GetCompactionLimit(id, _isUrgent ? long.MaxValue : CompactionBoundaryMs), Self);
        }

        // On a busy seed, waiting for a snapshot takes longer than compacting the node.
        if (_isPassLate && _pendingNodeIds.TryPeek(out var nextId))
        {
            _nodeRegistry.Tell(new PrepareCompaction(nextId, CompactionBoundaryMs), Self);
        }
    }

    private void StartCompaction(CompactionLimit limit)
    {
        if (limit.NodeId != _currentNodeId)
        {
            return;
        }

        Timers.Cancel(nameof(RequestTimedOut));
        _isPartial = limit.IsPartial;
        var boundaryMs = CompactionBoundaryMs;
        if (limit.ToSequenceNr == 0 && IsRecent(_lastExpirationMs, limit.NodeId, TimeSpan.FromHours(1)))
        {
            OnCompactionFinished(new CompactionResult(limit.NodeId, boundaryMs, 0, false, TimeSpan.Zero, null));
            return;
        }

        _lastExpirationMs[limit.NodeId] = NowMs;
        var retentionMs = _clock.GetRetentionTimeMs();
        CompactAsync(new CompactionJob(limit.NodeId, limit.ToSequenceNr, limit.Schemas), boundaryMs, retentionMs, _log)
            .PipeTo(Self, Self, null, e => new CompactionResult(limit.NodeId, boundaryMs, 0, false, TimeSpan.Zero, e));
    }

    private async Task<CompactionResult> CompactAsync(CompactionJob job, long boundaryMs, long retentionMs, ILoggingAdapter log)
    {
        var retention = _settings.GetRetention().RelativeTo(retentionMs, _clock);
        var blocksBeforeMs = _isUrgent ? long.MaxValue : boundaryMs;
        var maxValues = NodeCompactor.DefaultMaxDecodedValues;
        if (_failures.GetValueOrDefault(job.NodeId) is { IsOutOfMemory: true })
        {
            maxValues /= RetryWindowDivisor;
        }

        var startTimestamp = _clock.GetTimestamp();
        var (change, hasMore, previousSequenceNr) = await RunOnThread(() =>
        {
            using var session = _history.Open();
            var corruptBlocks = session.CorruptBlockCount;
            var hasSkippedData = false;
            var compaction = new NodeCompactor(session, job, retention, text =>
            {
                hasSkippedData = true;
                log.Warning("{Text}", text);
            })
            {
                MaxDecodedValues = maxValues,
            };
            var result = compaction.CreateChange(blocksBeforeMs, NowMs, retentionMs);
            if (hasSkippedData || session.CorruptBlockCount > corruptBlocks)
            {
                _nodeRegistry.Tell(new NodeHistoryFailed(job.NodeId, "compaction skipped some data; see the seed log"), ActorRefs.NoSender);
            }

            return (result, compaction.HasMore, session.GetCompactedSequenceNr(job.NodeId));
        }).ConfigureAwait(false);

        _writer.Write(change ?? NodeCompactor.CreateExpirationChange(job.NodeId, retention, retentionMs));
        _writer.MigrateSchemas(job.NodeId, _history);
        _writer.ReclaimSpace(maxPages: 256);
        return new CompactionResult(
            job.NodeId,
            boundaryMs,
            change?.CompactedToSequenceNr ?? previousSequenceNr,
            hasMore,
            _clock.GetElapsedTime(startTimestamp),
            null);
    }

    /// <summary>On a busy seed, a low-priority thread mostly waits for a core, so it could not finish a large fleet.</summary>
    private Task<T> RunOnThread<T>(Func<T> work) =>
        _isPassLate && !_settings.IsSeedBehind() ? DedicatedThread.Run(work) : LowPriorityThread.Run(work);

    private void OnCompactionFinished(CompactionResult result)
    {
        if (result.Error is { } exception)
        {
            RecordFailure(result.NodeId, exception);
        }
        else
        {
            ClearFailure(result.NodeId);
            if (result.ToSequenceNr > 0 && !_removedNodeIds.Contains(result.NodeId))
            {
                var archivedBeforeMs = result.HasMore || _isPartial ? long.MinValue : result.CompactionBoundaryMs;
                _nodeRegistry.Tell(new CompactionCompleted(result.NodeId, result.ToSequenceNr, archivedBeforeMs), Self);
            }

            if (result.HasMore && _isUrgent)
            {
                ScheduleUrgentCompaction(result.NodeId);
            }
            else if (result.HasMore)
            {
                _pendingNodeIds.Enqueue(result.NodeId);
            }
            else
            {
                _lastCompactedMs[result.NodeId] = NowMs;
                if (!_isPartial)
                {
                    _progress.OnNodeUpToDate(result.NodeId);
                }
            }
        }

        if (_removedNodeIds.Remove(result.NodeId))
        {
            DeleteNodeArchive(result.NodeId);
        }

        var delay = _progress.GetDelay(result.Duration, _pendingNodeIds.Count);
        _isPassLate = _progress.IsLate(result.Duration, _pendingNodeIds.Count);
        Timers.StartSingleTimer(
            nameof(ResumeCompaction), new ResumeCompaction(), delay > TimeSpan.Zero ? delay : TimeSpan.FromMilliseconds(1));
    }

    private void RecordFailure(string nodeId, Exception exception)
    {
        // Log each distinct error once, regardless of how many nodes are affected.
        var error = DatabaseErrors.Describe(exception);
        if (!_failures.Values.Any(failure => failure.Reason == error))
        {
            var unexpected = exception is DbException or InvalidDataException ? null : exception;
            _log.Error(unexpected, "Failed to compact history for node {Node}; will retry: {Error}", nodeId, error);
        }

        _failures[nodeId] = new Failure(error, exception is OutOfMemoryException);
        PublishWarning();
        _nodeRegistry.Tell(new NodeHistoryFailed(nodeId, $"compaction failed: {error}"), Self);
        _lastCompactedMs[nodeId] = NowMs;

        // A database error probably affects all nodes, so the others wait for the next poll.
        if (exception is DbException && !_isUrgent)
        {
            _pendingNodeIds.Clear();
        }
    }

    private void ClearFailure(string nodeId)
    {
        if (_failures.Remove(nodeId))
        {
            PublishWarning();
        }
    }

    private void PublishWarning()
    {
        var text = _failures.Count == 0
            ? ""
            : $"history compaction failed for {Quantity.FormatCount(_failures.Count, "node")}: {_failures.Values.First().Reason}";
        _problems.Set(SeedProblemKind.Notice, "compaction", text);
    }

    private void DeleteNodeArchive(string nodeId)
    {
        _lastCompactedMs.Remove(nodeId);
        _lastExpirationMs.Remove(nodeId);
        ClearFailure(nodeId);
        if (nodeId == _currentNodeId)
        {
            // A compaction may still be writing rows for this node, so delete again after it completes.
            _removedNodeIds.Add(nodeId);
        }

        _maintenance.StartDeletion(nodeId);
    }

    private sealed record Failure(string Reason, bool IsOutOfMemory);

    private sealed record Poll;

    private sealed record RequestTimedOut;

    private sealed record ResumeCompaction;

    private sealed record CompactionResult(
        string NodeId, long CompactionBoundaryMs, long ToSequenceNr, bool HasMore, TimeSpan Duration, Exception? Error);
}
