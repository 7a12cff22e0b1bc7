using System.Data.Common;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>How the archive is kept.</summary>
/// <param name="Retention">How long seconds, minutes and hours are kept.</param>
internal sealed record ArchiveSettings(ArchiveRetention Retention)
{
    /// <summary>With a shared database: overrides <see cref="Retention"/>, and may change while the seed runs.</summary>
    public Func<ArchiveRetention>? SharedRetention { get; init; }

    public ArchiveRetention CurrentRetention => SharedRetention?.Invoke() ?? Retention;

    /// <summary>Blocks are moved in spans of this, by the clock.</summary>
    public TimeSpan Every { get; init; } = TimeSpan.FromHours(1);

    /// <summary>A span is compacted this long after it ended: by then its last blocks are there.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromMinutes(6);

    /// <summary>Interval of checks for work.</summary>
    public TimeSpan Round { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A node that sends what is late is compacted no more often than this.</summary>
    public TimeSpan AgainAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The share of a core that compaction may take.</summary>
    public double Share { get; init; } = 0.25;
}

/// <summary>
/// Moves stored blocks into the archive: asks one node after the other how far it may go, works in the background with
/// pauses, and tells the node which blocks its journal may delete. When it fails nothing is lost: the blocks stay where they are, and it
/// retries.
/// </summary>
internal sealed class Compactor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private const long SizeEveryMs = 300_000;

    private static readonly TimeSpan ForgetAgainAfter = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan FirstLook = TimeSpan.FromSeconds(20);

    private readonly ArchiveSettings _settings;
    private readonly ICanTell _nodes;
    private readonly ICanTell _fleet;
    private readonly SqlHistory _history;
    private readonly ArchiveWriter _writer;
    private readonly TimeProvider _clock;
    private readonly Queue<string> _waiting = [];
    private readonly Dictionary<string, long> _doneMs = [];
    private readonly Dictionary<string, long> _expiredMs = [];
    private readonly HashSet<string> _forgotten = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private string? _current;
    private Task _tidying = Task.CompletedTask;
    private string _trouble = "";
    private long? _sizedMs;

