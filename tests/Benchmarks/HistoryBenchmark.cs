using System.Diagnostics;
using System.Globalization;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.History.Archive;
using Google.Protobuf;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Measures the storage size of history and the cost of ingesting, compacting and querying it. Nodes derived from a recording send live
/// samples and blocks to an in-process seed, which runs the production persistence, compaction and rollup code and is queried the way a
/// dashboard queries it.
/// </summary>
internal sealed class HistoryBenchmark(SeriesSource source, string folder, int nodes, int seconds)
{
    private const int SamplesPerBlock = 10;
    private const int BatchSeconds = 300;
    private const int Iterations = 200;
    private const long HourMs = 3_600_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly string _database = Path.Combine(folder, "journal.db");

    // The samples are recent and in the past, so that a real seed can serve them without deleting them first.
    private readonly long _startMs = ((TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - (seconds * 1000L)) / HourMs - 1) * HourMs;
    private readonly NodeSeries[] _series = [.. Enumerable.Range(0, nodes).Select(n => source.CreateNodeSeries(n, seconds))];
    private TimeSpan _ingestCpu;
    private TimeSpan _compactionCpu;
    private TimeSpan _cpuBeforeLastHour;
    private int _lastHourSeconds;
    private double _uncompactedBytes;
    private double _uncompactedSamples;

    private double TotalSamples => (double)nodes * seconds * source.ValuesPerSecond;

    private long EndMs => _startMs + (seconds * 1000L);

    public async Task Run()
    {
        Log(
            $"{nodes} nodes, {seconds} s, {source.ValuesPerSecond} values/s: {TotalSamples / 1e6:0.0} M samples from a "
                + $"{source.Times.Length} s recording");
        var seed = InProcessSeed.Start(_database, new ManualWallClock(_startMs), text => Log(text));
        await seed.Join(Enumerable.Range(0, nodes).Select(GetNodeId), source.Schema);
        var emptySize = GetDatabaseSize();
        for (var second = 0; second < seconds; second += BatchSeconds)
        {
            if (second % 3600 == 0)
            {
                (_cpuBeforeLastHour, _lastHourSeconds) = (_ingestCpu + _compactionCpu, seconds - second);
            }

            await Send(seed, second, Math.Min(BatchSeconds, seconds - second));
            if ((second + BatchSeconds) % 3600 == 0 || second + BatchSeconds >= seconds)
            {
                if (_uncompactedBytes == 0)
                {
                    _uncompactedBytes = GetDatabaseSize() - emptySize;
                }

                if (_uncompactedSamples == 0)
                {
                    _uncompactedSamples = (double)nodes * Math.Min(seconds, second + BatchSeconds) * source.ValuesPerSecond;
                }

                if (second + BatchSeconds >= seconds)
                {
                    await MeasureQuery(seed, "last hour at 1 s, before compaction", HourMs, 1000, useLatestRange: true);
                }

                await Compact(seed);
            }
        }

        Log($"ingestion (live view, rates, durable commit, ack): {FormatCost(_ingestCpu)}");
        Log($"compaction (hourly archives, rollups, journal cleanup): {FormatCost(_compactionCpu)}");
        Log($"total: {FormatCost(_ingestCpu + _compactionCpu)}");
        Log(
            "total for the last hour (after JIT warm-up): "
                + FormatCost(_ingestCpu + _compactionCpu - _cpuBeforeLastHour, (double)nodes * _lastHourSeconds * source.ValuesPerSecond));
        Log($"size before compaction: {_uncompactedBytes / _uncompactedSamples:0.000} B/sample, including the WAL");
        Log(
            $"size after compaction: {GetDatabaseSize() / TotalSamples:0.000} B/sample, "
                + $"including the WAL ({GetTierBytesPerSample(0):0.000} raw summary, "
                + $"{GetTierBytesPerSample(1):0.000} raw detail, {GetTierBytesPerSample(2):0.000} minute rollups, "
                + $"{GetTierBytesPerSample(3):0.000} hourly rollups, {GetFreeBytesPerSample():0.000} free)");
        await MeasureQueries(seed);
        await seed.Stop();
    }

    private async Task Send(InProcessSeed seed, int from, int count)
    {
        var batches = Enumerable
            .Range(0, count / SamplesPerBlock)
            .Select(round =>
                Enumerable.Range(0, nodes).AsParallel().AsOrdered().Select(n => CreateBatch(n, from + (round * SamplesPerBlock))).ToArray())
            .ToArray();
        GC.Collect();
        var cpu = Environment.CpuUsage.TotalTime;
        for (var round = 0; round < batches.Length; round++)
        {
            seed.Clock.NowMs = _startMs + ((from + ((round + 1) * SamplesPerBlock)) * 1000L);
            await seed.Send(batches[round]);
        }

        _ingestCpu += Environment.CpuUsage.TotalTime - cpu;
    }

    private AgentBatch CreateBatch(int node, int from)
    {
        var samples = _series[node].GetSamples(from, SamplesPerBlock, _startMs);
        var live = samples.Select(s =>
        {
            var sample = new LiveSample
            {
                NodeId = GetNodeId(node),
                Incarnation = 7,
                SchemaHash = source.Schema.Hash,
                TimeMs = s.TimeMs,
                SentMs = s.TimeMs,
            };
            sample.Values.Add(s.Values);
            sample.Processes.Add(
                s.Processes.Select(p => new ProcessEntry
                {
                    Pid = p.Pid,
                    CpuPermyriad = p.CpuPermyriad,
                    ResidentBytes = p.ResidentBytes,
                    Threads = p.Threads,
                }));
            return sample;
        });
        var block = new BlockOffered
        {
            NodeId = GetNodeId(node),
            Incarnation = 7,
            Sequence = (from / SamplesPerBlock) + 1,
            FirstMs = samples[0].TimeMs,
            LastMs = samples[^1].TimeMs,
            Samples = samples.Length,
            SchemaHash = source.Schema.Hash,
            Block = ByteString.CopyFrom(SampleBlock.Encode(source.Schema, samples)),
        };
        return new AgentBatch([.. live], block);
    }

