namespace ClusterMonitor.Hosting;

/// <summary>
/// Reports service state to systemd using the sd_notify(3) protocol. Does nothing if <c>NOTIFY_SOCKET</c> is not set. Send failures are
/// ignored so that they cannot stop monitoring.
/// </summary>
public sealed class SystemdNotifier : IDisposable
{
    private readonly Socket? _socket;
    private readonly UnixDomainSocketEndPoint? _endpoint;
    private readonly TimeProvider _time;
    private readonly ITimer? _watchdogTimer;
    private ITimer? _startupTimer;

    /// <summary>
    /// Reads <c>NOTIFY_SOCKET</c> and <c>WATCHDOG_USEC</c>, and starts sending watchdog pings at half the watchdog timeout.
    /// </summary>
    public SystemdNotifier(IReadOnlyDictionary<string, string> environment, TimeProvider time)
    {
        _time = time;
        if (OperatingSystem.IsWindows() || environment.GetValueOrDefault("NOTIFY_SOCKET") is not { Length: > 1 } path)
        {
            return;
        }

        // A leading @ denotes an abstract socket, whose name starts with a NUL byte. See unix(7).
        _endpoint = new UnixDomainSocketEndPoint(path[0] == '@' ? "\0" + path[1..] : path);
        _socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { Blocking = false };
        if (long.TryParse(
            environment.GetValueOrDefault("WATCHDOG_USEC"), NumberStyles.None, CultureInfo.InvariantCulture, out var microseconds)
                && microseconds > 0)
        {
            var interval = TimeSpan.FromMicroseconds(Math.Min(microseconds, 3_600_000_000) / 2.0);
            _watchdogTimer = time.CreateTimer(_ => PingWatchdog(), null, interval, interval);
        }
    }

    /// <summary>Gets or sets the condition for watchdog pings. It is evaluated on a timer thread.</summary>
    public Func<bool> IsHealthy { get; set; } = () => true;

    /// <summary>Extends the systemd start timeout every 20 seconds, because startup can take several minutes.</summary>
    public void NotifyStarting() =>
        _startupTimer = _time.CreateTimer(_ => Send("EXTEND_TIMEOUT_USEC=90000000"), null, TimeSpan.Zero, TimeSpan.FromSeconds(20));

    /// <summary>Reports that the service is ready.</summary>
    /// <param name="status">The text shown by <c>systemctl status</c>.</param>
    public void NotifyReady(string status)
    {
        _startupTimer?.Dispose();
        Send($"READY=1\nSTATUS={ControlCharEscaper.Escape(status)}");
    }

    public void NotifyStopping() => Send("STOPPING=1");

    public void Dispose()
    {
        _startupTimer?.Dispose();
        _watchdogTimer?.Dispose();
        _socket?.Dispose();
    }

    private void PingWatchdog()
    {
        if (IsHealthy())
        {
            Send("WATCHDOG=1");
        }
    }

    private void Send(string text)
    {
        try
        {
            _socket?.SendTo(Encoding.UTF8.GetBytes(text), _endpoint!);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // systemd is not listening, or the notifier has been disposed.
        }
    }
}
