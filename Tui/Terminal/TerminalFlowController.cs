namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// Limits the frame rate to what the terminal can display. Each frame ends with a device status request (<c>CSI 5 n</c>), and the next
/// frame is drawn when the response arrives. Without this, a slow connection queues frames and delays key presses by up to half a minute.
/// </summary>
/// <remarks>
/// The next frame is drawn anyway after <see cref="ResponseTimeout"/>. After several consecutive timeouts, status requests are disabled
/// until a response arrives. A shorter timeout applies to a terminal that has never responded.
/// </remarks>
internal sealed class TerminalFlowController
{
    public const string StatusResponse = "\e[0n";

    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The timeout that applies until the terminal has responded for the first time.</summary>
    public static readonly TimeSpan InitialResponseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The time after the first request at which a silent terminal is assumed not to support status requests.</summary>
    public static readonly TimeSpan DetectionTimeout = TimeSpan.FromSeconds(2);

    private const int MaxConsecutiveTimeouts = 3;

    private int _pendingResponseCount;

    /// <summary>Includes the requests that have timed out, because a slow connection still delivers their responses.</summary>
    private int _unansweredCount;
    private int _consecutiveTimeouts;
    private bool _hasResponded;
    private DateTimeOffset? _firstRequestedAt;
    private DateTimeOffset _requestedAt;

    public static ReadOnlySpan<byte> StatusRequest => "\e[5n"u8;

    public bool IsEnabled => _consecutiveTimeouts < MaxConsecutiveTimeouts;

    /// <summary>Gets whether the terminal can be expected to respond to a status request.</summary>
    public bool IsResponsive => _hasResponded && IsEnabled;

    public bool CanDraw(DateTimeOffset now)
    {
        if (_pendingResponseCount == 0)
        {
            return true;
        }

        if (now - _requestedAt < (_hasResponded ? ResponseTimeout : InitialResponseTimeout))
        {
            return false;
        }

        _pendingResponseCount = 0;
        _consecutiveTimeouts++;
        return true;
    }

    public void OnRequestSent(DateTimeOffset now)
    {
        _pendingResponseCount++;
        _unansweredCount++;
        _firstRequestedAt ??= now;
        _requestedAt = now;
    }

    public void OnResponseReceived()
    {
        _unansweredCount = Math.Max(0, _unansweredCount - 1);
        _pendingResponseCount = Math.Max(0, _pendingResponseCount - 1);
        _consecutiveTimeouts = 0;
        _hasResponded = true;
    }

    /// <summary>Returns how much longer to wait for outstanding responses before the terminal is returned to the shell.</summary>
    public TimeSpan GetRemainingDrainTime(DateTimeOffset now)
    {
        if (_unansweredCount == 0 || _firstRequestedAt is not { } firstRequestedAt)
        {
            return TimeSpan.Zero;
        }

        var deadline = _hasResponded ? _requestedAt + ResponseTimeout : firstRequestedAt + DetectionTimeout;
        return deadline > now ? deadline - now : TimeSpan.Zero;
    }

    /// <summary>Returns the time until <see cref="CanDraw"/> returns true if no response arrives.</summary>
    public TimeSpan GetRemainingTime(DateTimeOffset now)
    {
        var remaining = _requestedAt + (_hasResponded ? ResponseTimeout : InitialResponseTimeout) - now;
        return _pendingResponseCount == 0 || remaining < TimeSpan.Zero ? TimeSpan.Zero : remaining;
    }
}
