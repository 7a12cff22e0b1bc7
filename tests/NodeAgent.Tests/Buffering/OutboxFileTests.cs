using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Tests.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Buffering;

public sealed class OutboxFileTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("outbox-test-");
    private readonly List<string> _warnings = [];

    public void Dispose() => _directory.Delete(recursive: true);

    private string FilePath => Path.Combine(_directory.FullName, OutboxFile.FileName);

    private OutboxFile CreateOutboxFile(string node = "n1") => new(_directory.FullName, node, _warnings.Add);

    private static Outbox CreateFilledOutbox()
    {
        var outbox = new Outbox(new OutboxLimits());
        for (var second = 1; second <= 25; second++)
        {
            outbox.Add(Samples.CreateSchema(second <= 20 ? 2 : 3), Samples.CreateSample(second, second <= 20 ? [1, 2] : [1, 2, 3]));
        }

        return outbox;
    }

    [Fact]
    public void Schema_changes_count_toward_the_memory_limit_and_are_saved_as_deltas()
    {
        var limits = new OutboxLimits(MaxBytes: 200_000);
        var outbox = new Outbox(limits);
        var columns = Enumerable.Range(0, 700).Select(i => MetricDescriptor.Of("rss", "By", MetricKind.Gauge, 0, ("pid", $"{i}"))).ToList();
        for (var second = 0; second < 500; second++)
        {
            outbox.Add(new MetricSchema(columns.GetRange(second, 200)), Samples.CreateSample(second, new long[200]));
        }

        Assert.True(CreateOutboxFile().TrySave(77, outbox.CreateSnapshot()));
        Assert.InRange(new FileInfo(FilePath).Length, 1, limits.MaxBytes);
        var blocks = CreateOutboxFile().Restore()!.State.Blocks;

        // The schemas are rebuilt from their deltas only after the originals have been collected.
        GC.Collect();
        Assert.Contains(blocks, block => block.IsDownsampled);
        Assert.All(blocks, block => Assert.Equal(SampleBlock.Open(block.Bytes).SchemaHash, block.Schema.ToSchema().Hash));
    }

    [Fact]
    public void Restores_the_incarnation_sequence_numbers_and_unsealed_samples()
    {
        var outbox = CreateFilledOutbox();
        outbox.GetOrCreateCursor("s").BeginSession(0, 2);
        Assert.True(outbox.GetOrCreateCursor("s").TryGetNext(out _));
        outbox.GetOrCreateCursor("s").Acknowledge(1);
        Assert.True(CreateOutboxFile().TrySave(77, outbox.CreateSnapshot()));

        var saved = CreateOutboxFile().Restore();
        Assert.Equal(77UL, saved!.Incarnation);
        var restored = new Outbox(new OutboxLimits(), saved.State);
        Assert.Equal(outbox.Counters, restored.Counters with { SealedBytes = outbox.Counters.SealedBytes });
        restored.GetOrCreateCursor("s").BeginSession(1, 10);
        var sent = new List<OutboxBlock>();
        while (restored.GetOrCreateCursor("s").TryGetNext(out var item))
        {
            sent.Add(item.Block!);
        }

        Assert.Equal([2, 3], sent.Select(b => b.Sequence));
        Assert.Equal(
            Enumerable.Range(11, 15).Select(s => s * 1000L),
            sent.SelectMany(b => SampleBlock.Open(b.Bytes).ReadSamples()).Select(s => s.TimeMs));
        Assert.Equal([Samples.CreateSchema(2).Hash, Samples.CreateSchema(3).Hash], sent.Select(b => b.Schema.Hash));
        for (var second = 40; second < 50; second++)
        {
            restored.Add(Samples.CreateSchema(), Samples.CreateSample(second));
        }

        Assert.Equal(4, restored.Counters.LastSequence);
        Assert.Empty(_warnings);
    }

    [Fact]
    public void File_is_deleted_after_it_is_loaded()
    {
        CreateOutboxFile().TrySave(77, CreateFilledOutbox().CreateSnapshot());
        Assert.NotNull(CreateOutboxFile().Restore());
        Assert.False(System.IO.File.Exists(FilePath));
        Assert.Null(CreateOutboxFile().Restore());
        Assert.Empty(_warnings);
    }

    [Fact]
    public void Already_loaded_file_that_reappears_after_a_power_failure_is_ignored()
    {
        CreateOutboxFile().TrySave(77, CreateFilledOutbox().CreateSnapshot());
        var bytes = System.IO.File.ReadAllBytes(FilePath);
        "--taken-"u8.CopyTo(bytes);
        System.IO.File.WriteAllBytes(FilePath, bytes);
        Assert.Null(CreateOutboxFile().Restore());
        Assert.Contains("already restored", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Empty_outbox_does_not_create_a_file()
    {
        Assert.False(CreateOutboxFile().TrySave(77, new Outbox(new OutboxLimits()).CreateSnapshot()));
        Assert.False(System.IO.File.Exists(FilePath));
    }

    [Fact]
    public void Failed_write_returns_false_and_logs_the_lost_samples()
    {
        Directory.CreateDirectory(FilePath);
        Assert.False(CreateOutboxFile().TrySave(77, CreateFilledOutbox().CreateSnapshot()));
        Assert.StartsWith(
            "Failed to save the outbox; 25 undelivered samples lost: ", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(12)]
    [InlineData(-1)]
    [InlineData(-40)]
    public void Corrupted_file_is_moved_aside_with_a_warning(int offset)
    {
        CreateOutboxFile().TrySave(77, CreateFilledOutbox().CreateSnapshot());
        var bytes = System.IO.File.ReadAllBytes(FilePath);
        bytes[offset < 0 ? bytes.Length + offset : offset] ^= 0x20;
        System.IO.File.WriteAllBytes(FilePath, bytes);
        Assert.Null(CreateOutboxFile().Restore());
        Assert.Contains("checksum", Assert.Single(_warnings), StringComparison.Ordinal);
        Assert.False(System.IO.File.Exists(FilePath));
        Assert.True(System.IO.File.Exists(Path.Combine(_directory.FullName, OutboxFile.CorruptFileName)));
    }

    [Fact]
    public void Truncated_file_and_file_from_another_node_are_not_loaded()
    {
        CreateOutboxFile().TrySave(77, CreateFilledOutbox().CreateSnapshot());
        var original = System.IO.File.ReadAllBytes(FilePath);
        System.IO.File.WriteAllBytes(FilePath, original[..20]);
        Assert.Null(CreateOutboxFile().Restore());
        System.IO.File.WriteAllBytes(FilePath, original);
        Assert.Null(CreateOutboxFile("n2").Restore());
        Assert.Contains("different node", _warnings[^1], StringComparison.Ordinal);
    }
}
