namespace ClusterMonitor.Messages.Metrics;

/// <summary>The series of the people who run programs on a node. The series of one metric add up to the total of all processes.</summary>
public static class UserMetrics
{
    /// <summary>The mean CPU usage between two readings, where 1 is one core. It includes processes that have exited.</summary>
    public const string Cpu = "user.cpu.usage";

    /// <summary>The resident memory at the last reading.</summary>
    public const string Memory = "user.memory.usage";

    /// <summary>The attribute that names the person. The series of a program have it only if a person runs the program.</summary>
    public const string Attribute = "user";

    /// <summary>Stands for all system accounts. The parentheses distinguish it from an account.</summary>
    public const string SystemAccounts = "(system)";

    /// <summary>Stands for the people who have no series of their own.</summary>
    public const string OtherPeople = "(others)";

    /// <summary>The value that represents all users in an <see cref="AlertingProgram"/>. No series has this value.</summary>
    public const string AllUsers = "*";

    /// <summary>Determines whether a metric is <see cref="Cpu"/> or <see cref="Memory"/>.</summary>
    public static bool IsUserMetric(string name) => name is Cpu or Memory;

    /// <summary>Describes the CPU usage of a user, in thousandths of a core.</summary>
    public static MetricDescriptor DescribeCpu(string user) => MetricDescriptor.Of(Cpu, "1", MetricKind.Gauge, -3, (Attribute, user));

    /// <summary>Describes the memory of a user, in units of <see cref="ProgramMetrics.MemoryResolutionBytes"/>.</summary>
    public static MetricDescriptor DescribeMemory(string user) => MetricDescriptor.Of(Memory, "By", MetricKind.Gauge, 5, (Attribute, user));
}
