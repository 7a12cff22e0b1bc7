using ClusterMonitor.Messages.Metrics.Dense;
using System.Runtime.InteropServices;

namespace ClusterMonitor.Seed.History;

/// <summary>
/// Stores samples as differences from a baseline sample, in one buffer that is reused. Samples that were kept as objects for the length of
/// a block would reach the oldest generation of the garbage collector just before they are released.
/// </summary>
/// <remarks>
/// A sample is a sequence of zigzag varints: its flags, the difference of each column, and its processes. A difference of 0 is followed by
/// the number of further unchanged columns. A process refers to the baseline's process of the same name, or is -1 followed by its name.
/// </remarks>
internal sealed class PackedSamples
{
    /// <summary>Counters drift away from their baseline, which makes their differences longer.</summary>
    private const int SamplesPerBaseline = 120;

    private const int MinGrowthBytes = 1024;

    /// <summary>Centers ASCII on zero, so that each character takes one byte.</summary>
    private const int CharacterOffset = 64;

    private readonly List<Header> _headers = [];
    private byte[] _bytes = [];
    private int _length;
    private Baseline? _baseline;
    private int _baselineUses;

    public int Count => _headers.Count;

    public Header this[int index] => _headers[index];

    /// <summary>Adds the differences of a sample to the values of its baseline, and returns its flags.</summary>
    public static SampleFlags ReadValues(ref ReadOnlySpan<byte> bytes, Span<long> values)
    {
        var flags = (SampleFlags)Read(ref bytes);
        for (var column = 0; column < values.Length; column++)
        {
            var difference = Read(ref bytes);
            values[column] = unchecked(values[column] + difference);
            if (difference == 0)
            {
                column += (int)Read(ref bytes);
            }
        }

        return flags;
    }