    /// <summary>Makes the archivist.</summary>
    public Compactor(ArchiveSettings settings, ICanTell nodes, ICanTell fleet, SqlHistory history, TimeProvider clock)
    {
        _settings = settings;
        _nodes = nodes;
        _fleet = fleet;
        _history = history;
        _writer = new ArchiveWriter(history.Database);
        _clock = clock;
        Receive<Look>(_ => _nodes.Tell(new GetNodeIds(), Self));
        Receive<NodeIds>(ids => Plan(ids.Ids));
        Receive<CompactionLimit>(Begin);
        Receive<NodeMoved>(_ => Next(), moved => moved.NodeId == _current);
        Receive<Worked>(Finish);
        Receive<Overdue>(_ => Next());
        Receive<GoOn>(_ => Next());
        Receive<NodeRemoved>(removed => Forget(removed.NodeId));
        Receive<ForgetAgain>(again =>
        {
            // Unless it is back: then what is there may be its new life's.
            if (!_doneMs.ContainsKey(again.NodeId))
            {
                Forget(again.NodeId);
            }
        });
        Receive<Unsized>(unsized => _log.Debug("The size of the history is not known now: {Why}", unsized.Why));
        Receive<HistorySized>(sized => _fleet.Tell(sized, Self));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private long BoundaryMs => ArchiveTimes.Floor(NowMs - (long)_settings.Grace.TotalMilliseconds, (long)_settings.Every.TotalMilliseconds);

    /// <inheritdoc/>
    protected override void PreStart() =>
        Timers.StartPeriodicTimer(nameof(Look), new Look(), _settings.Round < FirstLook ? _settings.Round : FirstLook, _settings.Round);

    private void Plan(IReadOnlyList<string> ids)
    {
        Size(ids);
        if (_current is not null || _waiting.Count > 0)
        {
            return;
        }

        var again = NowMs - (long)_settings.AgainAfter.TotalMilliseconds;
        foreach (var id in ids.Where(id => _doneMs.GetValueOrDefault(id, long.MinValue) <= again))
        {
            _waiting.Enqueue(id);
        }

        if (_waiting.Count == 0 && _tidying.IsCompleted)
        {
            Tidy();
        }

        Next();
    }

    /// <summary>
    /// All is compacted, and the journals let go of what is archived in their own time: each minute the file is made as small as it can be.
    /// </summary>
    private void Tidy()
    {
        var writer = _writer;
        var log = _log;
        _tidying = Task.Run(() =>
        {
            try
            {
                while (writer.GiveBack(pages: 256))
                {
                }

                writer.EmptyLog();
            }
            catch (DbException e)
            {
                log.Debug("Free space is given back later: {Why}", e.Message);
            }
        });
    }

    private void Size(IReadOnlyList<string> ids)
    {
        if (_sizedMs is { } last && NowMs - last < SizeEveryMs && NowMs >= last)
        {
            return;
        }

        _sizedMs = NowMs;
        var writer = _writer;
        var database = _history.Database;
        var retention = _settings.CurrentRetention;
        Task.Run(() => new HistorySized(writer.Bytes(), ArchiveForecast.Expect(database, ids, retention)))
            .PipeTo(Self, Self, null, e => new Unsized(e.Message));
    }

    private void Next()
    {
        Timers.Cancel(nameof(Overdue));
        _current = null;
        _forgotten.Clear(); // no work for them is on the way
        if (_waiting.TryDequeue(out var id))
        {
            _current = id;
            Timers.StartSingleTimer(nameof(Overdue), new Overdue(), Patience);
            _nodes.Tell(new GetCompactionLimit(id, BoundaryMs), Self);
        }
    }

    private void Begin(CompactionLimit may)
    {
        if (may.NodeId != _current)
        {
            return;
        }

        Timers.Cancel(nameof(Overdue));
        var boundary = BoundaryMs;
        if (may.ToSequenceNr == 0 && _expiredMs.GetValueOrDefault(may.NodeId, long.MinValue) > NowMs - ArchiveTimes.HourMs)
        {
            Finish(new Worked(may.NodeId, boundary, 0, false, TimeSpan.Zero, null));
            return;
        }

        _expiredMs[may.NodeId] = NowMs;
        WorkAsync(new CompactionJob(may.NodeId, may.ToSequenceNr, may.Schemas), boundary, NowMs, _log)
            .PipeTo(Self, Self, null, e => new Worked(may.NodeId, boundary, 0, false, TimeSpan.Zero, e));
    }

    private async Task<Worked> WorkAsync(CompactionJob job, long boundaryMs, long nowMs, ILoggingAdapter log)
    {
        var began = _clock.GetTimestamp();
        var (change, more, before) = await BackgroundThread.Run(() =>
        {
            using var session = _history.Open();
            var compaction = new NodeCompaction(session, job, _settings.CurrentRetention, text => log.Warning("{Text}", text));
            return (compaction.Prepare(boundaryMs, nowMs), compaction.IsMore, session.CompactedTo(job.NodeId));
        }).ConfigureAwait(false);

        _writer.Write(change ?? NodeCompaction.Expire(job.NodeId, _settings.CurrentRetention, nowMs));
        _writer.GiveBack(pages: 256);
        return new Worked(job.NodeId, boundaryMs, change?.CompactedTo ?? before, more, _clock.GetElapsedTime(began), null);
    }

    private void Finish(Worked worked)
    {
        if (worked.Trouble is { } trouble)
        {
            // Once for each kind of trouble, however many nodes have it.
            var why = DatabaseErrors.Explain(trouble);
            if (why != _trouble)
            {
                _log.Error("History of {Node} is not compacted, it stays as it came and is tried again: {Why}", worked.NodeId, why);
            }

            _trouble = why;
            _fleet.Tell(new WarningRaised(SeedPaths.Archive, $"history is not compacted: {why}"), Self);
            if (trouble is not (DbException or InvalidDataException))
            {
                _log.Error(trouble, "Compaction failed: {Why}", trouble.Message);
            }

            _doneMs[worked.NodeId] = NowMs;
            _waiting.Clear();
        }
        else
        {
            if (_trouble.Length > 0)
            {
                _trouble = "";
                _fleet.Tell(new WarningRaised(SeedPaths.Archive, ""), Self);
            }

            if (worked.ToSequenceNr > 0 && !_forgotten.Contains(worked.NodeId))
            {
                _nodes.Tell(new Compacted(worked.NodeId, worked.ToSequenceNr, worked.IsMore ? long.MinValue : worked.BoundaryMs), Self);
            }

            if (worked.IsMore)
            {
                _waiting.Enqueue(worked.NodeId);
            }
            else
            {
                _doneMs[worked.NodeId] = NowMs;
            }
        }

        if (_forgotten.Remove(worked.NodeId))
        {
            Forget(worked.NodeId);
        }

        // The pause makes it a share of a core.
        var pause = worked.Took * ((1 / _settings.Share) - 1);
        Timers.StartSingleTimer(nameof(GoOn), new GoOn(), pause > TimeSpan.Zero ? pause : TimeSpan.FromMilliseconds(1));
    }

    private void Forget(string nodeId)
    {
        _doneMs.Remove(nodeId);
        _expiredMs.Remove(nodeId);
        if (nodeId == _current)
        {
            // Its rows may be on the way: again when they are there.
            _forgotten.Add(nodeId);
        }

        var writer = _writer;
        var log = _log;
        var self = Self;
        var scheduler = Context.System.Scheduler;
        _ = Task.Run(() =>
        {
            try
            {
                writer.Forget(nodeId);
                while (writer.GiveBack(pages: 1000))
                {
                }
            }
            catch (Exception e) when (e is DbException or InvalidDataException)
            {
                log.Error("The archive of {Node} could not be deleted, it is tried again: {Why}", nodeId, DatabaseErrors.Explain(e));
                scheduler.ScheduleTellOnce(ForgetAgainAfter, self, new ForgetAgain(nodeId), ActorRefs.NoSender);
            }
        });
    }

    private sealed record Look;

    private sealed record Unsized(string Why);

    private sealed record ForgetAgain(string NodeId);

    private sealed record Overdue;

    private sealed record GoOn;

    private sealed record Worked(string NodeId, long BoundaryMs, long ToSequenceNr, bool IsMore, TimeSpan Took, Exception? Trouble);
}
