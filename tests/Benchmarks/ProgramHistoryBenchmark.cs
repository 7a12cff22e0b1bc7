using System.Text.Json;
using ClusterMonitor.Load;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent.Collectors;
using Google.Protobuf;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Benchmarks;

/// <summary>Runs one node with programs that come and go against an in-process seed with a simulated clock.</summary>
internal sealed class ProgramHistoryBenchmark : IAsyncDisposable
{
    private const string NodeId = "00000000000000000000000000000001";
    private const int HostSeries = 120;
    private const int UserCount = 20;
    private const long StartMs = 20_833 * TimeSpan.MillisecondsPerDay;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("program-bench-");
    private readonly ISampleSource _source;
    private readonly InProcessSeed _seed;
    private readonly int _stepSeconds;
    private readonly List<Sample> _pending = [];
    private MetricSchema _schema = MetricSchema.Empty;
    private MetricSchema _announced = MetricSchema.Empty;
    private long _nowMs = StartMs;
    private long _sequence;
    private long _blockBytes;
    private int _nameCount;

    private ProgramHistoryBenchmark(int userCount, int stepSeconds)
    {
        var host = new SyntheticSampleSource(seed: 1, HostSeries);
        _source = new ProgramSampleSource(host, seed: 1, userCount) { StepSeconds = stepSeconds };
        _stepSeconds = stepSeconds;
        _seed = InProcessSeed.Start(Database, new ManualWallClock(StartMs), Console.Error.WriteLine);
    }

    private string Database => Path.Combine(_folder.FullName, "journal.db");

    /// <summary>Prints what a day adds to the archive, without people and with 20.</summary>
    public static async Task MeasureStorageAsync()
    {
        foreach (var userCount in new[] { 0, UserCount })
        {
            await using var run = new ProgramHistoryBenchmark(userCount, stepSeconds: 1);
            await run._seed.Join([NodeId], MetricSchema.Empty);
            await run.RunDayAsync();
            Print(new()
            {
                ["names"] = run._nameCount,
                ["block_bytes"] = run._blockBytes,
                ["raw_bytes"] = run.Query("SELECT SUM(LENGTH(data)) FROM history_row WHERE tier <= 1"),
                ["rollup_bytes"] = run.Query("SELECT SUM(LENGTH(data)) FROM history_row WHERE tier > 1"),
                ["schema_bytes"] = run.Query("SELECT SUM(LENGTH(data)) FROM history_schema"),
            });
        }
    }

    /// <summary>Prints the live heap after each day of a month, with one sample per minute.</summary>
    public static async Task MeasureMemoryAsync()
    {
        await using var run = new ProgramHistoryBenchmark(UserCount, stepSeconds: 60);
        await run._seed.Join([NodeId], MetricSchema.Empty);
        for (var day = 1; day <= 30; day++)
        {
            await run.RunDayAsync();
            Print(new()
            {
                ["names"] = run._nameCount,
                ["schema_bytes"] = run.Query("SELECT SUM(LENGTH(data)) FROM history_schema"),
                ["heap_bytes"] = GC.GetTotalMemory(forceFullCollection: true),
            });
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _seed.Stop();
        _source.Dispose();
        _folder.Delete(recursive: true);
    }

    private static void Print(Dictionary<string, long> figures) => Console.WriteLine(JsonSerializer.Serialize(figures));

    private async Task RunDayAsync()
    {
        for (var endMs = _nowMs + TimeSpan.MillisecondsPerDay; _nowMs < endMs; _nowMs += _stepSeconds * 1000L)
        {
            var (schema, values, processes) = _source.Collect();
            if (schema != _schema || _pending.Count == 10)
            {
                await SendPendingAsync();
            }

            _schema = schema;
            _pending.Add(new Sample(_nowMs, values, processes));
        }

        await SendPendingAsync();

        // The compactor waits for some minutes after the end of an hour, and between two visits of a node.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (Query("SELECT COUNT(*) FROM journal WHERE manifest = 'j8' AND deleted = FALSE") > 0)
        {
            _seed.Clock.NowMs += TimeSpan.MillisecondsPerMinute;
            await timer.WaitForNextTickAsync(timeout.Token);
        }
    }

    private async Task SendPendingAsync()
    {
        if (_pending.Count == 0)
        {
            return;
        }

        var last = _pending[^1];
        var block = new BlockOffered
        {
            NodeId = NodeId,
            Incarnation = 7,
            Sequence = ++_sequence,
            FirstMs = _pending[0].TimeMs,
            LastMs = last.TimeMs,
            Samples = _pending.Count,
            SchemaHash = _schema.Hash,
            Block = ByteString.CopyFrom(SampleBlock.Encode(_schema, _pending)),
        };
        var live = new LiveSample { NodeId = NodeId, Incarnation = 7, SchemaHash = _schema.Hash, TimeMs = last.TimeMs };
        live.Values.Add(last.Values);
        _seed.Clock.NowMs = Math.Max(_seed.Clock.NowMs, last.TimeMs);
        live.SentMs = _seed.Clock.NowMs;
        await _seed.Send([new AgentBatch([live], block) { NewSchema = _schema == _announced ? null : _schema.ToProto() }]);

        _nameCount += _schema.Descriptors.Count(series => series.Name == ProgramMetrics.Memory && _announced.IndexOf(series) < 0);
        _blockBytes += block.Block.Length;
        _announced = _schema;
        _pending.Clear();
    }

    private long Query(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Database}");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return (long)command.ExecuteScalar()!;
    }
}
