namespace ClusterMonitor.Hosting.Logging;

/// <summary>
/// Logs the stack trace of an exception that affects a single item, such as a rule or a check. Items are retried, so each error is logged
/// only once per item. Instances are thread-safe.
/// </summary>
public sealed class FailureLog(Action<string> logError)
{
    private const int MaxRememberedErrors = 50_000;

    private readonly Lock _lock = new();
    private readonly HashSet<int> _loggedHashes = [];

    public FailureLog(ILoggingAdapter log)
        : this(text => log.Error("{Error}", text))
    {
    }

    /// <summary>Logs an exception, and returns a description for the status of the item.</summary>
    /// <param name="item">The kind and name of the item, such as <c>rule disk-full</c>.</param>
    public string Report(string item, Exception exception)
    {
        if (IsNew(item, exception))
        {
            logError($"Internal error in {item}: {exception}");
        }

        return $"internal error ({exception.GetType().Name}); see the log";
    }

    /// <summary>
    /// Logs an exception only if it indicates a bug, for items whose I/O is expected to fail. The exception message is omitted, because it
    /// can contain credentials.
    /// </summary>
    public void ReportIfUnexpected(string item, Exception exception)
    {
        var isUnexpected = exception is ArgumentException or ArithmeticException or IndexOutOfRangeException or InvalidCastException
            or KeyNotFoundException or NullReferenceException or (InvalidOperationException and not ObjectDisposedException);
        if (isUnexpected && IsNew(item, exception))
        {
            logError($"Internal error in {item}: {exception.GetType()}\n{exception.StackTrace}");
        }
    }

    private bool IsNew(string item, Exception exception)
    {
        // The message is ignored, because it can contain a value that changes with every sample.
        var hash = HashCode.Combine(item, exception.GetType(), exception.StackTrace);
        lock (_lock)
        {
            if (_loggedHashes.Count >= MaxRememberedErrors)
            {
                _loggedHashes.Clear();
            }

            return _loggedHashes.Add(hash);
        }
    }
}
