namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>A temporary directory tree that replaces /proc and /sys in tests.</summary>
internal sealed class KernelTree : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("kernel-").FullName;

    public string Root => _root;

    public string Proc => Path.Combine(_root, "proc");

    public string Sys => Path.Combine(_root, "sys");

    public KernelTree WithFile(string path, string text)
    {
        var file = Path.Combine(_root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
        return this;
    }

    /// <summary>
    /// Adds network interfaces with non-zero counters. Each argument is an interface name followed by the files to create in
    /// /sys/class/net/NAME, for example "eth0 device/x type=1".
    /// </summary>
    public KernelTree WithInterfaces(params ReadOnlySpan<string> interfaces)
    {
        var lines = "Inter-| Receive\n face |bytes\n";
        foreach (var line in interfaces)
        {
            var fields = line.Split(' ');
            lines += $"{fields[0]}: 7 1 0 0 0 0 0 0 7 1 0 0 0 0 0 0\n";
            WithFile($"sys/class/net/{fields[0]}/ifindex", "5\n")
                .WithFile($"sys/class/net/{fields[0]}/iflink", "5\n")
                .WithFile($"sys/class/net/{fields[0]}/type", "1\n");
            foreach (var entry in fields[1..])
            {
                var value = entry.Split('=');
                WithFile($"sys/class/net/{fields[0]}/{value[0]}", value.Length > 1 ? value[1] + "\n" : "");
            }
        }

        return WithFile("proc/net/dev", lines);
    }

    public static string[] GetDeviceNames(ICollector collector) =>
        [.. ProcFixture.Collect(collector).Keys
            .Select(k => k[(k.IndexOf("device=", StringComparison.Ordinal) + 7)..].Split(',', '}')[0])
            .Distinct()];

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
