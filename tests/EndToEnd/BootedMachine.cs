using System.Runtime.InteropServices;

namespace ClusterMonitor.EndToEnd;

/// <summary>A machine with a real systemd, on which agent and helper run by the units of their package.</summary>
internal sealed class BootedMachine : IAsyncDisposable
{
    public const string Needs = "root own-mounts systemd-nspawn dbus-daemon pgrep busybox";

    private readonly string _folder;
    private readonly RunningProgram _boot;

    private BootedMachine(string folder)
    {
        _folder = folder;
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        var script = Path.Combine(Clone.Root, ".ci/booted-machine");
        _boot = RunningProgram.Start(script, folder, folder, Path.GetDirectoryName(Programs.NodeAgent)!, dotnet);
    }

    /// <summary>Boots it, and lets its agent join.</summary>
    /// <param name="deeds">What its owner allows.</param>
    /// <param name="port">By which it reaches the seed.</param>
    public static async Task<BootedMachine> JoinAsync(MonitoredFleet fleet, string name, string deeds, int port)
    {
        var machine = new BootedMachine(Directory.CreateDirectory(Path.Combine(fleet.Folder, name)).FullName);
        try
        {
            await machine.AllowAsync(deeds);
            await Wait.ForAsync("it has booted", () => machine._boot.Output, o => o.EndsWith('\n') || machine._boot.HasExited);
            Assert.False(machine._boot.HasExited, machine._boot.Transcript);
            var token = await fleet.TokenAsync("agent");
            await machine.RunAsync($"""
                install -d -o clustermonitor /var/lib/clustermonitor
                setpriv --reuid clustermonitor --regid clustermonitor --clear-groups /usr/lib/clustermonitor/NodeAgent/NodeAgent \
                    join 127.0.0.1:{port} --token {token} --name {name} --data /var/lib/clustermonitor --no-run
                systemctl start clustermonitor-agent
                """);
            await fleet.UntilStateAsync(name, "up");
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    /// <summary>Writes the owner's file.</summary>
    public Task AllowAsync(string deeds) => File.WriteAllTextAsync(
        Path.Combine(_folder, "agent.conf"), $"monitor.agent {{ helper = off, deeds {{\n{deeds}\n}} }}");

    /// <summary>Writes a service, and starts it.</summary>
    public Task StartServiceAsync(string name, string lines) => RunAsync($"""
        cat >/etc/systemd/system/{name}.service <<'END'
        [Service]
        {lines}
        END
        systemctl start {name}
        """);

    /// <summary>Runs a script there as root, and returns what it printed.</summary>
    public async Task<string> RunAsync(string script) =>
        (await RunningProgram.RunAsync("nsenter", _folder, "--target", _boot.Output.Trim(), "--all", "sh", "-ec", script)).Answer().Trim();

    public async ValueTask DisposeAsync()
    {
        await (_boot.HasExited ? _boot.EndAsync() : _boot.StopAsync());
        await _boot.DisposeAsync();
    }
}
