using System.Diagnostics;
using System.Globalization;
using ClusterMonitor.Messages;
using ClusterMonitor.Seed.Metrics;
using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Measures the CPU time and allocations needed to read and serialize a query for the last hour. No seed is running, so the results do not
/// represent end-to-end latency.
/// </summary>
internal sealed class HistoryQueryBenchmark(string database)
{
    private const int MaxNodes = 50;
    private const int Iterations = 3000;

    /// <summary>Runs the queries against the database of a stopped seed.</summary>
    public async Task Run()
    {
        var journal = new SqlHistoryStore(HistoryDatabase.CreateSqlite($"Data Source={database}"), Console.WriteLine);
        var nodes = LoadContexts(journal);
        var now = nodes.Max(n => n.NewestTimestampMs) + 1;
        var reader = new HistoryReader(journal, Console.WriteLine);
        var serializer = new MonitorSerializer(null!);
        var (points, bytes) = (0L, 0L);
        var (cpu, allocatedBytes, startTimestamp, collections) = (TimeSpan.Zero, 0L, 0L, 0);
        for (var iteration = -Iterations; iteration < Iterations; iteration++)
        {
            if (iteration == 0)
            {
                (cpu, allocatedBytes, startTimestamp, collections) =
                    (Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes(true), Stopwatch.GetTimestamp(), GC.CollectionCount(0));
                (points, bytes) = (0, 0);
            }

            var node = nodes[(iteration + Iterations) % nodes.Count];
            var query = new HistoryQuery
            {
                Node = node.Name,
                FromMs = now - ArchiveIntervals.HourMs,
                ToMs = now,
                StepMs = 1000,
                Selectors = { new MetricSelector { Metric = "system.cpu.utilization" } },
            };
            var response = (HistoryAnswer)await reader.QueryAsync(query, node);
            points += response.Series[0].TimeMs.Count;
            bytes += serializer.ToBinary(response).Length;
        }

        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{nodes.Average(n => n.JournalRuns.Sum(h => h.Range.To - h.Range.From + 1)):0} blocks in the journal, "
                + $"{points / Iterations} points, "
                + $"{bytes / Iterations / 1024} KB sent: {Stopwatch.GetElapsedTime(startTimestamp).TotalMicroseconds / Iterations:0} us, "
                + $"{(Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / Iterations:0} us CPU, "
                + $"{(GC.GetTotalAllocatedBytes(true) - allocatedBytes) / Iterations / 1024} KB allocated, "
                + $"{(GC.CollectionCount(0) - collections) * 1000.0 / Iterations:0} GCs per 1,000 queries"));
    }

    private static List<HistoryContext> LoadContexts(SqlHistoryStore journal)
    {
        using var session = journal.Open();
        var contexts = new List<HistoryContext>();
        foreach (var id in LoadNodeIds(journal))
        {
            var index = new JournalBlockIndex();
            var lastSequenceNr = 0L;
            foreach (var block in session.ReadBlocks(id, [new SequenceRange(1, long.MaxValue)]))
            {
                lastSequenceNr = block.SequenceNr;
                index.Add(lastSequenceNr, block.Stored.FirstMs, block.Stored.LastMs, block.Stored.LastMs, block.Stored.Block.Length);
            }

            var schemas = session.GetSchemas(id);
            contexts.Add(
                new HistoryContext(id, id, schemas.ToDictionary(s => s.Hash), schemas[0], index.Find(0, long.MaxValue, lastSequenceNr), [])
                {
                    OldestTimestampMs = index.FirstTimestampMs,
                    NewestTimestampMs = index.LastTimestampMs,
                    NowMs = index.LastTimestampMs,
                });
        }

        return contexts;
    }

    private static List<string> LoadNodeIds(SqlHistoryStore journal)
    {
        using var connection = journal.Database.Open();
        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT node_id FROM history_node_schema GROUP BY node_id LIMIT {MaxNodes}";
        using var reader = command.ExecuteReader();
        var ids = new List<string>();
        while (reader.Read())
        {
            ids.Add(reader.GetString(0));
        }

        return ids;
    }
}
