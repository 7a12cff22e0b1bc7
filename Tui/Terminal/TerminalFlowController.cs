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
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The timeout that applies until the terminal has responded for the first time.</summary>
    public static readonly TimeSpan InitialResponseTimeout = TimeSpan.FromSeconds(1);

    private const int MaxConsecutiveTimeouts = 3;

    private int _pendingResponseCount;
    private int _consecutiveTimeouts;
    private bool _hasResponded;
    private DateTimeOffset _requestedAt;

    public static ReadOnlySpan<byte> StatusRequest => "\e[5n"u8;

    /// <summary>
    /// Gets whether a response is outstanding. Callers should wait briefly before exiting, or the shell will receive the response as input.
    /// </summary>
    public bool IsAwaitingResponse => _pendingResponseCount > 0;

    public bool IsEnabled => _consecutiveTimeouts < MaxConsecutiveTimeouts;

    /// <summary>The parameter of the expected response, <c>CSI 0 n</c>.</summary>
    public const string StatusOkValue = "0";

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
        _requestedAt = now;
    }

    public void OnResponseReceived()
    {
        _pendingResponseCount = Math.Max(0, _pendingResponseCount - 1);
        _consecutiveTimeouts = 0;
        _hasResponded = true;
    }

    /// <summary>Returns the time until <see cref="CanDraw"/> returns true if no response arrives.</summary>
    public TimeSpan GetRemainingTime(DateTimeOffset now)
    {
        var remaining = _requestedAt + (_hasResponded ? ResponseTimeout : InitialResponseTimeout) - now;
        return _pendingResponseCount == 0 || remaining < TimeSpan.Zero ? TimeSpan.Zero : remaining;
    }
}
