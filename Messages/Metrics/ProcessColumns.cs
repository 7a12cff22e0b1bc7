using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Stores the top processes of a set of samples in columnar form. The same processes recur across samples, so each name is stored once.
/// </summary>
/// <param name="Counts">The number of entries in each sample.</param>
/// <param name="Names">The distinct process names in UTF-8, each optionally followed by a script, a count and a user.</param>
internal sealed record ProcessColumns(long[] Counts, byte[][] Names)
{
    public const int MaxPerSample = 8;

    /// <summary>The maximum length of a process name, in UTF-8 bytes.</summary>
    public const int MaxNameBytes = 255;

    // These bytes never occur in UTF-8, so they cannot be part of a name.
    private const byte ScriptSeparator = 0xFF;
    private const byte UserSeparator = 0xFE;
    private const byte EstimateMarker = 0xFD;

    // The count is stored as text after the script, so that a reader that does not support counts displays it as part of the script.
    private const char CountPrefix = '×';

    /// <summary>Gets the PID of each distinct process.</summary>
    public required long[] Pids { get; init; }

    /// <summary>Gets the index into <see cref="Names"/> for each distinct process.</summary>
    public required long[] NameIndexes { get; init; }

    /// <summary>Gets the process index of each entry, in sample order.</summary>
    public required long[] ProcessIndexes { get; init; }

    /// <summary>Gets the CPU usage of each entry, ordered by process and then by sample.</summary>
    public required long[] Cpu { get; init; }

    /// <summary>Gets the resident set size of each entry, in the same order as <see cref="Cpu"/>.</summary>
    public required long[] ResidentBytes { get; init; }

    /// <summary>Gets the thread count of each entry, in the same order as <see cref="Cpu"/>.</summary>
    public required long[] ThreadCounts { get; init; }

    /// <summary>Converts per-sample process lists to columns.</summary>
    /// <exception cref="ArgumentException">A sample has too many processes, or a name is too long.</exception>
    public static ProcessColumns FromSamples(IReadOnlyList<ImmutableArray<ProcessSample>> samples)
    {
        var counts = samples.Select(s => s.IsDefault ? 0L : s.Length).ToArray();
        if (counts.Any(c => c > MaxPerSample))
        {
            throw new ArgumentException($"sample has {counts.Max()} processes; the maximum is {MaxPerSample}", nameof(samples));
        }

        var entries = new ProcessSample[counts.Sum()];
        var offset = 0;
        foreach (var sample in samples)
        {
            sample.AsSpan().CopyTo(entries.AsSpan(offset));
            offset += sample.AsSpan().Length;
        }

        var names = new Dictionary<ProcessSample, int>();
        var processes = new Dictionary<(int Pid, int Name), int>();
        var processIndexes = new long[entries.Length];
        for (var i = 0; i < entries.Length; i++)
        {
            var program = entries[i] with { Pid = 0, CpuPermyriad = 0, ResidentBytes = 0, Threads = 0 };
            ref var name = ref CollectionsMarshal.GetValueRefOrAddDefault(names, program, out var exists);
            if (!exists)
            {
                name = names.Count - 1;
            }

            ref var process = ref CollectionsMarshal.GetValueRefOrAddDefault(processes, (entries[i].Pid, name), out exists);
            if (!exists)
            {
                process = processes.Count - 1;
            }

            processIndexes[i] = process;
        }

        var bytes = names.Keys.Select(EncodeName).ToArray();
        if (Array.Find(bytes, b => b.Length > MaxNameBytes) is { } tooLong)
        {
            throw new ArgumentException($"process name is {tooLong.Length} bytes long; the maximum is {MaxNameBytes}", nameof(samples));
        }

        var byProcess = SortByProcess(processIndexes, processes.Count);
        return new ProcessColumns(counts, bytes)
        {
            Pids = [.. processes.Keys.Select(p => (long)p.Pid)],
            NameIndexes = [.. processes.Keys.Select(p => (long)p.Name)],
            ProcessIndexes = processIndexes,
            Cpu = [.. byProcess.Select(i => (long)entries[i].CpuPermyriad)],
            ResidentBytes = [.. byProcess.Select(i => entries[i].ResidentBytes)],
            ThreadCounts = [.. byProcess.Select(i => (long)entries[i].Threads)],
        };
    }

    /// <summary>Returns the total number of entries across all samples.</summary>
    /// <exception cref="InvalidDataException">A sample has too many entries.</exception>
    public static int CountEntries(ReadOnlySpan<long> counts)
    {
        var total = 0;
        foreach (var count in counts)
        {
            total += CheckRange(count, 0, MaxPerSample);
        }

        return total;
    }

    /// <summary>Validates that a value is within an inclusive range and returns it.</summary>
    /// <exception cref="InvalidDataException">The value is out of range.</exception>
    public static int CheckRange(long value, long min, long max) => value >= min && value <= max
        ? (int)value
        : throw new InvalidDataException($"invalid value {value} in process table: must be between {min} and {max}");

