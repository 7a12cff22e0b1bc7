using ClusterMonitor.NodeAgent.Collectors.Own;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>A temporary machine root with a folder <c>/metrics</c>, and the collector that reads it.</summary>
internal sealed class CustomMetricsRig : IDisposable
{
    public CustomMetricsRig() => Directory.CreateDirectory(Folder, FileModes.OwnerFolder);

    public static string UserId =>
        File.ReadLines("/proc/self/status").First(l => l.StartsWith("Uid:", StringComparison.Ordinal)).Split('\t')[1];

    public KernelTree Tree { get; } = new();

    public List<string> Log { get; } = [];

    public string Folder => Path.Combine(Tree.Root, "metrics");

    public TimeProvider Time { get; set; } = TimeProvider.System;

    public static CustomMetricSource Parse(string text, string name = "test") => OpenMetricsText.Read(name, Encoding.UTF8.GetBytes(text));

    /// <summary>Lines with one series each, numbered from <paramref name="first"/>.</summary>
    public static string Series(string name, int count, int first = 0, int labelLength = 1) =>
        string.Concat(Enumerable.Range(first, count).Select(i => $"{name}{{id=\"{$"{i}".PadLeft(labelLength, '0')}\"}} 1\n"));

    /// <summary>Collects up to 50 ticks per second until the condition holds.</summary>
    public static void Until(CollectorSet set, Func<bool> condition)
    {
        for (var tick = 0; tick < 1500 && !condition(); tick++)
        {
            set.Collect();
            SpinWait.SpinUntil(condition, 20);
        }

        Assert.True(condition(), $"{set.Schema.Count} columns, failed: {string.Join(", ", set.Failed)}");
    }

    /// <summary>Collects one tick, and returns the value of the only series with this name, or NaN.</summary>
    public static double Value(CollectorSet set, string name)
    {
        var (schema, values, _) = set.Collect();
        return schema.Descriptors.SingleOrDefault(d => d.Name == name) is { } metric
            ? metric.ToDouble(values[schema.IndexOf(metric)])
            : double.NaN;
    }

    public static void UntilValue(CollectorSet set, string name, double expected)
    {
        var actual = double.NaN;
        var arrived = SpinWait.SpinUntil(() => (actual = Value(set, name)) == expected, TimeSpan.FromSeconds(30));
        Assert.True(arrived, $"{name} is {actual}, failed: {string.Join(", ", set.Failed)}");
    }

    public CustomMetricsCollector Collector(
        string? socket = null, string[]? folders = null, string[]? textfiles = null, ILocalPrograms? programs = null)
    {
        programs ??= new LinuxPrograms(Tree.Root);
        return new CustomMetricsCollector(new MetricFolders(folders ?? ["/metrics"], textfiles ?? [], programs, Time), socket, programs, Time);
    }

    public CollectorSet Set(string? socket = null) => Set(Collector(socket));

    public CollectorSet Set(CustomMetricsCollector collector) => new([collector], Time, Log.Add);

    /// <summary>A set after its first tick, which has the first result of every file and program.</summary>
    public async Task<CollectorSet> LoadAsync(string[]? folders = null, string[]? textfiles = null)
    {
        var collector = Collector(null, folders, textfiles);
        await collector.LoadAsync();
        var set = Set(collector);
        set.Collect();
        return set;
    }

    /// <summary>Writes an executable file, and returns its path. Its folders are private, whatever the umask is.</summary>
    public string Program(string name, string text, UnixFileMode more = default, string folder = "metrics")
    {
        var path = Tree.Root;
        foreach (var part in folder.Split('/'))
        {
            path = Directory.CreateDirectory(Path.Combine(path, part), FileModes.OwnerFolder).FullName;
        }

        path = Path.Combine(path, name);
        File.WriteAllText(path, text + "\n");
        File.SetUnixFileMode(path, FileModes.OwnerFolder | more);
        return path;
    }

    public void Dispose() => Tree.Dispose();
}
