using System.Text.RegularExpressions;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting;

/// <summary>Removes the lines that a restarted search returns again. This type is not thread-safe.</summary>
public sealed partial class LogDeduplicator
{
    // Many logs have a resolution of one second, so a position includes the number of lines with the newest timestamp.
    private readonly Dictionary<(string Node, string Source), (long TimeUs, int Count)> _positions = [];
    private Dictionary<(string Node, string Source), (long TimeUs, int Count)> _skipUntil = [];

    /// <summary>Indicates that the next batch from each node can repeat earlier lines.</summary>
    public void Restart() => _skipUntil = new(_positions);

    /// <summary>Returns the new lines of a batch that is sorted by time.</summary>
    public IReadOnlyList<LogLine> Filter(IReadOnlyList<LogLine> batch)
    {
        var added = new List<LogLine>();
        foreach (var line in batch)
        {
            var key = (line.Node, GetSourceBeforeRotation(line.Source));
            if (_skipUntil.TryGetValue(key, out var skip)
                && (line.TimeEstimated || line.TimeUs < skip.TimeUs || (line.TimeUs == skip.TimeUs && skip.Count > 0)))
            {
                _skipUntil[key] = (skip.TimeUs, line.TimeUs == skip.TimeUs ? skip.Count - 1 : skip.Count);
                continue;
            }

            var (newestUs, count) = _positions.GetValueOrDefault(key);
            if (line.TimeUs >= newestUs)
            {
                _positions[key] = (line.TimeUs, line.TimeUs == newestUs ? count + 1 : 1);
            }

            added.Add(line);
        }

        // Later batches contain only new lines, even if a node's clock moves backward.
        var nodes = batch.Select(line => line.Node).ToHashSet(StringComparer.Ordinal);
        _skipUntil = _skipUntil.Where(entry => !nodes.Contains(entry.Key.Node)).ToDictionary();
        return added;
    }

    // Lines that were followed in app.log are returned from app.log.1 if the file was rotated before the restart.
    private static string GetSourceBeforeRotation(string source) =>
        source.StartsWith("file:", StringComparison.Ordinal) ? RotationSuffixRegex.Replace(source, "") : source;

    // Matches logrotate suffixes. The lookbehind excludes files that are named after an IP address.
    [GeneratedRegex(@"((?<!\d)\.\d{1,3}|[-.]\d{4}-?\d\d-?\d\d[-_\d]*)(\.gz)?$", RegexOptions.ExplicitCapture)]
    private static partial Regex RotationSuffixRegex { get; }
}