    /// <param name="bytes">The bytes that follow the values.</param>
    public static ImmutableArray<ProcessSample> ReadProcesses(ReadOnlySpan<byte> bytes, ImmutableArray<ProcessSample> baseline)
    {
        var processes = new ProcessSample[Read(ref bytes)];
        for (var i = 0; i < processes.Length; i++)
        {
            var index = (int)Read(ref bytes);
            var known = index >= 0
                ? baseline[index]
                : new ProcessSample(0, ReadText(ref bytes), 0, 0, 0) { Script = ReadText(ref bytes), User = ReadText(ref bytes) };
            processes[i] = known with
            {
                Pid = (int)(known.Pid + Read(ref bytes)),
                ResidentBytes = unchecked(known.ResidentBytes + Read(ref bytes)),
                CpuPermyriad = (int)Read(ref bytes),
                Threads = (int)Read(ref bytes),
                Count = (int)Read(ref bytes),
                IsMemoryEstimated = Read(ref bytes) != 0,
            };
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(processes);
    }

    public void Add(LiveSampleEntry entry)
    {
        var sample = entry.ToSample();
        if (_baseline is null || _baseline.Incarnation != entry.Incarnation || !ReferenceEquals(_baseline.Schema, entry.Schema)
            || _baselineUses == SamplesPerBaseline)
        {
            _baseline = new Baseline(entry.Incarnation, entry.Schema, sample);
            _baselineUses = 0;
        }

        _baselineUses++;
        var start = _length;
        Write((long)sample.Flags);
        WriteValues(sample.Values, _baseline.Sample.Values);
        WriteProcesses(sample.Processes, _baseline.Sample.Processes);
        _headers.Add(new Header(_baseline, sample.TimeMs, _length - start));
    }

    /// <summary>Removes up to a number of matching samples, oldest first, and returns their number.</summary>
    public int Remove(Predicate<Header> match, int maxCount = int.MaxValue)
    {
        // The length before the removal is what a block needs, so the buffer only shrinks after a backlog.
        var isOversized = _bytes.Length > (4L * _length) + MinGrowthBytes;
        int kept = 0, offset = 0;
        _length = 0;
        for (var i = 0; i < _headers.Count; i++)
        {
            var header = _headers[i];
            if (i - kept == maxCount || !match(header))
            {
                _bytes.AsSpan(offset, header.Length).CopyTo(_bytes.AsSpan(_length));
                _length += header.Length;
                _headers[kept++] = header;
            }

            offset += header.Length;
        }

        var removed = _headers.Count - kept;
        _headers.RemoveRange(kept, removed);
        if (isOversized)
        {
            TrimExcess();
        }

        return removed;
    }

    /// <summary>Releases the memory that is reserved for further samples.</summary>
    public void TrimExcess()
    {
        Array.Resize(ref _bytes, _length);
        _headers.TrimExcess();
        _baseline = null;
    }

    /// <summary>Returns a copy that any thread may read.</summary>
    public LiveSampleEntry[] ToArray()
    {
        var bytes = _bytes[.._length];
        var entries = new LiveSampleEntry[_headers.Count];
        var offset = 0;
        for (var i = 0; i < entries.Length; i++)
        {
            var (baseline, timeMs, length) = _headers[i];
            var packed = bytes.AsMemory(offset, length);
            entries[i] = new LiveSampleEntry(baseline.Incarnation, baseline.Schema, timeMs, baseline.Sample, packed);
            offset += length;
        }

        return entries;
    }

    private static long Read(ref ReadOnlySpan<byte> bytes)
    {
        var length = 0;
        var value = VarInt.ReadSigned(bytes, ref length);
        bytes = bytes[length..];
        return value;
    }

    private static string ReadText(ref ReadOnlySpan<byte> bytes)
    {
        var text = new char[Read(ref bytes)];
        for (var i = 0; i < text.Length; i++)
        {
            text[i] = (char)(Read(ref bytes) + CharacterOffset);
        }

        return new string(text);
    }

    private void WriteValues(ReadOnlySpan<long> values, ReadOnlySpan<long> baseline)
    {
        for (var column = 0; column < values.Length; column++)
        {
            var difference = unchecked(values[column] - baseline[column]);
            Write(difference);
            if (difference == 0)
            {
                var unchanged = values[(column + 1)..].CommonPrefixLength(baseline[(column + 1)..]);
                Write(unchanged);
                column += unchanged;
            }
        }
    }

    private void WriteProcesses(ImmutableArray<ProcessSample> processes, ImmutableArray<ProcessSample> baseline)
    {
        Write(processes.Length);
        foreach (var process in processes)
        {
            var index = baseline.Length - 1;
            while (index >= 0 && !baseline[index].IsSameProgram(process))
            {
                index--;
            }

            Write(index);
            if (index < 0)
            {
                WriteText(process.Name);
                WriteText(process.Script);
                WriteText(process.User);
            }

            var known = index < 0 ? default : baseline[index];
            Write((long)process.Pid - known.Pid);
            Write(unchecked(process.ResidentBytes - known.ResidentBytes));
            Write(process.CpuPermyriad);
            Write(process.Threads);
            Write(process.Count);
            Write(process.IsMemoryEstimated ? 1 : 0);
        }
    }

    private void WriteText(string text)
    {
        Write(text.Length);
        foreach (var character in text)
        {
            Write(character - CharacterOffset);
        }
    }

    private void Write(long number)
    {
        if (_length + VarInt.MaxBytes > _bytes.Length)
        {
            Array.Resize(ref _bytes, _length + (_length / 4) + MinGrowthBytes);
        }

        _length += VarInt.WriteSigned(_bytes.AsSpan(_length), number);
    }

    /// <param name="Length">The size of the sample in the buffer, in bytes.</param>
    internal readonly record struct Header(Baseline Baseline, long TimeMs, int Length)
    {
        public ulong Incarnation => Baseline.Incarnation;

        public MetricSchema Schema => Baseline.Schema;
    }

    internal sealed record Baseline(ulong Incarnation, MetricSchema Schema, Sample Sample);
}
