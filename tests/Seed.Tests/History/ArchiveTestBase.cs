using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.History;

/// <summary>Base class for tests that trigger compaction of a node's blocks manually.</summary>
public abstract class ArchiveTestBase : IDisposable
{
    protected const long NextDayMs = NodeTestData.T0 + 86_400_000;

    private protected static readonly ArchiveRetention Retention = new(
        TimeSpan.FromHours(24), TimeSpan.FromDays(30), TimeSpan.FromDays(730));

    private SqlHistoryStore? _history;

    private protected NodeRegistryHarness Harness { get; } = new();

    protected List<string> Warnings { get; } = [];

    protected MetricSchema CompactionSchema { get; set; } = NodeTestData.Schema;

    protected int MaxDecodedValues { get; set; } = SampleBlock.MaxValues;

    private protected SqlHistoryStore History => _history ??= Harness.OpenHistory(Warnings.Add);

    public void Dispose()
    {
        SqlitePools.Clear(Harness.DatabasePath);
        Harness.Dispose();
        GC.SuppressFinalize(this);
    }

    protected async Task<List<string>> RestartAndQueryAsync()
    {
        await Harness.RestartAsync();
        Harness.ConnectAgent();
        return await Harness.QueryAllTiersAsync();
    }

    /// <summary>Returns the sequence number of the last block that may be compacted.</summary>
    protected async Task<long> WaitForCompactionLimitAsync(long boundaryMs)
    {
        var toSequenceNr = 0L;
        await NodeRegistryHarness.WaitUntilAsync(
            async () =>
                (toSequenceNr = (await Harness.AskAsync<CompactionLimit>(new GetCompactionLimit("n1", boundaryMs))).ToSequenceNr) > 0);
        return toSequenceNr;
    }

    private protected ArchiveChange? PrepareCompaction(
        long toSequenceNr, long boundaryMs, long nowMs = NodeTestData.T0 + 86_400_000 - 7_200_000)
    {
        using var session = History.Open();
        var job = new CompactionJob("n1", toSequenceNr, SchemaLog.Create([CompactionSchema]));
        return new NodeCompactor(session, job, Retention, Warnings.Add) { MaxDecodedValues = MaxDecodedValues }
            .CreateChange(boundaryMs, nowMs, nowMs);
    }

    /// <summary>Runs the same steps as the compactor and returns the sequence number of the last compacted block.</summary>
    protected long Compact(long boundaryMs, long nowMs = NodeTestData.T0 + 86_400_000 - 7_200_000)
    {
        var toSequenceNr = WaitForCompactionLimitAsync(boundaryMs).GetAwaiter().GetResult();
        var change = PrepareCompaction(toSequenceNr, boundaryMs, nowMs);
        new ArchiveWriter(History.Database).Write(change!);
        return change!.CompactedToSequenceNr;
    }

    protected long CountMinuteRollupSamples()
    {
        using var session = Harness.OpenHistory(Warnings.Add).Open();
        var column = NodeTestData.IndexOf("system.cpu.load_average.1m");
        return session
            .ReadRows("n1", ArchiveTier.Minutes, long.MinValue, long.MaxValue)
            .SelectMany(r => RollupRow.Parser.ParseFrom(r.Data.Span).Runs)
            .SelectMany(r => new RollupRunReader(r, NodeTestData.Schema).Read(column))
            .Sum(r => (long)r.Count);
    }
}
