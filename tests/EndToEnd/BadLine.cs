using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.EndToEnd;

/// <summary>Passes connections on to a port of this machine, and what comes back no faster than a bad line would.</summary>
internal sealed class BadLine : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly int _to;
    private readonly int _bytesPerSecond;
    private TaskCompletionSource _closed = new();
    private int _cuts;

    public BadLine(int to, int bytesPerSecond = int.MaxValue)
    {
        (_to, _bytesPerSecond) = (to, bytesPerSecond);
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>
    /// Like a firewall that forgets the connections there are: it passes nothing on any more and tells nobody. New connections work.
    /// </summary>
    public void Cut() => Interlocked.Increment(ref _cuts);

    /// <summary>Closes the connections there are. New connections work.</summary>
    public void Close() => Interlocked.Exchange(ref _closed, new TaskCompletionSource()).SetResult();

    public void Dispose()
    {
        _end.Cancel();
        _listener.Stop();
        _end.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            _ = PassOnAsync(await _listener.AcceptTcpClientAsync(_end.Token), _cuts);
        }
    }

    private async Task PassOnAsync(TcpClient near, int cuts)
    {
        using var far = new TcpClient();
        using (near)
        {
            await far.ConnectAsync(IPAddress.Loopback, _to, _end.Token);
            await Task.WhenAny(
                _closed.Task,
                CopyAsync(near.GetStream(), far.GetStream(), int.MaxValue),
                CopyAsync(far.GetStream(), near.GetStream(), _bytesPerSecond));
        }

        async Task CopyAsync(NetworkStream from, NetworkStream to, int bytesPerSecond)
        {
            var buffer = new byte[Math.Min(16 << 10, bytesPerSecond / 20)];
            for (int count; (count = await from.ReadAsync(buffer, _end.Token)) > 0 || cuts != _cuts;)
            {
                var wait = cuts == _cuts ? TimeSpan.FromMilliseconds(count * 1000L / bytesPerSecond) : Timeout.InfiniteTimeSpan;
                await Task.Delay(wait, _end.Token);
                await to.WriteAsync(buffer.AsMemory(0, count), _end.Token);
            }
        }
    }
}
