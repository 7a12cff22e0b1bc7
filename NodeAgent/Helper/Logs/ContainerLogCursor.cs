using System.Buffers;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>
/// Finds each matching line of a container once, across overlapping log requests. The position is the timestamp of the last match and the
/// number of matches with that timestamp, because Podman 4 timestamps have a resolution of one second.
/// </summary>
internal sealed class ContainerLogCursor(LogMatcher matcher, DateTimeOffset time, long matchesAtTime = 0)
{
    private const int DockerFragmentBytes = 16 * 1024;
    private const int DockerTimestampLength = 30;

    private DateTimeOffset _resumeTime;
    private long _matchesToSkip;

    public DateTimeOffset Time { get; private set; } = time;
    public long MatchesAtTime { get; private set; } = matchesAtTime;

    /// <summary>Gets the time of the last line that was read, whether or not it matched.</summary>
    public DateTimeOffset LineTime { get; private set; }

    /// <summary>Must be called before the first line of each response.</summary>
    public void BeginResponse() => (_resumeTime, LineTime, _matchesToSkip) = (Time, Time, MatchesAtTime);

    /// <summary>Returns true if the line is a new match.</summary>
    /// <param name="text">The line without its timestamp.</param>
    /// <param name="maxTime">Lines with a later timestamp are ignored.</param>
    public bool Advance(ReadOnlySpan<byte> line, out ReadOnlySpan<byte> text, DateTimeOffset? maxTime = null)
    {
        // The engine prefixes each message with an RFC 3339 timestamp and a space. Further lines of a message have no prefix.
        text = line;
        if (line.IndexOf((byte)' ') is >= 20 and <= 35 and var length
            && DateTimeOffset.TryParse(Encoding.ASCII.GetString(line[..length]), CultureInfo.InvariantCulture, out var timestamp))
        {
            LineTime = timestamp;
            text = line[(length + 1)..];
            if (length == DockerTimestampLength && text.Length > DockerFragmentBytes)
            {
                text = JoinFragments(text, line[..(length + 1)]);
            }
        }

        if (LineTime < _resumeTime || LineTime > maxTime || !matcher.IsMatch(text) || (LineTime == _resumeTime && _matchesToSkip-- > 0))
        {
            return false;
        }

        // Lines from stdout and stderr can be slightly out of order.
        if (LineTime >= Time)
        {
            MatchesAtTime = LineTime == Time ? MatchesAtTime + 1 : 1;
            Time = LineTime;
        }

        return true;
    }

    /// <summary>
    /// Docker does not frame TTY output, and repeats the timestamp of a long line before each fragment (daemon/logger/copier.go). The
    /// fragment length varies because the json-file driver replaces invalid UTF-8.
    /// </summary>
    private static ReadOnlySpan<byte> JoinFragments(ReadOnlySpan<byte> text, ReadOnlySpan<byte> prefix)
    {
        var joined = new ArrayBufferWriter<byte>(text.Length);
        foreach (var range in text.Split(prefix))
        {
            joined.Write(text[range]);
        }

        return joined.WrittenSpan;
    }
}
