using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.Logging;

public static partial class LogFormatter
{
    public const string LevelKey = "monitor.log.level";

    private static readonly string[] LevelLabels = ["DEBUG", "INFO ", "WARN ", "ERROR"];

    /// <summary>Gets the level names, from most to least verbose, indexed by <see cref="LogLevel"/>.</summary>
    public static ReadOnlySpan<string> LevelNames => new[] { "debug", "info", "warning", "error" };

    /// <summary>
    /// Formats a single-line log entry with a UTC timestamp, for example <c>2026-11-21T20:15:03.123Z INFO source text</c>.
    /// </summary>
    /// <param name="text">The message. Control characters are escaped.</param>
    public static string FormatLine(DateTimeOffset time, LogLevel level, string source, string text) => string.Create(
        CultureInfo.InvariantCulture,
        $"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {LevelLabels[Math.Clamp((int)level, 0, 3)]} {ControlCharEscaper.Escape(source)}  "
            + $"{ControlCharEscaper.Escape(text)}");

    /// <summary>
    /// Removes the common prefix from an Akka log source. For example, <c>[akka://clustermonitor/user/nodes#42]</c> becomes <c>nodes</c>.
    /// </summary>
    public static string ShortenSource(string source)
    {
        var match = ActorPathRegex().Match(source);
        return match.Success ? match.Groups["path"].Value : SystemSuffixRegex().Replace(source, "");
    }

    [GeneratedRegex(
        @"\A\[?akka[a-z.]*://[^/]+/(user/(.*monitoring/supervisor/)?)?(?<path>[^#\]]+)",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex ActorPathRegex();

    [GeneratedRegex(@"\(akka[a-z.]*://[^)]*\)\z", RegexOptions.CultureInvariant)]
    private static partial Regex SystemSuffixRegex();
}