    /// <summary>Converts the columns to per-sample process lists.</summary>
    /// <exception cref="InvalidDataException">A column contains an out-of-range value.</exception>
    public ImmutableArray<ImmutableArray<ProcessSample>> ToProcesses()
    {
        var names = Names.Select(DecodeName).ToArray();
        var entries = new ProcessSample[ProcessIndexes.Length];
        foreach (var id in ProcessIndexes)
        {
            CheckRange(id, 0, Pids.Length - 1);
        }

        var byProcess = SortByProcess(ProcessIndexes, Pids.Length);
        for (var k = 0; k < byProcess.Length; k++)
        {
            var process = ProcessIndexes[byProcess[k]];
            entries[byProcess[k]] = names[CheckRange(NameIndexes[process], 0, names.Length - 1)] with
            {
                Pid = CheckRange(Pids[process], int.MinValue, int.MaxValue),
                CpuPermyriad = CheckRange(Cpu[k], int.MinValue, int.MaxValue),
                ResidentBytes = ResidentBytes[k],
                Threads = CheckRange(ThreadCounts[k], int.MinValue, int.MaxValue),
            };
        }

        var result = ImmutableArray.CreateBuilder<ImmutableArray<ProcessSample>>(Counts.Length);
        var next = 0;
        foreach (var count in Counts)
        {
            result.Add(ImmutableArray.Create(entries, next, (int)count));
            next += (int)count;
        }

        return result.MoveToImmutable();
    }

    // The script is truncated to the remaining space, so that it cannot cause a block to be rejected.
    private static byte[] EncodeName(ProcessSample program)
    {
        var nameBytes = Encoding.UTF8.GetBytes(program.Name);
        byte[] suffix = program.User.Length > 0 ? [UserSeparator, .. Encoding.UTF8.GetBytes(program.User)] : [];
        if (program.IsMemoryEstimated)
        {
            suffix = [.. suffix, EstimateMarker];
        }

        if (nameBytes.Length + suffix.Length > MaxNameBytes)
        {
            suffix = [];
        }

        var space = Math.Max(0, MaxNameBytes - nameBytes.Length - suffix.Length - 1);
        return [.. nameBytes, .. EncodeScript(program.Script, program.Count, space), .. suffix];
    }

    private static byte[] EncodeScript(string script, int count, int space)
    {
        var countBytes = Encoding.UTF8.GetBytes(FormattableString.Invariant($"{(script.Length > 0 ? " " : "")}{CountPrefix}{count}"));

        // A script that looks like it ends with a count needs an explicit one.
        if ((count == 1 && SplitCount(script).Script == script) || countBytes.Length > space)
        {
            countBytes = [];
        }

        Span<byte> scriptBytes = stackalloc byte[space - countBytes.Length];
        Utf8.FromUtf16(script, scriptBytes, out _, out var length);
        return length + countBytes.Length == 0 ? [] : [ScriptSeparator, .. scriptBytes[..length], .. countBytes];
    }

    private static ProcessSample DecodeName(byte[] encoded)
    {
        var isEstimated = encoded is [.., EstimateMarker];
        ReadOnlySpan<byte> bytes = isEstimated ? encoded.AsSpan(..^1) : encoded;
        var user = RemoveSuffix(ref bytes, UserSeparator);
        var (script, count) = SplitCount(RemoveSuffix(ref bytes, ScriptSeparator));
        return new ProcessSample(0, Encoding.UTF8.GetString(bytes), 0, 0, 0)
        {
            Script = script,
            Count = count,
            User = user,
            IsMemoryEstimated = isEstimated,
        };
    }

    /// <summary>Removes a separator and the text that follows it, and returns that text.</summary>
    private static string RemoveSuffix(ref ReadOnlySpan<byte> bytes, byte separator)
    {
        var index = bytes.IndexOf(separator);
        if (index < 0)
        {
            return "";
        }

        var text = Encoding.UTF8.GetString(bytes[(index + 1)..]);
        bytes = bytes[..index];
        return text;
    }

    private static (string Script, int Count) SplitCount(string text)
    {
        var start = text.LastIndexOf(' ') + 1;
        if (text.AsSpan(start) is [CountPrefix, .. var digits]
            && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count))
        {
            return (text[..Math.Max(0, start - 1)], count);
        }

        return (text, 1);
    }

    // Returns the entry indexes grouped by process, using a stable counting sort.
    private static int[] SortByProcess(long[] processIndexes, int processCount)
    {
        var next = new int[processCount + 1];
        foreach (var id in processIndexes)
        {
            next[id + 1]++;
        }

        for (var p = 1; p <= processCount; p++)
        {
            next[p] += next[p - 1];
        }

        var order = new int[processIndexes.Length];
        for (var i = 0; i < processIndexes.Length; i++)
        {
            order[next[processIndexes[i]]++] = i;
        }

        return order;
    }
}
