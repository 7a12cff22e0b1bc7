using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Answers requests at the helper's socket, as systemd has it started there.</summary>
internal sealed class StandInHelper : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly HelperServer _door;

    /// <param name="root">The machine's root: the socket is made there, and its programs are asked.</param>
    public StandInHelper(string root, params string[] allowed)
    {
        _door = new HelperServer(() => LoadConfig?.Invoke() ?? new HelperConfig(allowed, root, () => Rights), TimeProvider.System, _ => { });
        Directory.CreateDirectory(Path.Combine(root, "run"));
        _listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(root, "run/clustermonitor-helper")));
        _listener.Listen();
        _ = ServeAsync();
    }

    public ActionRights Rights { get; set; } = ActionRights.None;

    /// <summary>Replaces the fixed config.</summary>
    public Func<HelperConfig>? LoadConfig { get; set; }

    /// <summary>Requests that have been answered.</summary>
    public int Answers { get; private set; }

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
                return; // disposed
            }

            _ = AnswerAsync(agent);
        }
    }

    private async Task AnswerAsync(Socket agent)
    {
        await using var stream = new NetworkStream(agent, ownsSocket: true);
        await _door.AnswerAsync(stream, CancellationToken.None);
        Answers++;
    }
}
