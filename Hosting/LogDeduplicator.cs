using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting;

/// <summary>Removes the lines that a restarted search returns again. This type is not thread-safe.</summary>
public sealed class LogDeduplicator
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
            var key = (line.Node, GetSourceBeforeRotation(line));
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
    // A name such as worker-1 is ambiguous, so it is treated as a rotated file only if lines from the original file have been seen.
    private string GetSourceBeforeRotation(LogLine line)
    {
        if (!line.Source.StartsWith("file:", StringComparison.Ordinal))
        {
            return line.Source;
        }

        var name = line.Source[..^RotatedLogName.GetCompressionExtension(line.Source).Length];
        for (var i = name.LastIndexOf('/') + 1; i < name.Length; i++)
        {
            if (RotatedLogName.IsRotationSuffix(name[i..])
                && (name.AsSpan(0, i).EndsWith(".log", StringComparison.Ordinal) || _positions.ContainsKey((line.Node, name[..i]))))
            {
                return name[..i];
            }
        }

        return name;
    }
}
