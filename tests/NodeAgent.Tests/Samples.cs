using System.Collections.Immutable;

namespace ClusterMonitor.NodeAgent.Tests;

internal static class Samples
{
    public static MetricSchema Schema(int columns = 2, string prefix = "m") => new(Enumerable.Range(0, columns)
        .Select(c => MetricDescriptor.Of($"{prefix}{c}", "1", c % 2 == 0 ? MetricKind.Gauge : MetricKind.Counter, 0)));

    public static Sample At(long second, params long[] values) =>
        new(second * 1000, values.Length == 0 ? [second, second * 10] : values, []);

    public static AgentState Agent(
        ISampleSource? source = null, OutboxLimits? limits = null, Func<MachineInfo>? machine = null, ServiceChecks? checks = null) => new(
        new AgentProfile(
            "0123456789abcdef0123456789abcdef",
            "n1",
            7,
            1000,
            "0.1.0",
            new MachineInfo("os", "6.1", 2, 1 << 30, 500),
            ImmutableSortedDictionary<string, string>.Empty.Add("rack", "a7")),
        source ?? new CountingSource(),
        new Outbox(limits ?? new OutboxLimits()))
        {
            Machine = machine is null ? null : new StandInMachine(machine),
            Checks = checks,
        };
}

/// <summary>A machine on which nothing runs.</summary>
internal sealed class StandInMachine(Func<MachineInfo> look) : IMachine
{
    public ILocalPrograms Programs => throw new NotSupportedException();

    public MachineInfo Look() => look();

    public IEnumerable<ICollector> Collectors(WatchedCommands watched) => [];

    public int? CountProcesses(string program) => 0;

    public ILiveTable Processes() => throw new NotSupportedException();

    public ILiveTable Containers() => Processes();

    public ILiveTable Units() => Processes();
}

/// <summary>Gives 1, 2, 3, …</summary>
internal sealed class CountingSource : ISampleSource
{
    private long _count;

    public IReadOnlyList<string> Failed => ["temperature"];

    public MetricSchema Schema { get; set; } = Samples.Schema(1);

    public CollectedValues Collect() => new(Schema, [.. Enumerable.Repeat(Interlocked.Increment(ref _count), Schema.Count)], []);

    public void Dispose()
    {
    }
}
