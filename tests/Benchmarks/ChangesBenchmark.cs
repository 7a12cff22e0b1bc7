using System.Diagnostics;
using System.Globalization;
using ClusterMonitor.Load;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using Google.Protobuf;

namespace ClusterMonitor.Benchmarks;

/// <summary>The parts of bench/changes.py that run the production code.</summary>
internal static class ChangesBenchmark
{
    /// <summary>The values of the data sets range from 0 to 1, so they use the seed's threshold for ratios.</summary>
    private const double MinRatioChange = 0.02;

    private const string NodeId = "node-1";
    private const int SeriesCount = 1_000;
    private const int Rounds = 30;

    private static readonly long ArchivedUntilMs =
        ArchiveIntervals.Floor(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), ArchiveIntervals.HourMs) - (2 * ArchiveIntervals.HourMs);

    private static readonly long StartMs = ArchivedUntilMs - (4 * ArchiveIntervals.HourMs);

    /// <summary>Five minutes past the hour is just before compaction, when the journal is largest.</summary>
    private static readonly long EndMs = ArchivedUntilMs + (65 * ArchiveIntervals.MinuteMs);

    /// <summary>Prints one score for each input line, which contains the length of the baseline followed by the values.</summary>
    public static void Score()
    {
        while (Console.ReadLine() is { } line)
        {
            var numbers = Array.ConvertAll(line.Split(' '), text => double.Parse(text, CultureInfo.InvariantCulture));
            var score = ChangeScore.Calculate(numbers.AsSpan(1), numbers.AsSpan(1), (int)numbers[0]);
            var isSignificant = score.IsSignificant(MinRatioChange);
            var stillLasts = score.IsChanged(numbers[^1], MinRatioChange);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{score.Score} {isSignificant} {stillLasts}"));
        }
    }

    public static async Task MeasureLatencyAsync(string database)
    {
        using var source = new SyntheticSampleSource(1, SeriesCount);

        // Rename the series so that none is skipped, as per-core series would be.
        var schema = new MetricSchema(source.Collect().Schema.Descriptors.Select(d => d with { Name = "bench." + d.Name }));
        var seed = InProcessSeed.Start(database, new ManualWallClock(StartMs), Console.WriteLine);
        await seed.Join([NodeId], schema);
        await SendAsync(seed, source, schema, StartMs, ArchivedUntilMs);
        await WaitForCompactionAsync(seed);
        await SendAsync(seed, source, schema, ArchivedUntilMs, EndMs);

        var fromMs = EndMs - (10 * ArchiveIntervals.MinuteMs);
        var range = ChangeWindow.GetRange(fromMs, EndMs);
        await MeasureAsync("what changed", reader =>
        {
            var analysis = ChangeAnalysis.Read(reader, fromMs, EndMs, node: null, forNotification: false, CancellationToken.None);
            return $"{analysis.Window.History.Series.Count} series, "
                + $"baseline {Durations.Format(analysis.ToMessage(NodeId, []).BaselineMs)}, "
                + $"{reader.GetUnarchivedHours(range.FromMs, range.ToMs).Count} hours not archived";
        });
        await MeasureAsync("one other node", reader =>
            $"{reader.ReadExtrema(range, m => schema.IndexOf(m) % 333 == 332, CancellationToken.None).Series.Count} series");
        SeriesSelection[] selections = [.. schema.Descriptors.Select((metric, column) => new SeriesSelection(_ => [column], metric))];
        await MeasureAsync("history query of the same data", reader =>
            $"{reader.Read(selections, range.FromMs, range.ToMs, range.StepMs, CancellationToken.None).Count} series");
        await seed.Stop();

        async Task MeasureAsync(string name, Func<NodeHistoryReader, string> read)
        {
            var rounds = new List<(double Elapsed, double Cpu)>();
            var description = "";
            for (var round = 0; round < Rounds; round++)
            {
                var (started, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
                description = (await seed.History.ReadManyAsync([NodeId], range.FromMs, range.ToMs, read))[NodeId];
                rounds.Add((Stopwatch.GetElapsedTime(started).TotalMilliseconds, (Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds));
            }

            Console.WriteLine(
                $"{name} ({description}): median {rounds.Select(r => r.Elapsed).Order().ElementAt(Rounds / 2):0} ms, "
                    + $"{rounds.Select(r => r.Cpu).Order().ElementAt(Rounds / 2):0} ms CPU; "
                    + $"first {rounds[0].Elapsed:0} ms, {rounds[0].Cpu:0} ms CPU");
        }
    }

    private static async Task SendAsync(InProcessSeed seed, SyntheticSampleSource source, MetricSchema schema, long fromMs, long toMs)
    {
        for (var blockMs = fromMs; blockMs < toMs; blockMs += 10_000)
        {
            var samples = Enumerable.Range(0, 10).Select(second => new Sample(
                blockMs + (second * 1000),
                [.. source.Collect().Values.Select((value, column) => value + GetIncidentOffset(blockMs, column))],
                [.. Enumerable.Range(1, 5).Select(pid => new ProcessSample(pid, $"app{pid}", pid * second * 100, 1 << 20, 1))])).ToList();
            var block = new BlockOffered
            {
                NodeId = NodeId,
                Incarnation = 7,
                Sequence = ((blockMs - StartMs) / 10_000) + 1,
                Samples = samples.Count,
                FirstMs = blockMs,
                LastMs = samples[^1].TimeMs,
                SchemaHash = schema.Hash,
                Block = ByteString.CopyFrom(SampleBlock.Encode(schema, samples)),
            };
            seed.Clock.NowMs = block.LastMs;
            await seed.Send([new AgentBatch([], block)]);
        }
    }

    /// <summary>Raises three series in the last five minutes, because other nodes are compared only if a metric has changed.</summary>
    private static long GetIncidentOffset(long timeMs, int column) =>
        timeMs >= EndMs - (5 * ArchiveIntervals.MinuteMs) && column % 333 == 332 ? 1_000_000_000 : 0;

    private static async Task WaitForCompactionAsync(InProcessSeed seed)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while ((await seed.History.ReadManyAsync(
            [NodeId], StartMs, ArchivedUntilMs, reader => reader.GetUnarchivedHours(StartMs, ArchivedUntilMs)))[NodeId].Count > 0)
        {
            // The compactor revisits a node only after ten minutes.
            seed.Clock.NowMs += 15_000;
            await timer.WaitForNextTickAsync(timeout.Token);
        }
    }
}
