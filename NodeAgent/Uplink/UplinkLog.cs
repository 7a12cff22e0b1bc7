namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>Suppresses duplicate log messages until a seed accepts the agent, so that a long outage does not flood the log.</summary>
internal sealed class UplinkLog(ILoggingAdapter log)
{
    private const int MaxMessages = 50;

    private readonly HashSet<string> _loggedMessages = new(StringComparer.Ordinal);

    public void Reset() => _loggedMessages.Clear();

    public void LogOnce(string message, bool isWarning = false)
    {
        if (_loggedMessages.Count >= MaxMessages || !_loggedMessages.Add(message))
        {
            return;
        }

        if (isWarning)
        {
            log.Warning("{Text}", message);
        }
        else
        {
            log.Info("{Text}", message);
        }
    }
}
