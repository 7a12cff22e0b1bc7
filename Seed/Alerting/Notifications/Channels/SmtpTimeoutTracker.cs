using MailKit;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Applies a separate timeout to each SMTP command, as required by RFC 5321, section 4.5.3.2. This type implements the MailKit protocol
/// logger only to detect the start of each command and does not log anything. The server may take up to ten minutes to accept the message
/// data, and a client that disconnects earlier causes duplicate delivery.
/// </summary>
internal sealed class SmtpTimeoutTracker : IProtocolLogger
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DataTerminationTimeout = TimeSpan.FromMinutes(10);

    /// <summary>The maximum response size in bytes, well above any valid SMTP response.</summary>
    private const int MaxResponseBytes = 1 << 20;

    private readonly TimeSpan _commandTimeout;
    private readonly CancellationTokenSource _timeoutCts;
    private TimeSpan _currentTimeout;
    private bool _isDataCommandPending;
    private int _responseBytes;

    /// <param name="commandTimeout">The timeout for each response before the message data is sent.</param>
    public SmtpTimeoutTracker(TimeSpan commandTimeout, TimeProvider clock)
    {
        _commandTimeout = commandTimeout;
        _currentTimeout = commandTimeout < ConnectTimeout ? commandTimeout : ConnectTimeout;
        _timeoutCts = new CancellationTokenSource(_currentTimeout, clock);
    }

    public IAuthenticationSecretDetector? AuthenticationSecretDetector { get; set; }

    /// <summary>The timeout for the server greeting, capped at the command timeout.</summary>
    public TimeSpan GreetingTimeout { get; init; } = TimeSpan.MaxValue;

    /// <summary>Whether the connection is open and the server has not sent anything yet.</summary>
    public bool IsAwaitingGreeting { get; private set; }

    /// <summary>Whether the client has started to send the message data.</summary>
    public bool IsSendingData { get; private set; }

    /// <summary>Called whenever the client sends a command or data.</summary>
    public Action? OnCommand { get; init; }

    public CancellationToken Token => _timeoutCts.Token;

    public string TimeoutMessage =>
        $"timed out after {_currentTimeout.TotalSeconds:0.#}s"
            + (IsSendingData ? "; the message data was already sent, so the email may be delivered twice" : "")
            + (IsAwaitingGreeting ? "; the server accepted the connection but sent no greeting" : "");

    public void LogConnect(Uri uri)
    {
        IsAwaitingGreeting = true;
        ResetTimeout();
    }

    public void LogClient(byte[] buffer, int offset, int count)
    {
        var command = buffer.AsSpan(offset, count);
        _isDataCommandPending = command.SequenceEqual("DATA\r\n"u8);
        IsSendingData = (IsSendingData || command.StartsWith("BDAT "u8)) && !command.SequenceEqual("RSET\r\n"u8);
        _responseBytes = 0;
        OnCommand?.Invoke();
        ResetTimeout();
    }

    public void LogServer(byte[] buffer, int offset, int count)
    {
        IsAwaitingGreeting = false;
        IsSendingData |= _isDataCommandPending;
        _responseBytes += count;
        if (_responseBytes > MaxResponseBytes)
        {
            throw new IOException("SMTP response exceeds the maximum size; check the host and port");
        }

        ResetTimeout();
    }

    public void Dispose() => _timeoutCts.Dispose();

    private void ResetTimeout()
    {
        _currentTimeout = IsSendingData ? DataTerminationTimeout
            : IsAwaitingGreeting && GreetingTimeout < _commandTimeout ? GreetingTimeout
            : _commandTimeout;
        _timeoutCts.CancelAfter(_currentTimeout);
    }
}
