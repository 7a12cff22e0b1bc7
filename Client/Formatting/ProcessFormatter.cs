using ClusterMonitor.Messages.Metrics;

namespace ClusterMonitor.Client.Formatting;

/// <summary>Formats the rows of process lists. A row is one process, or the sum of the processes of a program.</summary>
internal static class ProcessFormatter
{
    public const string EstimateLegend = "~ estimated";

    public const string SharedMemoryLegend = "workers share memory";

    /// <summary>Smaller processes do not change the ranking, even if they share all of their memory.</summary>
    private const long MinWorkerBytes = 32 << 20;

    /// <summary>Selects the series of a row whose account may be a person or a system account.</summary>
    public const string AccountAttribute = "account";

    /// <summary>Returns the PID, or null for a row of several processes, for which older agents report the PID of one member.</summary>
    public static int? GetPid(int pid, int count) => count > 1 ? null : pid;

    public static string FormatPid(int pid, int count) => GetPid(pid, count)?.ToString(CultureInfo.InvariantCulture) ?? "-";

    /// <summary>Shortens the name of a row, and keeps the number of processes at its end.</summary>
    public static string ShortenName(string name, int width, string ellipsis)
    {
        var suffix = name.LastIndexOf(" ×", StringComparison.Ordinal) is >= 0 and var index ? name[index..] : "";
        return suffix.Length + ellipsis.Length < width
            ? LineFitter.Shorten(name[..^suffix.Length], width - suffix.Length, ellipsis) + suffix
            : LineFitter.Shorten(name, width, ellipsis);
    }

    /// <summary>Determines whether a program has several large rows, whose sum would count their shared memory repeatedly.</summary>
    public static bool HasPool(IEnumerable<(string Node, string Name, string User, long Bytes)> rows) =>
        rows.Where(row => row.Bytes >= MinWorkerBytes).CountBy(row => (row.Node, row.Name, row.User)).Any(program => program.Value > 1);

    public static string FormatMemory(long bytes, bool isEstimated)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        return string.Concat(isEstimated ? "~" : "", Quantity.Size(bytes, buffer));
    }

    /// <summary>Returns the explorer's metric that charts the program of a row.</summary>
    /// <param name="isPerson">False for a system account, and for a stored row, which does not record the kind of account.</param>
    public static string GetExplorerMetric(string name, string script, string user, bool isPerson)
    {
        var program = ProgramMetrics.GetProgramName(ProcessSample.FormatName(name, script));
        var attribute = isPerson ? UserMetrics.Attribute : AccountAttribute;
        return user.Length == 0 ? $"program {program}" : $"program {program}{{{attribute}={user}}}";
    }

    public static string FormatWarning(ProcessListWarning warning, int maxNames)
    {
        var omitted = warning.NodeCount - Math.Min(maxNames, warning.Nodes.Count);
        return $"{string.Join(", ", warning.Nodes.Take(maxNames))}{(omitted > 0 ? $" and {omitted} more" : "")}: {warning.Message}";
    }
}
