using System.Collections.Immutable;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Messages.Metrics.Dense;
using FsCheck;
using FsCheck.Fluent;
using Xunit.Abstractions;

namespace ClusterMonitor.Messages.Tests;

/// <summary>Tests both the block format that agents send and the dense format used for stored history.</summary>
public sealed class SampleBlockTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(false, 500)]
    [InlineData(true, 200)]
    public void Arbitrary_samples_round_trip(bool isDense, int iterations) =>
        Prop.ForAll(
            GenerateBlocks().ToArbitrary(),
            block => AssertSamplesEqual(block.Samples, SampleBlock.Open(Encode(isDense, block.Schema, block.Samples)).ReadSamples()))
            .Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(iterations));

    [Theory]
    [InlineData(false, 200)]
    [InlineData(true, 100)]
    public void Columns_can_be_read_individually_in_any_order(bool isDense, int iterations) =>
        Prop.ForAll(GenerateBlocks().ToArbitrary(), block =>
        {
            var reader = SampleBlock.Open(Encode(isDense, block.Schema, block.Samples));
            var column = new long[reader.Count];
            foreach (var c in Enumerable.Range(0, reader.Columns).OrderBy(c => (c * 7919) % 31))
            {
                reader.ReadColumn(c, column);
                Assert.Equal(block.Samples.Select(s => s.Values[c]), column);
            }

            Assert.Equal(block.Schema.Hash, reader.SchemaHash);
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(iterations));

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    [InlineData(600)]
    public void Real_recording_round_trips_in_less_than_two_bytes_per_value(int samplesPerBlock)
    {
        var recording = Recording.Load();
        long bytes = 0;
        foreach (var samples in recording.Samples.Chunk(samplesPerBlock))
        {
            var block = SampleBlock.Encode(recording.Schema, samples);
            bytes += block.Length;
            AssertSamplesEqual(samples, SampleBlock.Open(block).ReadSamples());
        }

        var started = TimeProvider.System.GetTimestamp();
        for (var round = 0; round < 10; round++)
        {
            foreach (var samples in recording.Samples.Chunk(samplesPerBlock))
            {
                SampleBlock.Encode(recording.Schema, samples);
            }
        }

        var microseconds = TimeProvider.System.GetElapsedTime(started).TotalMicroseconds / 10 / recording.Samples.Length;
        output.WriteLine($"{microseconds:F1} us to encode one second");
        var values = recording.Samples.Length * recording.Schema.Count;
        output.WriteLine($"{samplesPerBlock} samples per block: {(double)bytes / values:F3} bytes per value, {bytes} bytes");
        Assert.True(bytes < 2L * values, "The encoded size is at least 2 bytes per value.");
    }

    [Theory]
    [InlineData(false, 12)]
    [InlineData(true, 120)]
    public void Int64_boundary_values_round_trip(bool isDense, int count)
    {
        long[] boundaryValues =
        [
            long.MaxValue, long.MinValue + 1, 0, -1, 1, long.MaxValue, MetricValue.Missing, 1L << 62, -(1L << 62), (1L << 62) - 1,
            long.MinValue + 1, long.MaxValue,
        ];
        var schema = CreateSchema(boundaryValues.Length);
        Sample[] samples = [.. Enumerable.Range(0, count)
            .Select(i => new Sample(i, [.. boundaryValues.Select((_, c) => boundaryValues[(i + c) % boundaryValues.Length])], []))];
        AssertSamplesEqual(samples, SampleBlock.Open(Encode(isDense, schema, samples)).ReadSamples());
    }

    [Fact]
    public void Constant_rate_counters_take_at_most_seven_bytes_per_column()
    {
        var schema = CreateSchema(100);
        Sample[] samples = [.. Enumerable.Range(0, 10)
            .Select(i => new Sample(1_700_000_000_000 + (i * 1000), [.. Enumerable.Range(0, 100).Select(c => 1000L * c * i)], []))];
        Assert.InRange(SampleBlock.Encode(schema, samples).Length, 1, 700);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Detects_any_single_bit_error(bool isDense)
    {
        var block = Encode(isDense, CreateSchema(5), CreateRampSamples(5, 10));
        for (var bit = 0; bit < block.Length * 8; bit++)
        {
            var corrupted = block.ToArray();
            corrupted[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Throws<InvalidDataException>(() => SampleBlock.Open(corrupted).ReadSamples());
        }
    }

    /// <summary>
    /// Each mutated block gets a valid checksum so that decoding proceeds. Only the type of failure is checked, not the decoded values.
    /// </summary>
    [Theory]
    [InlineData(false, 20, 70, 20_000, 10_000)]
    [InlineData(true, 12, 40, 3000, 1000)]
    public void Malformed_block_with_a_valid_checksum_decodes_or_throws_InvalidDataException(
        bool isDense, int columns, int samples, int rounds, int minRejected)
    {
        var random = new Random(4053);
        var validBody = Encode(isDense, CreateSchema(columns), CreateRampSamples(columns, samples))[..^SampleBlock.ChecksumBytes];
        var rejected = 0;
        for (var round = 0; round < rounds; round++)
        {
            var body = validBody[..random.Next(2, validBody.Length + 1)];
            for (var flips = random.Next(1, 8); flips > 0; flips--)
            {
                body[random.Next(1, body.Length)] ^= (byte)(1 << random.Next(8));
            }

            try
            {
                SampleBlock.Open(SampleBlock.AppendChecksum(body)).ReadSamples();
            }
            catch (InvalidDataException)
            {
                rejected++;
            }
        }

        Assert.True(rejected > minRejected, $"Only {rejected} of {rounds} corrupted blocks were rejected.");
    }

    [Fact]
    public void Rejects_a_short_block_with_huge_declared_counts_without_a_large_allocation()
    {
        var bits = new BitWriter();
        bits.Write(SampleBlock.Version1, 8);
        bits.Write(0, 8);
        bits.Write(1, 64);
        bits.WriteNumber(SampleBlock.MaxSamples);
        bits.WriteNumber(MetricSchema.MaxColumns);
        bits.Write(0, 64);
        var dense = new ByteBuffer();
        dense.Add([SampleBlock.Version3, 0, 1, 2, 3, 4, 5, 6, 7, 8]);
        VarInt.WriteUnsigned(dense, SampleBlock.MaxSamples);
        VarInt.WriteUnsigned(dense, MetricSchema.MaxColumns);
        dense.Add(new byte[8]);
        foreach (var block in new[] { SampleBlock.AppendChecksum(bits.GetWrittenBytes()), SampleBlock.AppendChecksum(dense.WrittenSpan) })
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Throws<InvalidDataException>(() => SampleBlock.Open(block));
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        }
    }

    [Theory]
    [InlineData(new byte[0])]
    [InlineData(new byte[] { 1, 0, 0 })]
    [InlineData(new byte[] { 9, 0, 0, 0, 0, 0, 0, 0, 0, 0 })]
    public void Open_rejects_data_that_is_not_a_block(byte[] bytes) => Assert.Throws<InvalidDataException>(() => SampleBlock.Open(bytes));

    [Fact]
    public void Encode_rejects_empty_unordered_or_schema_mismatched_samples()
    {
        Assert.Throws<ArgumentException>(() => SampleBlock.Encode(CreateSchema(1), [new Sample(2, [1], []), new Sample(2, [1], [])]));
        Assert.Throws<ArgumentException>(() => SampleBlock.Encode(CreateSchema(2), [new Sample(2, [1], [])]));
        Assert.Throws<ArgumentException>(() => SampleBlock.Encode(CreateSchema(1), []));
    }

    [Fact]
    public void Decodes_the_version_1_block_fixtures()
    {
        var (schema, samples) = CreateWireFixture();
        foreach (var (name, expected) in new[] { ("small", samples[..10]), ("indexed", samples) })
        {
            var stored = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Fixtures", "wire", $"sampleblock-v1-{name}.bin"));
            var reader = SampleBlock.Open(stored);
            Assert.Equal(schema.Hash, reader.SchemaHash);
            AssertSamplesEqual(expected, reader.ReadSamples());
        }
    }

    /// <summary>
    /// Returns the data encoded in Fixtures/wire, which covers every column encoding, flags, gaps, and unusual process names.
    /// </summary>
    internal static (MetricSchema Schema, Sample[] Samples) CreateWireFixture()
    {
        var schema = CreateSchema(8);
        var samples = Enumerable.Range(0, 80).Select(i => new Sample(
            1_700_000_000_000 + (i * 1000L) + (i > 40 ? 3000 : 0),
            [
                0,
                -77,
                i % 5 == 0 ? MetricValue.Missing : 4096L * ((i * i) % 17),
                MetricValue.Missing,
                1_000_000 + (i * 250L),
                i * (long)i * i,
                i == 33 ? 1L << 40 : i % 3,
                (i * 7919 % 101) - 50,
            ],
            i % 4 == 3
                ? []
                : [
                    new ProcessSample(1, "init", i % 3, 4096L * i, 1),
                    new ProcessSample(100 + (i / 10), "日本 (x)\n", 10_000 - i, 1L << 33, 64),
                ],
            i % 9 == 8 ? SampleFlags.Late : SampleFlags.None));
        return (schema, [.. samples]);
    }

    internal static void AssertSamplesEqual(IReadOnlyList<Sample> expected, IReadOnlyList<Sample> actual)
    {
        Assert.Equal(expected.Count, actual.Count);
        for (var i = 0; i < expected.Count; i++)
        {
            Assert.Equal(expected[i].TimeMs, actual[i].TimeMs);
            Assert.Equal(expected[i].Flags, actual[i].Flags);
            Assert.Equal(expected[i].Values, actual[i].Values);
            Assert.Equal(expected[i].Processes.AsEnumerable(), actual[i].Processes.AsEnumerable());
        }
    }

    internal static byte[] EncodeDense(MetricSchema schema, IReadOnlyList<Sample> samples) =>
        DenseBlock.Encode(schema.Hash, SampleColumns.Of(schema.Count, samples));

    private static byte[] Encode(bool isDense, MetricSchema schema, IReadOnlyList<Sample> samples) =>
        isDense ? EncodeDense(schema, samples) : SampleBlock.Encode(schema, samples);

    private static MetricSchema CreateSchema(int columns) =>
        new(Enumerable.Range(0, columns).Select(c => MetricDescriptor.Of($"m{c}", "1", MetricKind.Gauge, 0)));

    private static Sample[] CreateRampSamples(int columns, int samples) =>
        [.. Enumerable.Range(0, samples)
            .Select(i => new Sample(
                i * 1000, [.. Enumerable.Range(0, columns).Select(c => (long)i * c * c)], [new ProcessSample(7, "p", i, i, 1)]))];

    private static Gen<(MetricSchema Schema, Sample[] Samples)> GenerateBlocks() =>
        from columns in Gen.Choose(0, 12)
        from count in Gen.Frequency((4, Gen.Choose(1, 12)), (1, Gen.Choose(60, 90)))
        from values in GenerateColumn(count).ListOf(columns)
        from steps in Gen.Frequency((3, Gen.Constant(1000)), (1, Gen.Choose(1, 100_000))).ArrayOf(count)
        from flags in Gen.Elements(SampleFlags.None, SampleFlags.None, SampleFlags.Late, SampleFlags.Thinned).ArrayOf(count)
        from processes in GenerateProcesses().ArrayOf(count)
        let times = steps.Select((_, i) => 1_700_000_000_000L + steps.Take(i).Sum(s => (long)s)).ToArray()
        select (CreateSchema(columns), Enumerable
            .Range(0, count)
            .Select(i => new Sample(times[i], [.. values.Select(v => v[i])], processes[i], flags[i]))
            .ToArray());

    // Generates typical series shapes (constants, gauges, counters with spikes, and sparse series) as well as arbitrary values.
    private static Gen<long[]> GenerateColumn(int count)
    {
        var arbitrary = ArbMap.Default.GeneratorFor<DoNotSize<long>>().Select(v => v.Item);
        var level = Gen.Choose(-1000, 1000).Select(v => (long)v);
        var multiple = Gen.Choose(0, 1000).Select(v => v * 4096L);
        var counter = Gen.Frequency((8, Gen.Choose(0, 100)), (1, Gen.Choose(0, int.MaxValue))).ArrayOf(count)
            .Select(d => d.Select((_, i) => d.Take(i + 1).Sum(v => (long)v)).ToArray());
        var sparse = Gen.Frequency((3, Gen.Constant(MetricValue.Missing)), (1, level));
        return Gen.OneOf(
            arbitrary.ArrayOf(count),
            level.ArrayOf(count),
            multiple.ArrayOf(count),
            counter,
            sparse.ArrayOf(count),
            arbitrary.Select(v => Enumerable.Repeat(v, count).ToArray()));
    }

    private static Gen<ImmutableArray<ProcessSample>> GenerateProcesses()
    {
        var process =
            from pid in Gen.Choose(1, 40)
            from name in Gen.Elements("init", "dotnet", "a b", "日本", "x)y(", "")
            from cpu in Gen.Choose(0, 20_000)
            from resident in Gen.Choose(0, int.MaxValue)
            from threads in Gen.Choose(1, 300)
            select new ProcessSample(pid, name, cpu, resident * 4096L, threads);
        return from n in Gen.Choose(0, 5) from list in process.ArrayOf(n) select list.ToImmutableArray();
    }
}
