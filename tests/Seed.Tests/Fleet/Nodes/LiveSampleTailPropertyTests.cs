using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

/// <summary>Applies the same random operations to a <see cref="LiveSampleTail"/> and to a plain list of samples.</summary>
public sealed class LiveSampleTailPropertyTests
{
    private const int Steps = 1_500;

    /// <summary>Values are stored as integers, so the special floating-point values appear as bit patterns.</summary>
    private static readonly long[] SpecialValues =
    [
        0, 1, -1, 63, 64, -64, -65, long.MaxValue, long.MinValue, long.MinValue + 1, MetricValue.Missing,
        .. new[] { double.NaN, double.PositiveInfinity, double.NegativeInfinity, double.NegativeZero }
            .Select(BitConverter.DoubleToInt64Bits),
    ];

    private static readonly string[] Names = ["", "java", "python3", "\0\u007f", "größe", "進程", "🐘"];
    private static readonly MetricSchema[] Schemas =
        [CreateSchema("a", 0), CreateSchema("a", 1), CreateSchema("a", 70), CreateSchema("b", 70)];

    private readonly LiveSampleTail _tail = new(budget: null);
    private readonly List<PlainEntry> _expected = [];
    private (ulong Incarnation, long FirstMs, long LastMs) _stored;
    private HistoryGap? _expectedGap;

    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 10)]
    [InlineData(3, 60)]
    [InlineData(4, 60)]
    [InlineData(5, 300)]
    [InlineData(6, int.MaxValue)]
    public void Behaves_like_a_list_of_samples(int seed, int meanStepsPerRemoval)
    {
        var random = new Random(seed);
        var last = new PlainEntry(1, Schemas[2], new Sample(NodeTestData.T0, new long[Schemas[2].Count], []));
        var snapshots = new List<(PlainEntry[] Expected, LiveSampleEntry[] Actual)>();
        for (var step = 0; step < Steps; step++)
        {
            last = CreateNext(random, last);
            Add(last);
            if (random.Next(meanStepsPerRemoval) == 0)
            {
                Remove(random);
            }

            Assert.Equal((_expected.Count, _expectedGap), (_tail.Count, _tail.Gap));
            if (step % 100 == 99)
            {
                snapshots.Add(([.. _expected], _tail.ToArray()));
            }
        }

        // Queries read a snapshot on other threads while the tail changes, so all snapshots are compared at the end.
        foreach (var (expected, actual) in snapshots)
        {
            AssertSameSamples(expected, actual);
            AssertSameColumns(expected, actual, random);
        }
    }

    private static MetricSchema CreateSchema(string prefix, int columns) =>
        new(Enumerable.Range(0, columns).Select(i => MetricDescriptor.Of($"{prefix}.m{i}", "1", MetricKind.Gauge, 0)));

    private static long Pick(Random random) => SpecialValues[random.Next(SpecialValues.Length)];

    private static PlainEntry CreateNext(Random random, PlainEntry last)
    {
        var incarnation = random.Next(400) == 0 ? (ulong)random.Next(1, 4) : last.Incarnation;
        var schema = random.Next(200) == 0 ? Schemas[random.Next(Schemas.Length)] : last.Schema;
        var timeMs = last.Sample.TimeMs + (1_000 * random.Next(50) switch
        {
            0 => 0,
            1 => random.Next(-30, 0),
            2 => random.Next(2, 100_000),
            _ => 1,
        });
        var changePercent = random.GetItems([0, 5, 100], 1)[0];
        var values = new long[schema.Count];
        for (var i = 0; i < values.Length; i++)
        {
            var previous = last.Sample.Values.ElementAtOrDefault(i);
            values[i] = random.Next(100) >= changePercent ? previous : random.Next(4) switch
            {
                0 => Pick(random),
                1 => random.NextInt64(long.MinValue, long.MaxValue),
                _ => unchecked(previous + random.Next(-200, 200)),
            };
        }

        var processes = Enumerable.Range(0, random.Next(4)).Select(_ => CreateProcess(random));
        return new PlainEntry(incarnation, schema, new Sample(timeMs, values, [.. processes], (SampleFlags)random.Next(256)));
    }

    private static ProcessSample CreateProcess(Random random)
    {
        var numbers = random.GetItems([0, 1, -1, 4_242, int.MinValue, int.MaxValue], 4);
        var names = random.GetItems(Names, 2);
        return new ProcessSample(numbers[0], names[0], numbers[1], Pick(random), numbers[2])
        {
            Script = random.Next(2) == 0 ? "" : names[1],
            Count = numbers[3],
        };
    }

    private static void AssertSameSamples(PlainEntry[] expected, LiveSampleEntry[] actual)
    {
        Assert.Equal(expected.Length, actual.Length);
        foreach (var (plain, entry) in expected.Zip(actual))
        {
            var sample = entry.ToSample();
            Assert.Same(plain.Schema, entry.Schema);
            Assert.Equal((plain.Incarnation, plain.Sample.TimeMs, plain.Sample.Flags), (entry.Incarnation, sample.TimeMs, sample.Flags));
            Assert.Equal(plain.Sample.Values.AsSpan(), sample.Values.AsSpan());
            Assert.Equal(plain.Sample.Processes.AsSpan(), sample.Processes.AsSpan());
        }
    }

    private static void AssertSameColumns(PlainEntry[] expected, LiveSampleEntry[] actual, Random random)
    {
        var offset = 0;
        foreach (var (_, schema, entries) in LiveSampleTail.SplitIntoRuns(actual))
        {
            int[] columns = [.. Enumerable.Range(0, schema.Count).Where(_ => random.Next(10) == 0)];
            var plain = SampleColumns.Of(columns, [.. expected.Skip(offset).Take(entries.Count).Select(entry => entry.Sample)]);
            var decoded = LiveSampleEntry.ToColumns(entries, columns, withProcesses: false);
            Assert.Equal(plain.Times, decoded.Times);
            Assert.Equal(plain.Flags, decoded.Flags);
            Assert.Equal(plain.Values, decoded.Values);
            offset += entries.Count;
        }

        Assert.Equal(expected.Length, offset);
    }

    private void Add(PlainEntry entry)
    {
        // The tail gets its own array, so that it cannot change the expected values.
        _tail.Add(new LiveSampleEntry(entry.Incarnation, entry.Schema, entry.Sample with { Values = [.. entry.Sample.Values] }));
        var timeMs = entry.Sample.TimeMs;
        if (!IsStored(entry) && !_expected.TakeLast(8).Any(e => e.Incarnation == entry.Incarnation && e.Sample.TimeMs == timeMs))
        {
            _expected.Add(entry);
        }

        if (_expected.Count > LiveSampleTail.MaxEntries)
        {
            _expectedGap = new HistoryGap(_expected[0].Sample.TimeMs, _expected[0].Sample.TimeMs).Union(_expectedGap);
            _expected.RemoveAt(0);
        }
    }

    private void Remove(Random random)
    {
        if (_expected.Count == 0)
        {
            return;
        }

        var (incarnation, _, sample) = _expected[random.Next(_expected.Count)];
        switch (random.Next(10))
        {
            case 0:
                _tail.Clear();
                _expected.Clear();
                break;
            case 1:
                _tail.RemoveIncarnation(incarnation);
                _expected.RemoveAll(entry => entry.Incarnation == incarnation);
                break;
            default:
                _stored = (incarnation, random.Next(2) == 0 ? 0 : sample.TimeMs - 9_000, sample.TimeMs);
                Assert.Equal(_expected.RemoveAll(IsStored), _tail.MarkStored(incarnation, _stored.FirstMs, _stored.LastMs));
                break;
        }
    }

    private bool IsStored(PlainEntry entry) =>
        entry.Incarnation == _stored.Incarnation && entry.Sample.TimeMs >= _stored.FirstMs && entry.Sample.TimeMs <= _stored.LastMs;

    private sealed record PlainEntry(ulong Incarnation, MetricSchema Schema, Sample Sample);
}
