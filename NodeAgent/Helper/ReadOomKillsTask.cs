using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Writes the OOM kills since a given value of the <c>oom_kill</c> counter, one per line. Kills are selected by count, because the clock
/// of the kernel log drifts from all clocks that a process can read.
/// </summary>
internal static partial class ReadOomKillsTask
{
    public const string Name = "oom-kills";

    private const int MaxKills = 50;
    private const int MaxAttempts = 3;
    private const int OpenFlags = 0x80000 | NonBlockingFile.OpenFlag; // O_RDONLY | O_CLOEXEC | O_NONBLOCK
    private const int NoMoreRecords = 11; // EAGAIN
    private const int RecordsOverwritten = 32; // EPIPE

    public static async Task RunAsync(HelperRequest request)
    {
        if (request.Arguments is not [var text] || !long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count))
        {
            throw new IOException("invalid arguments: expected a number of OOM kills");
        }

        foreach (var kill in Read(request.Root, count))
        {
            var cause = kill.IsAtLimit ? "limit" : "host";
            var line = FormattableString.Invariant(
                $"{kill.Number}\t{kill.Sequence}\t{kill.Pid}\t{kill.UserId}\t{cause}\t{kill.Cgroup}\t{kill.Name}");
            await request.WriteLineAsync(line).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the latest kills after the first <paramref name="knownCount"/> ones, oldest first.</summary>
    /// <exception cref="IOException">The kernel log cannot be read.</exception>
    public static List<OomKillRecord> Read(string root, long knownCount)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var total = ReadTotal(root);
            var log = ReadLog($"{root}/dev/kmsg");
            if (ReadTotal(root) == total)
            {
                var kills = KernelOomLog.Parse(log);
                var numbered = kills.Select((kill, index) => kill with { Number = total - kills.Count + index + 1 });
                return [.. numbered.Where(kill => kill.Number > knownCount).TakeLast(MaxKills)];
            }
        }

        return [];
    }

    /// <exception cref="IOException">The line is malformed.</exception>
    public static OomKillRecord ParseLine(string line)
    {
        if (line.Split('\t') is not [var numberText, var sequenceText, var pid, var user, var cause, var cgroup, var name]
            || !long.TryParse(numberText, CultureInfo.InvariantCulture, out var number)
            || !long.TryParse(sequenceText, CultureInfo.InvariantCulture, out var sequence))
        {
            throw new IOException("invalid response: expected an OOM kill");
        }

        uint? userId = uint.TryParse(user, CultureInfo.InvariantCulture, out var id) ? id : null;
        return new OomKillRecord(sequence, ListSocketsTask.ParsePid(pid), userId, cause == "limit", cgroup, name) { Number = number };
    }

    private static long ReadTotal(string root) =>
        File.ReadLines($"{root}/proc/vmstat").FirstOrDefault(line => line.StartsWith("oom_kill ", StringComparison.Ordinal)) is { } found
            ? long.Parse(found.Split(' ')[1], CultureInfo.InvariantCulture)
            : 0;

    /// <summary>Each read returns one record. Without O_NONBLOCK, the last one would wait for the next record.</summary>
    private static string ReadLog(string path)
    {
        var descriptor = open(path, OpenFlags);
        if (descriptor < 0)
        {
            throw new IOException($"cannot open {path}: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        try
        {
            var log = new StringBuilder();
            var buffer = new byte[8192];
            while (true)
            {
                var length = (int)read(descriptor, buffer, buffer.Length);
                var error = length < 0 ? Marshal.GetLastPInvokeError() : 0;
                if (length > 0)
                {
                    log.Append(Encoding.Latin1.GetString(buffer, 0, length));
                }
                else if (error is 0 or NoMoreRecords)
                {
                    return log.ToString();
                }
                else if (error == RecordsOverwritten)
                {
                    // Kills are numbered from the end, so the log must have no gap.
                    log.Clear();
                }
                else
                {
                    throw new IOException($"cannot read {path}: {Marshal.GetPInvokeErrorMessage(error)}");
                }
            }
        }
        finally
        {
            _ = close(descriptor);
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint read(int descriptor, Span<byte> buffer, nint count);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);
}
