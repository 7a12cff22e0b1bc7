using System.Net.Sockets;
using System.Text;

namespace ClusterMonitor.Hosting.Tests;

[LinuxOnly]
public sealed class SystemdNotifierTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("notify-").FullName;
    private readonly Socket _notifySocket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    public void Dispose()
    {
        _notifySocket.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Sends_ready_watchdog_and_stopping_notifications(bool @abstract)
    {
        var path = @abstract ? $"@{_folder}" : Path.Combine(_folder, "notify");
        _notifySocket.Bind(new UnixDomainSocketEndPoint(@abstract ? "\0" + path[1..] : path));
        var environment = new Dictionary<string, string> { ["NOTIFY_SOCKET"] = path, ["WATCHDOG_USEC"] = "40000" };
        using var notifier = new SystemdNotifier(environment, TimeProvider.System);
        notifier.NotifyReady("listens on 127.0.0.1:4053\nREADY=0");
        string message;
        while ((message = await ReceiveAsync()) == "WATCHDOG=1")
        {
            // On a busy host, watchdog notifications can arrive before READY=1.
        }

        Assert.Contains("READY=1\nSTATUS=listens on 127.0.0.1:4053\\nREADY=0", message, StringComparison.Ordinal);
        Assert.Equal("WATCHDOG=1", await ReceiveAsync());
        Assert.Equal("WATCHDOG=1", await ReceiveAsync());
        notifier.NotifyStopping();
        while (await ReceiveAsync() != "STOPPING=1")
        {
        }
    }

    [Fact]
    public async Task Sends_no_watchdog_pings_while_unhealthy()
    {
        var path = Path.Combine(_folder, "notify");
        _notifySocket.Bind(new UnixDomainSocketEndPoint(path));
        var environment = new Dictionary<string, string> { ["NOTIFY_SOCKET"] = path, ["WATCHDOG_USEC"] = "30000000" };
        var time = new ManualTimerProvider();
        using var notifier = new SystemdNotifier(environment, time) { IsHealthy = () => false };

        time.Fire();
        Assert.Equal(0, _notifySocket.Available);

        notifier.IsHealthy = () => true;
        time.Fire();
        Assert.Equal("WATCHDOG=1", await ReceiveAsync());
    }

    [Fact]
    public void Does_nothing_when_NOTIFY_SOCKET_is_not_set()
    {
        using var notifier = new SystemdNotifier(new Dictionary<string, string>(), TimeProvider.System);
        notifier.NotifyReady("");
        notifier.NotifyStopping();
    }

    [Fact]
    public void Does_not_throw_when_the_notify_socket_is_missing()
    {
        using var notifier = new SystemdNotifier(
            new Dictionary<string, string> { ["NOTIFY_SOCKET"] = Path.Combine(_folder, "gone") }, TimeProvider.System);
        notifier.NotifyReady("");
        notifier.NotifyStopping();
    }

    private async Task<string> ReceiveAsync()
    {
        var buffer = new byte[256];
        using var cts = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        return Encoding.UTF8.GetString(buffer, 0, await _notifySocket.ReceiveAsync(buffer, cts.Token));
    }

    private sealed class ManualTimerProvider : TimeProvider
    {
        public Action Fire { get; private set; } = () => { };

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
