using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class AmbientCapabilitiesTests
{
    private const int NetRaw = 13;

    [Theory]
    [InlineData("agent")]
    [InlineData("seed")]
    public void Packaged_systemd_units_grant_CAP_NET_RAW(string program) => Assert.Contains(
        "AmbientCapabilities=CAP_NET_RAW",
        File.ReadAllLines(Path.Combine(RepositoryPaths.Root, $"packaging/clustermonitor-{program}.service")));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [LinuxOnly]
    public async Task Child_process_inherits_CAP_NET_RAW_only_when_requested(bool inherit)
    {
        var startInfo = ChildStartInfo.Create(["/bin/cat", "/proc/self/status"], []) with
        {
            Output = ChildStreamMode.Pipe,
            InheritNetRawCapability = inherit,
        };

        // Capabilities are per thread, so a dedicated thread keeps the change from affecting other tests.
        var (isRaised, started) = await Task.Factory.StartNew(
            () => (TryRaiseAmbient(), ChildProcess.Start(startInfo)),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        using var child = started;
        using var output = new StreamReader(child.StandardOutput);
        var ambient = (await output.ReadToEndAsync()).Split('\n').Single(l => l.StartsWith("CapAmb:", StringComparison.Ordinal));
        Assert.Equal(inherit && isRaised, (Convert.ToUInt64(ambient.Split()[^1], 16) & (1UL << NetRaw)) != 0);
    }

    /// <summary>
    /// Raises the ambient capability, as systemd does for <c>AmbientCapabilities=</c>. Returns false if the process lacks the privilege.
    /// </summary>
    private static bool TryRaiseAmbient()
    {
        const int Inheritable = 2, PrCapAmbient = 47, Raise = 2;
        uint[] header = [0x20080522, 0]; // version 3, current thread
        var sets = new uint[6];
        Assert.Equal(0, CapGet(header, sets));
        sets[Inheritable] |= 1 << NetRaw;
        return CapSet(header, sets) == 0 && Prctl(PrCapAmbient, Raise, NetRaw, 0, 0) == 0;
    }

    [DllImport("libc", EntryPoint = "capget")]
    private static extern int CapGet(uint[] header, [Out] uint[] sets);

    [DllImport("libc", EntryPoint = "capset")]
    private static extern int CapSet(uint[] header, uint[] sets);

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Prctl(int option, nuint arg2, nuint arg3, nuint arg4, nuint arg5);
}
