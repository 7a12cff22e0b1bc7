using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Messages.Metrics.Dense;
using Xunit.Abstractions;

namespace ClusterMonitor.Messages.Tests;

public sealed class DenseBlockTests(ITestOutputHelper output)
{
    [Fact]
    public void Real_recording_round_trips_in_at_most_75_percent_of_the_plain_size()
    {
        var recording = Recording.Load();
        var clock = TimeProvider.System;
        var startTimestamp = clock.GetTimestamp();
        var block = SampleBlockTests.EncodeDense(recording.Schema, recording.Samples);
        var encodeTime = clock.GetElapsedTime(startTimestamp);
        startTimestamp = clock.GetTimestamp();
        var decoded = SampleBlock.Open(block).ReadSamples();
        var values = (double)recording.Samples.Length * recording.Schema.Count;
        output.WriteLine(
            $"{block.Length / values:F3} bytes per value; {encodeTime.TotalMicroseconds / values:F3} us to write one, "
                + $"{clock.GetElapsedTime(startTimestamp).TotalMicroseconds / values:F3} us to read one");
        SampleBlockTests.AssertSamplesEqual(recording.Samples, decoded);
        Assert.InRange(block.Length, 1, SampleBlock.Encode(recording.Schema, recording.Samples).Length * 0.75);
    }

    [Fact]
    public void Column_derived_from_another_column_adds_at_most_40_bytes()
    {
        var random = new Random(5);
        var noise = Enumerable.Range(0, 1000).Select(_ => random.NextInt64(1 << 20)).ToArray();
        var times = Enumerable.Range(0, 1000).Select(i => i * 1000L).ToArray();

        int GetEncodedSize(params long[][] columns) => EncodeDense(times, columns).Length;

        Assert.InRange(GetEncodedSize(noise, [.. noise.Select(n => 7 - n)]) - GetEncodedSize(noise), 1, 40);
    }

    [Fact]
    public void Recurring_values_take_at_most_three_bits_each()
    {
        var random = new Random(5);
        var values = Enumerable.Range(0, 5).Select(_ => random.NextInt64()).ToArray();
        var times = Enumerable.Range(0, 2000).Select(i => i * 1000L).ToArray();

        Assert.InRange(EncodeDense(times, [.. times.Select(_ => values[random.Next(5)])]).Length, 1, 2000 * 3 / 8);
    }

    [Fact]
    public void Column_derived_from_two_other_columns_adds_at_most_40_bytes()
    {
        var random = new Random(5);
        var times = Enumerable.Range(0, 1000).Select(i => i * 1000L).ToArray();
        long[] used = [.. times.Select(_ => random.NextInt64(1 << 20))], cached = [.. times.Select(_ => random.NextInt64(1 << 20))];
        long[] free = [.. used.Zip(cached, (u, c) => (1 << 22) - u - c)];

        Assert.InRange(EncodeDense(times, used, cached, free).Length - EncodeDense(times, used, cached).Length, 1, 40);
    }

    [Fact]
    public void Random_columns_of_every_width_and_density_round_trip()
    {
        var random = new Random(1);
        for (var round = 0; round < 300; round++)
        {
            var (count, bits, density) = (random.Next(1, 400), random.Next(64), random.NextDouble());
            var noise = Enumerable.Range(0, count)
                .Select(_ => random.NextDouble() < density ? (random.NextInt64() >> bits) * (random.Next(3) - 1) : 0).ToArray();
            var total = 0L;
            long[][] columns =
            [
                noise,
                [.. noise.Select(value => total = unchecked(total + value))],
                [.. noise.Select(value => unchecked(value + random.Next(2)))],
                [.. noise.Select(_ => noise[random.Next(Math.Min(count, 5))])],
                [.. noise.Select(value => random.Next(9) == 0 ? MetricValue.Missing : value)],
            ];
            var block = DenseBlock.Encode(0, new SampleColumns([.. Enumerable.Range(0, count).Select(i => i * 1000L)], columns, [], []));

            Assert.Equal(columns, SampleBlock.Open(block).ReadColumns().Values);
        }
    }

    [Fact]
    public void Decodes_the_version_3_block_fixture()
    {
        var (schema, samples) = SampleBlockTests.CreateWireFixture();
        var reader = OpenFixture("sampleblock-v3.bin");
        Assert.Equal(schema.Hash, reader.SchemaHash);
        SampleBlockTests.AssertSamplesEqual(samples, reader.ReadSamples());
    }

    [Fact]
    public void Decodes_the_version_3_recording_fixture() =>
        SampleBlockTests.AssertSamplesEqual(Recording.Load().Samples, OpenFixture("sampleblock-v3-recording.bin").ReadSamples());

    private static SampleBlockReader OpenFixture(string file) =>
        SampleBlock.Open(File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Fixtures", "wire", file)));

    private static byte[] EncodeDense(long[] times, params long[][] columns) =>
        DenseBlock.Encode(1, new SampleColumns(times, columns, [], []));
}
