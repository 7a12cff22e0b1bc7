using System.Buffers.Binary;
using System.Numerics;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using Google.Protobuf;

namespace ClusterMonitor.Load.Light;

/// <summary>
/// The values that several light agents send, so that they are generated and encoded only once. Each agent has its own schema. As with
/// <see cref="RecordingSampleSource"/>, the one-minute load average is (Unix second % 900) + 100 + <see cref="Number"/> / 100.
/// </summary>
internal sealed class SharedSamples
{
    /// <summary>The position of the schema hash in a version 1 block. See <see cref="SampleBlock"/>.</summary>
    private const int SchemaHashOffset = 2;

    private readonly SyntheticSampleSource _source;
    private readonly int _seriesCount;
    private readonly int _loadAverageIndex;
    private readonly SampleDifferences _differences = new();
    private readonly List<Sample> _openBlock = [];
    private readonly List<BlockOffered> _blocks = [];

    public SharedSamples(int number, int seriesCount)
    {
        Number = number;
        _seriesCount = seriesCount;
        _source = new SyntheticSampleSource(number, seriesCount);
        _loadAverageIndex = _source.Schema.Descriptors.Index().First(d => d.Item.Name == "system.cpu.load_average.1m").Index;
    }

    public int Number { get; }

    public SyntheticSampleSource Source => _source;

    /// <summary>Gets the latest sample and its difference from the previous one. Only the sending thread may use it.</summary>
    public (Sample Sample, ByteString? Delta, ProcessEntry[] Processes)? Latest { get; private set; }

    public MetricSchema CreateSchema(int agentNumber) => new SyntheticSampleSource(Number, _seriesCount, agentNumber).Schema;

    /// <summary>Takes the sample of a second, and seals a block when it is due.</summary>
    public void Advance(long second, int blockSeconds)
    {
        var collected = _source.Collect();
        collected.Values[_loadAverageIndex] = (((second % 900) + 100) * 100) + Number;
        var sample = new Sample(second * 1000, collected.Values, collected.Processes);
        var processes = collected.Processes.Select(p => new ProcessEntry
        {
            Pid = p.Pid,
            Name = p.Name,
            CpuPermyriad = p.CpuPermyriad,
            ResidentBytes = p.ResidentBytes,
            Threads = p.Threads,
        });
        Latest = (sample, Latest is { } previous ? _differences.WriteSparse(sample.Values, previous.Sample.Values) : null, [.. processes]);
        _openBlock.Add(sample);
        if ((second + Number) % blockSeconds == 0)
        {
            SealBlock();
        }
    }

    /// <summary>Returns the block with a sequence number, or null if it has not been sealed yet.</summary>
    public BlockOffered? FindBlock(long sequence)
    {
        lock (_blocks)
        {
            return sequence > 0 && sequence <= _blocks.Count ? _blocks[(int)sequence - 1] : null;
        }
    }

    /// <summary>Returns a copy of a block that refers to another schema.</summary>
    public static BlockOffered WithSchema(BlockOffered block, ulong schemaHash)
    {
        var bytes = block.Block.ToByteArray();
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(SchemaHashOffset), schemaHash);
        var checksum = uint.MaxValue;
        foreach (var value in bytes.AsSpan(..^sizeof(uint)))
        {
            checksum = BitOperations.Crc32C(checksum, value);
        }

        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^sizeof(uint)), ~checksum);
        return new BlockOffered(block) { SchemaHash = schemaHash, Block = UnsafeByteOperations.UnsafeWrap(bytes) };
    }

    private void SealBlock()
    {
        var block = new BlockOffered
        {
            Sequence = _blocks.Count + 1,
            FirstMs = _openBlock[0].TimeMs,
            LastMs = _openBlock[^1].TimeMs,
            Samples = _openBlock.Count,
            Block = UnsafeByteOperations.UnsafeWrap(SampleBlock.Encode(_source.Schema, _openBlock)),
        };
        lock (_blocks)
        {
            _blocks.Add(block);
        }

        _openBlock.Clear();
    }
}
