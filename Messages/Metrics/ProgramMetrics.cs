using System.Buffers;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>The series of the programs that an agent follows.</summary>
public static class ProgramMetrics
{
    /// <summary>The mean CPU usage between two readings, where 1 is one core.</summary>
    public const string Cpu = "program.cpu.usage";

    /// <summary>The resident memory at the last reading.</summary>
    public const string Memory = "program.memory.usage";

    /// <summary>1 while <see cref="Memory"/> is an estimate. Only programs whose memory has been estimated have this series.</summary>
    public const string MemoryEstimated = "program.memory.estimated";

    /// <summary>The attribute that names the program. See <see cref="GetProgramName"/>.</summary>
    public const string Attribute = "program";

    /// <summary>The resolution of the stored memory. Finer values would mostly store noise.</summary>
    public const long MemoryResolutionBytes = 100_000;

    /// <summary>The length at which process lists truncate a name, so that such a name still identifies its series.</summary>
    public const int MaxNameLength = 60;

    /// <summary>The prefix of the name of a script whose directory is not known yet.</summary>
    public const string UnknownDirectory = ".../";

    /// <summary>The number of trailing characters that are kept when a name is shortened.</summary>
    public const int KeptTailLength = 30;

    /// <summary>The characters that have a meaning in selectors and patterns.</summary>
    private static readonly SearchValues<char> ReservedCharacters = SearchValues.Create(",{}*?!\"'");

    /// <summary>Determines whether a metric is <see cref="Cpu"/> or <see cref="Memory"/>.</summary>
    public static bool IsProgramMetric(string name) => name is Cpu or Memory;

    /// <summary>Describes the CPU usage of a program, in thousandths of a core.</summary>
    /// <param name="user">The person who runs the program, or an empty string for system accounts.</param>
    public static MetricDescriptor DescribeCpu(string program, string user = "") => Describe(Cpu, "1", -3, program, user);

    /// <summary>Describes the memory of a program, in units of <see cref="MemoryResolutionBytes"/>.</summary>
    public static MetricDescriptor DescribeMemory(string program, string user = "") => Describe(Memory, "By", 5, program, user);

    /// <summary>Describes the flag that marks the memory of a program as an estimate.</summary>
    public static MetricDescriptor DescribeMemoryEstimated(string program, string user = "") =>
        Describe(MemoryEstimated, "1", 0, program, user);

    /// <summary>Returns the attribute value for the name of a process, which includes its script.</summary>
    public static string GetProgramName(string processName)
    {
        // The kernel renames its worker threads after each work item.
        if (processName.StartsWith("kworker/", StringComparison.Ordinal))
        {
            return "kworker";
        }

        var name = processName.Trim();
        if (name.Length > MaxNameLength)
        {
            name = name[..(char.IsHighSurrogate(name[MaxNameLength - 1]) ? MaxNameLength - 1 : MaxNameLength)].TrimEnd();
        }

        if (name.AsSpan().ContainsAny(ReservedCharacters))
        {
            name = string.Concat(name.Select(character => ReservedCharacters.Contains(character) ? '_' : character));
        }

        return name.Length == 0 ? "_" : name;
    }

    /// <summary>
    /// Determines whether a script name that starts with <see cref="UnknownDirectory"/> can refer to the same script as a final name.
    /// </summary>
    public static bool MayBeSameScript(string pendingScript, string finalName)
    {
        var file = pendingScript.Replace(UnknownDirectory, "", StringComparison.Ordinal);
        return finalName.Contains(file[Math.Max(0, file.Length - KeptTailLength)..], StringComparison.Ordinal);
    }

    private static MetricDescriptor Describe(string metric, string unit, int scale, string program, string user) => user.Length == 0
        ? MetricDescriptor.Of(metric, unit, MetricKind.Gauge, scale, (Attribute, program))
        : MetricDescriptor.Of(metric, unit, MetricKind.Gauge, scale, (Attribute, program), (UserMetrics.Attribute, user));
}
