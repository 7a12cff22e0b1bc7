namespace ClusterMonitor.Hosting;

/// <summary>
/// Tells systemd how the service is (sd_notify(3)): ready, alive, stopping. Without <c>NOTIFY_SOCKET</c> it does nothing.
/// A message that can't be sent is lost: a monitor must not stop because its supervisor does not listen.
/// </summary>
public sealed class SystemdNotifier : IDisposable
{
    private readonly Socket? _socket;
    private readonly UnixDomainSocketEndPoint? _to;
    private readonly TimeProvider _time;
    private readonly ITimer? _watchdog;
    private ITimer? _starting;

    /// <summary>
    /// Reads <c>NOTIFY_SOCKET</c> and <c>WATCHDOG_USEC</c>; the watchdog is fed from now on, twice in the time it allows.
    /// </summary>
    public SystemdNotifier(IReadOnlyDictionary<string, string> environment, TimeProvider time)
    {
        _time = time;
        if (OperatingSystem.IsWindows() || environment.GetValueOrDefault("NOTIFY_SOCKET") is not { Length: > 1 } path)
        {
            return;
        }

        // A leading @ means the NUL of an abstract name (unix(7)).
        _to = new UnixDomainSocketEndPoint(path[0] == '@' ? "\0" + path[1..] : path);
        _socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { Blocking = false };
        if (long.TryParse(
            environment.GetValueOrDefault("WATCHDOG_USEC"), NumberStyles.None, CultureInfo.InvariantCulture, out var microseconds)
                && microseconds > 0)
        {
            var half = TimeSpan.FromMicroseconds(Math.Min(microseconds, 3_600_000_000) / 2.0);
            _watchdog = time.CreateTimer(_ => Say("WATCHDOG=1"), null, half, half);
        }
    }

    /// <summary>The start may take minutes: systemd waits as long as this program asks for it every 20 s.</summary>
    public void Starting() =>
        _starting = _time.CreateTimer(_ => Say("EXTEND_TIMEOUT_USEC=90000000"), null, TimeSpan.Zero, TimeSpan.FromSeconds(20));

    /// <summary>It serves; <paramref name="status"/> is what systemctl status shows.</summary>
    public void Ready(string status)
    {
        _starting?.Dispose();
        Say($"READY=1\nSTATUS={ControlCharEscaper.Escape(status)}");
    }

    public void Stopping() => Say("STOPPING=1");

    public void Dispose()
    {
        _starting?.Dispose();
        _watchdog?.Dispose();
        _socket?.Dispose();
    }

    private void Say(string text)
    {
        try
        {
            _socket?.SendTo(Encoding.UTF8.GetBytes(text), _to!);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Nobody listens, or this program is past its end.
        }
    }
}
