using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Nodes;

/// <summary>A node whose blocks are compacted when a test says so.</summary>
public abstract class ArchiveTestBase : IDisposable
{
    protected const long Far = NodeData.T0 + 86_400_000;

    private protected static readonly ArchiveRetention Retention = new(
        TimeSpan.FromHours(24), TimeSpan.FromDays(30), TimeSpan.FromDays(730));

    private SqlHistory? _history;

    private protected NodesBench Bench { get; } = new();

    protected List<string> Warnings { get; } = [];

    private protected SqlHistory History => _history ??= Bench.OpenHistory(Warnings.Add);

    public void Dispose()
    {
        SqliteConnection.ClearAllPools();
        Bench.Dispose();
        GC.SuppressFinalize(this);
    }

    protected async Task<List<string>> Restarted()
    {
        await Bench.Restart();
        Bench.SayHello();
        return await Bench.Answers();
    }

    /// <summary>The number of the last block that the node lets go.</summary>
    protected async Task<long> Allowed(long boundaryMs)
    {
        var to = 0L;
        await NodesBench.Eventually(
            async () => (to = (await Bench.Ask<CompactionLimit>(new GetCompactionLimit("n1", boundaryMs))).ToSequenceNr) > 0);
        return to;
    }

    private protected ArchiveChange? Prepare(long to, long boundaryMs, long nowMs = NodeData.T0 + 86_400_000 - 7_200_000)
    {
        using var session = History.Open();
        var job = new CompactionJob("n1", to, new Dictionary<ulong, MetricSchema> { [NodeData.Schema.Hash] = NodeData.Schema });
        return new NodeCompaction(session, job, Retention, Warnings.Add).Prepare(boundaryMs, nowMs);
    }

    /// <summary>As the archivist does it at that time; gives the number of the last block.</summary>
    protected long Compact(long boundaryMs, long nowMs = NodeData.T0 + 86_400_000 - 7_200_000)
    {
        var to = Allowed(boundaryMs).GetAwaiter().GetResult();
        var change = Prepare(to, boundaryMs, nowMs);
        new ArchiveWriter(History.Database).Write(change!);
        return change!.CompactedTo;
    }

    /// <summary>Samples that the minutes count.</summary>
    protected long Minutes()
    {
        using var session = Bench.OpenHistory(Warnings.Add).Open();
        var column = NodeData.Column("system.cpu.load_average.1m");
        return session
            .Rows("n1", ArchiveTier.Minutes, long.MinValue, long.MaxValue)
            .SelectMany(r => RollupRow.Parser.ParseFrom(r.Data.Span).Runs)
            .SelectMany(r => new RollupRunReader(r, NodeData.Schema).Read(column))
            .Sum(r => (long)r.Count);
    }
}
