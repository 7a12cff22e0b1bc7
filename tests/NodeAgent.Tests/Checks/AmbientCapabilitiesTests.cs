using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class AmbientCapabilitiesTests
{
    private const int NetRaw = 13;

    [Theory]
    [InlineData("agent")]
    [InlineData("seed")]
    public void The_packaged_services_may_ping(string program) => Assert.Contains(
        "AmbientCapabilities=CAP_NET_RAW", File.ReadAllLines(Path.Combine(Clone.Root, $"packaging/clustermonitor-{program}.service")));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_child_process_gets_the_capability_for_pings_only_on_request(bool inherit)
    {
        var start = ChildStartInfo.Create(["/bin/cat", "/proc/self/status"], []) with
        {
            Output = ChildStream.Pipe,
            InheritNetRaw = inherit,
        };

        // On a thread of its own, whose capabilities end with it.
        var (isRaised, started) = await Task.Factory.StartNew(
            () => (TryRaiseAmbient(), ChildProcess.Start(start)),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        using var child = started;
        using var output = new StreamReader(child.StandardOutput);
        var ambient = (await output.ReadToEndAsync()).Split('\n').Single(l => l.StartsWith("CapAmb:", StringComparison.Ordinal));
        Assert.Equal(inherit && isRaised, (Convert.ToUInt64(ambient.Split()[^1], 16) & (1UL << NetRaw)) != 0);
    }

    /// <summary>Does what systemd does for <c>AmbientCapabilities=</c>. False without the privilege.</summary>
    private static bool TryRaiseAmbient()
    {
        const int Inheritable = 2, PrCapAmbient = 47, Raise = 2;
        uint[] header = [0x20080522, 0]; // version 3, this thread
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
