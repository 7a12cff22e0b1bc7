using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>A process that the OOM killer has killed.</summary>
/// <param name="Sequence">The sequence number of the log record.</param>
/// <param name="UserId">The real user ID, which older kernels do not log.</param>
/// <param name="IsAtLimit">Whether a cgroup reached its limit. Otherwise, the host ran out of memory.</param>
/// <param name="Cgroup">The memory cgroup, or an empty string if the kernel has omitted it because of its rate limit.</param>
/// <param name="Name">The kernel's name for the process.</param>
internal sealed record OomKillRecord(long Sequence, int Pid, uint? UserId, bool IsAtLimit, string Cgroup, string Name)
{
    /// <summary>Gets the value of the <c>oom_kill</c> counter in /proc/vmstat after this kill.</summary>
    public long Number { get; init; }
}

/// <summary>
/// Finds the OOM kills in the kernel log. See Documentation/ABI/testing/dev-kmsg for the records, and mm/oom_kill.c for the messages.
/// </summary>
internal static partial class KernelOomLog
{
    /// <summary>The priority includes the facility, which is 0 for the kernel. Records from user space cannot have that facility.</summary>
    private const int MaxKernelPriority = 7;

    private const long MaxGroupKillMicroseconds = 1_000_000;

    /// <summary>Returns one record for each kill that the kernel has counted, oldest first.</summary>
    public static List<OomKillRecord> Parse(string log)
    {
        List<OomKillRecord> kills = [];
        var summary = Match.Empty;
        var isAtLimit = false;
        long groupKillEnd = 0;
        foreach (var (sequence, time, message) in ReadKernelRecords(log))
        {
            // Older kernels give the cause in a separate message.
            isAtLimit |= message.StartsWith("Memory cgroup out of memory", StringComparison.Ordinal);
            if (SummaryMessage().Match(message) is { Success: true } match)
            {
                summary = match;
                groupKillEnd = 0;
            }
            else if (kills.Count > 0 && GroupKillMessage().IsMatch(message))
            {
                groupKillEnd = time + MaxGroupKillMicroseconds;
            }
            else if (KillMessage().Match(message) is { Success: true } kill)
            {
                // With memory.oom.group, the other processes of the cgroup are killed only because the first one was.
                kills.Add(time < groupKillEnd ? kills[^1] with { Sequence = sequence } : CreateRecord(sequence, kill, summary, isAtLimit));
                summary = Match.Empty;
                isAtLimit = false;
            }
        }

        return kills;
    }

    /// <summary>A record is "PRIORITY,SEQUENCE,MICROSECONDS,FLAGS;MESSAGE".</summary>
    private static IEnumerable<(long Sequence, long Time, string Message)> ReadKernelRecords(string log)
    {
        foreach (var line in log.Split('\n'))
        {
            if (line.Split(';', 2) is [var header, var message] && header.Split(',') is [var priority, var sequence, var time, ..]
                && ParseNumber(priority) <= MaxKernelPriority && ParseNumber(sequence) is { } number
                && ParseNumber(time) is { } microseconds)
            {
                yield return (number, microseconds, message);
            }
        }
    }

    private static OomKillRecord CreateRecord(long sequence, Match kill, Match summary, bool isAtLimit)
    {
        var pid = kill.Groups["pid"].Value;
        var own = summary.Groups["pid"].Value == pid ? summary : Match.Empty;
        var userId = ParseNumber(kill.Groups["uid"].Value) ?? ParseNumber(own.Groups["uid"].Value);
        return new OomKillRecord(
            sequence,
            int.Parse(pid, CultureInfo.InvariantCulture),
            (uint?)userId,
            isAtLimit,
            Unescape(own.Groups["cgroup"].Value),
            Unescape(kill.Groups["name"].Value));
    }

    private static long? ParseNumber(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The kernel writes backslashes and all bytes outside printable ASCII as "\xNN".</summary>
    private static string Unescape(string text)
    {
        var bytes = EscapedByte().Replace(text, escape => $"{(char)Convert.ToByte(escape.Value[2..], 16)}");
        return string.Concat(Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes)).Select(c => char.IsControl(c) ? '\uFFFD' : c));
    }

    [GeneratedRegex(@"\Aoom-kill:.*?,task_memcg=(?<cgroup>.*),task=.*,pid=(?<pid>[0-9]{1,9}),uid=(?<uid>[0-9]+)\z")]
    private static partial Regex SummaryMessage();

    [GeneratedRegex(@"\A([\w ()]+: )?Killed process (?<pid>[0-9]{1,9}) \((?<name>.*)\) total-vm:(.*UID:(?<uid>[0-9]+))?")]
    private static partial Regex KillMessage();

    [GeneratedRegex(@"\ATasks in .* are going to be killed due to memory\.oom\.group set\z")]
    private static partial Regex GroupKillMessage();

    [GeneratedRegex(@"\\x[0-9a-f]{2}")]
    private static partial Regex EscapedByte();
}
