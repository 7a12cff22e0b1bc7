using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Hosts the helper in process on its Unix socket, in place of systemd socket activation.</summary>
internal sealed class FakeHelperHost : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly Func<HelperConfig> _loadConfig;

    /// <summary>Starts listening on the helper socket.</summary>
    /// <param name="root">The root directory that contains the socket and the host tools.</param>
    public FakeHelperHost(string root, params string[] allowedTasks)
    {
        _loadConfig = () => LoadConfig?.Invoke() ?? new HelperConfig(allowedTasks, root, () => Rights);
        Directory.CreateDirectory(Path.Combine(root, "run"));
        _listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(root, "run/clustermonitor-helper")));
        _listener.Listen();
        _ = ServeAsync();
    }

    public ActionPermissions Rights { get; set; } = ActionPermissions.None;

    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>Gets or sets a config loader that overrides the default config.</summary>
    public Func<HelperConfig>? LoadConfig { get; set; }

    public int ResponseCount { get; private set; }

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync()
    {
        while (true)
        {
            Socket agent;
            try
            {
                agent = await _listener.AcceptAsync();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return; // Listener disposed
            }

            _ = HandleConnectionAsync(agent);
        }
    }

    private async Task HandleConnectionAsync(Socket agent)
    {
        await using var stream = new NetworkStream(agent, ownsSocket: true);
        await new HelperServer(_loadConfig, Time, _ => { }).HandleRequestAsync(stream, CancellationToken.None);
        ResponseCount++;
    }
}
