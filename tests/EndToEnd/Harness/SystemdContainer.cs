using System.Runtime.InteropServices;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>A container with a real systemd that runs the agent and its helper from the packaged unit files.</summary>
internal sealed class SystemdContainer : IAsyncDisposable
{
    public const string Requirements = "root own-mounts systemd-nspawn dbus-daemon pgrep busybox";

    private readonly string _folder;
    private readonly RunningProgram _bootProcess;

    private SystemdContainer(string folder)
    {
        _folder = folder;
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        var script = Path.Combine(RepositoryPaths.Root, ".ci/booted-machine");
        _bootProcess = RunningProgram.Start(script, folder, folder, Path.GetDirectoryName(Programs.NodeAgent)!, dotnet);
    }

    /// <summary>Boots the container and joins its agent to the fleet.</summary>
    /// <param name="actionsConfig">The contents of the agent's action policy.</param>
    /// <param name="port">The port that the agent uses to connect to the seed.</param>
    /// <param name="helperTasks">The value of <c>monitor.agent.helper</c>.</param>
    public static async Task<SystemdContainer> JoinAsync(
        MonitoredFleet fleet, string name, string actionsConfig, int port, string helperTasks = "off")
    {
        var container = new SystemdContainer(Directory.CreateDirectory(Path.Combine(fleet.Folder, name)).FullName);
        try
        {
            await container.WriteActionPolicyAsync(actionsConfig, helperTasks);
            await Wait.ForAsync(
                "the container has booted", () => container._bootProcess.Output, o => o.EndsWith('\n') || container._bootProcess.HasExited);
            Assert.False(container._bootProcess.HasExited, container._bootProcess.Transcript);
            var token = await fleet.CreateTokenAsync("agent");
            await container.RunAsync($"""
                install -d -o clustermonitor /var/lib/clustermonitor
                setpriv --reuid clustermonitor --regid clustermonitor --clear-groups /usr/lib/clustermonitor/NodeAgent/NodeAgent \
                    agent join 127.0.0.1:{port} --token {token} --name {name} --data /var/lib/clustermonitor --no-run
                systemctl start clustermonitor-agent
                """);
            await fleet.WaitForStateAsync(name, "up");
            return container;
        }
        catch
        {
            await container.DisposeAsync();
            throw;
        }
    }

    /// <summary>Overwrites <c>agent.conf</c> with the specified action policy.</summary>
    public Task WriteActionPolicyAsync(string actionsConfig, string helperTasks = "off") => File.WriteAllTextAsync(
        Path.Combine(_folder, "agent.conf"), $"monitor.agent {{ helper = {helperTasks}, actions {{\n{actionsConfig}\n}} }}");

    /// <summary>Creates a systemd service unit and starts it.</summary>
    public Task StartServiceAsync(string name, string unitSettings) => RunAsync($"""
        cat >/etc/systemd/system/{name}.service <<'END'
        [Service]
        {unitSettings}
        END
        systemctl start {name}
        """);

    /// <summary>Runs a shell script as root in the container and returns its standard output.</summary>
    public async Task<string> RunAsync(string script) =>
        (await RunningProgram.RunAsync(
            "nsenter", _folder, "--target", _bootProcess.Output.Trim(), "--all", "sh", "-ec", script)).GetOutputOrThrow().Trim();

    public async ValueTask DisposeAsync()
    {
        await (_bootProcess.HasExited ? _bootProcess.WaitForExitAsync() : _bootProcess.StopAsync());
        await _bootProcess.DisposeAsync();
    }
}
