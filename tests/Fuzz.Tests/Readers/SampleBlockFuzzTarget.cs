using System.Collections.Immutable;
using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Fuzz.Tests.Readers;

/// <summary>Fuzzes sealed blocks that have a valid checksum, which models a malicious agent rather than disk corruption.</summary>
internal sealed class SampleBlockFuzzTarget : IFuzzTarget
{
    public string Name => "block";

    public IEnumerable<byte[]> GetValidInputs()
    {
        var gauge = MetricDescriptor.Of("a", "1", MetricKind.Gauge, -4);
        var counter = MetricDescriptor.Of("b", "By", MetricKind.Counter, 0);
        yield return SampleBlock.Encode(new MetricSchema([gauge]), CreateSamples(1, 1, false));
        yield return SampleBlock.Encode(new MetricSchema([gauge, counter]), CreateSamples(10, 2, true));
        yield return SampleBlock.Encode(new MetricSchema([gauge, counter]), CreateSamples(80, 2, false));

        // The columns use the delta, recent-value and companion models.
        var samples = SampleColumns.Of(2, CreateSamples(200, 2, true));
        var values = samples.Values[0];
        long[][] columns = [.. samples.Values, [.. values.Select(v => v % 3 * 1_000_003)], [.. values.Select(v => (v / 7) + (v % 2))]];
        yield return Messages.Metrics.Dense.DenseBlock.Encode(0, samples with { Values = columns });
    }

    public byte[] FixUp(byte[] bytes) =>
        bytes.Length > SampleBlock.ChecksumBytes
            ? SampleBlock.AppendChecksum(bytes.AsSpan(0, bytes.Length - SampleBlock.ChecksumBytes))
            : bytes;

    public void Read(byte[] bytes)
    {
        var block = SampleBlock.Open(bytes);
        if ((long)block.Count * block.Columns <= 100_000)
        {
            _ = block.ReadSamples().Count;
        }
    }

    public bool IsExpectedException(Exception e) => e is InvalidDataException;

    /// <summary>The limit is fixed because a few bytes can encode 100,000 identical values.</summary>
    public long GetMaxAllocatedBytes(int length) => 32L << 20;

    private static List<Sample> CreateSamples(int count, int columns, bool includeProcesses) =>
        [.. Enumerable.Range(1, count).Select(i => new Sample(
            1_700_000_000_000 + (1000 * i),
            [.. Enumerable.Range(0, columns)
                .Select(c => c == 0 ? (i * 7919L) % 10_000 : i % 13 == 5 ? MetricValue.Missing : i * 1_000_003L)],
            includeProcesses ? [new ProcessSample(i, "bash", 12 * i, 4096, 1)] : ImmutableArray<ProcessSample>.Empty,
            i % 5 == 0 ? SampleFlags.Late : SampleFlags.None))];
}
