using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>Counts the processes that match the patterns of process rules, from the scan of <see cref="ProcessCollector"/>.</summary>
internal sealed class WatchedProcessCollector(ProcessCollector source, WatchList watched) : ICollector
{
    private ImmutableArray<string> _patterns = [];
    private IReadOnlyList<CollectorError> _watchErrors = [];
    private long[] _counts = [];
    private bool[] _isUnreadable = [];

    public string Name => "watched-process";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    /// <summary>Returns the number of matching processes, or null if it is unknown.</summary>
    /// <param name="index">The index in <see cref="ProcessIdentifier.Patterns"/>.</param>
    public static int? Count(ProcessScanner scanner, int index) => Count(scanner, index, out _);

    public void Read(in CollectorTick tick)
    {
        if (source.LastReadTick != tick.Number && !watched.Commands.IsEmpty)
        {
            throw new IOException("the process list is unavailable");
        }

        var hasChanged = _patterns != source.Scanner.Identifier.Patterns;
        if (hasChanged)
        {
            _patterns = source.Scanner.Identifier.Patterns;
            _counts = new long[_patterns.Length];
            _isUnreadable = new bool[_patterns.Length];
            Descriptors = [.. _patterns.Select(SystemMetrics.DescribeWatchedProcess)];
        }

        for (var i = 0; i < _patterns.Length; i++)
        {
            _counts[i] = Count(source.Scanner, i, out var isUnreadable) ?? MetricValue.Missing;
            hasChanged |= isUnreadable != _isUnreadable[i];
            _isUnreadable[i] = isUnreadable;
        }

        if (hasChanged || _watchErrors != watched.Errors)
        {
            _watchErrors = watched.Errors;
            var reason = source.HiddenReason ?? "a process that may match hangs, so its command line cannot be read";
            var unknown = _patterns.Where((_, i) => _isUnreadable[i]);
            Errors = [.. unknown.Select(pattern => new CollectorError($"process {pattern}", reason)), .. _watchErrors];
        }
    }

    public void Write(Span<long> values) => _counts.CopyTo(values);

    /// <param name="isUnreadable">Whether no process matches, but one that cannot be read may match.</param>
    private static int? Count(ProcessScanner scanner, int index, out bool isUnreadable)
    {
        var pattern = scanner.Identifier.Patterns[index];
        var count = 0;
        var isUncertain = scanner is not { HasScanned: true, HiddenReason: null };
        var isPending = false;
        foreach (var process in scanner.Processes)
        {
            if (process.Identity.Matches is not { } matches)
            {
                isUncertain |= MayMatch(pattern, process);
            }
            else if ((matches & (1UL << index)) == 0)
            {
                isPending |= process.Identity.IsNamePending && MayBeFinalName(pattern, process.Identity.Name);
            }
            else if (!process.Stat.IsExiting)
            {
                count++;
            }
        }

        isUnreadable = count == 0 && isUncertain;
        return isUnreadable || isPending ? null : count;
    }

    /// <summary>
    /// Determines whether a pattern can be the final form of a pending name, which gains a directory before the script or a service after
    /// it.
    /// </summary>
    private static bool MayBeFinalName(string pattern, ProgramName name) =>
        pattern.StartsWith($"{name.Executable} ", StringComparison.Ordinal) && ProgramMetrics.MayBeSameScript(name.Script, pattern);

    /// <summary>Judges by the thread name, so that an unrelated process that hangs does not hide an outage.</summary>
    private static bool MayMatch(string pattern, TrackedProcess process)
    {
        var name = process.Stat.Name.ToString();
        return pattern.Contains(name, StringComparison.Ordinal) || pattern.Contains('*') || pattern == process.Name.Text
            || name.EndsWith("MainThread", StringComparison.Ordinal) || Interpreter.Find(name) is not null;
    }
}