    /// <summary>Advances the clock past the end of the hour and waits until the compactor has archived that hour.</summary>
    private async Task Compact(InProcessSeed seed)
    {
        var cpu = Environment.CpuUsage.TotalTime;
        var originalTimeMs = seed.Clock.NowMs;
        seed.Clock.NowMs = ArchiveIntervals.Floor(originalTimeMs + HourMs - 1, HourMs) + (7 * 60_000);

        // The first event of each node is its schema. The query avoids columns stored after the message column, because reading them would
        // load the messages. The clock keeps advancing because the compactor revisits a node only after ten minutes.
        await WaitUntilAsync(() =>
        {
            seed.Clock.NowMs += 15_000;
            return ExecuteScalar("SELECT EXISTS (SELECT 1 FROM journal WHERE deleted = FALSE AND sequence_number > 1)") == 0;
        });

        // The database reaches its minimum size once the write-ahead log is truncated.
        await WaitUntilAsync(() => new FileInfo(_database + "-wal") is not { Exists: true, Length: > 0 });
        seed.Clock.NowMs = originalTimeMs;
        _compactionCpu += Environment.CpuUsage.TotalTime - cpu;
    }

    private static async Task WaitUntilAsync(Func<bool> condition)
    {
        using var cts = new CancellationTokenSource(Timeout);
        using var pollTimer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!condition())
        {
            await pollTimer.WaitForNextTickAsync(cts.Token);
        }
    }

    private async Task MeasureQueries(InProcessSeed seed)
    {
        var random = new Random(7);
        seed.Clock.NowMs = EndMs;
        await MeasureQuery(seed, "one hour at 1 s", HourMs, 1000, useLatestRange: false);
        await MeasureQuery(seed, "full range at 1 min", seconds * 1000L, 60_000, useLatestRange: true);
        await MeasureQuery(seed, "full range at 1 h", seconds * 1000L, HourMs, useLatestRange: true);
        string[] all = [.. Enumerable.Range(0, nodes).Select(GetNodeId)];
        await Measure(
            $"{nodes} nodes, point-in-time query",
            Iterations / 10,
            async () => await seed.History.ReadAtAsync(all, _startMs + 30_000 + random.NextInt64((seconds * 1000L) - 30_000)));
    }

    private Task MeasureQuery(InProcessSeed seed, string description, long rangeMs, long stepMs, bool useLatestRange)
    {
        var random = new Random(7);
        return Measure($"single-metric query, {description}", Iterations, async () =>
        {
            var metric = source.Schema.Descriptors[random.Next(source.Schema.Count)].Name;
            var from = EndMs - rangeMs - (useLatestRange ? 0 : random.NextInt64(Math.Max(1, EndMs - rangeMs - _startMs)));
            var query = new HistoryQuery
            {
                Node = GetNodeId(random.Next(nodes)),
                FromMs = from,
                ToMs = from + rangeMs,
                StepMs = stepMs,
                Selectors = { new MetricSelector { Metric = metric } },
            };
            return await seed.Nodes.Ask<object>(query, Timeout) as HistoryResponse
                ?? throw new InvalidOperationException("The history query failed.");
        });
    }

    private static async Task Measure(string description, int iterations, Func<Task<object>> operation)
    {
        var latenciesMs = new List<double>();
        var cpu = TimeSpan.Zero;
        // The first half of the iterations warms up the JIT.
        for (var round = -iterations; round < iterations; round++)
        {
            if (round == 0)
            {
                cpu = Environment.CpuUsage.TotalTime;
            }

            var startTimestamp = Stopwatch.GetTimestamp();
            await operation();
            if (round >= 0)
            {
                latenciesMs.Add(Stopwatch.GetElapsedTime(startTimestamp).TotalMilliseconds);
            }
        }

        latenciesMs.Sort();
        Log(
            $"{description}: median {latenciesMs[latenciesMs.Count / 2]:0.0} ms, p95 {latenciesMs[latenciesMs.Count * 95 / 100]:0.0} ms, "
                + $"max {latenciesMs[^1]:0.0} ms; "
                + $"{(Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds / iterations:0.0} ms CPU/query");
    }

    private string FormatCost(TimeSpan cpu) => FormatCost(cpu, TotalSamples);

    private static string FormatCost(TimeSpan cpu, double samples) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{cpu.TotalSeconds:0.0} s CPU, {cpu.TotalMicroseconds / samples:0.000} us/sample, "
                + $"{samples / cpu.TotalSeconds / 1e6:0.00} M samples per CPU second");

    private double GetDatabaseSize() => Directory.GetFiles(folder).Sum(f => new FileInfo(f).Length);

    private double GetTierBytesPerSample(int tier) =>
        ExecuteScalar($"SELECT COALESCE(SUM(LENGTH(data)), 0) FROM history_row WHERE tier = {tier}") / TotalSamples;

    private double GetFreeBytesPerSample() => ExecuteScalar("PRAGMA freelist_count") * ExecuteScalar("PRAGMA page_size") / TotalSamples;

    private double ExecuteScalar(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={_database}");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return (long)command.ExecuteScalar()!;
    }

    private static string GetNodeId(int node) => $"{node:x8}000000000000000000000000";

    private static void Log(FormattableString text) => Log(FormattableString.Invariant(text));

    private static void Log(string text) => Console.WriteLine(text);
}
