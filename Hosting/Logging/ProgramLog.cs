namespace ClusterMonitor.Hosting.Logging;

/// <summary>A thread-safe log that writes to stderr or a file. Stdout is reserved for command output and the dashboard.</summary>
public sealed class ProgramLog : IDisposable
{
    /// <summary>
    /// The period for which duplicate stack traces and journal plugin errors are suppressed. The plugin retries every second while the
    /// database is unavailable.
    /// </summary>
    private static readonly TimeSpan SuppressionPeriod = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    private readonly TextWriter _writer;
    private readonly bool _ownsWriter;
    private readonly TimeProvider _time;
    private readonly LogLevel _minLevel;
    private readonly object _lock = new();
    private readonly Dictionary<string, DateTime> _lastLoggedTimes = [];
    private LogQueue? _queue;

    private ProgramLog(TextWriter writer, bool ownsWriter, TimeProvider time, MonitorSettings settings)
    {
        _writer = writer;
        _ownsWriter = ownsWriter;
        _time = time;
        _minLevel = (LogLevel)LogFormatter.LevelNames.IndexOf(settings.GetChoice(LogFormatter.LevelKey, LogFormatter.LevelNames));
    }

    /// <summary>Gets the number of lines that were dropped because the output was blocked or failed.</summary>
    public long DroppedCount => (_queue?.DroppedCount ?? 0) + ((_writer as RotatingFileWriter)?.FailedWriteCount ?? 0);

    public static ProgramLog CreateForStandardError(ProgramContext context, MonitorSettings settings) =>
        new ProgramLog(context.Error, ownsWriter: false, context.Time, settings);

    /// <summary>Creates a log that writes to a file with size-based rotation.</summary>
    /// <exception cref="UserError">The file cannot be opened.</exception>
    public static ProgramLog CreateForFile(ProgramContext context, MonitorSettings settings, string path)
    {
        var file = new RotatingFileWriter(
            path, settings.GetByteSize("monitor.log.file-size", 1024), settings.GetInt32("monitor.log.files", 0, 1000));
        return new ProgramLog(file, ownsWriter: true, context.Time, settings);
    }

    /// <summary>Queues all further lines, so that logging never blocks. Services must call this before they start their actors.</summary>
    public void WriteInBackground() => _queue ??= new LogQueue(_writer, count => LogFormatter.FormatLine(
        _time.GetUtcNow(), LogLevel.WarningLevel, "log", $"Dropped lines because the output was blocked (count: {count})"));

    /// <summary>Waits until the queued lines have been written. Returns false if the output is blocked.</summary>
    public bool Flush() => _queue?.Flush(FlushTimeout) ?? true;

    public void Debug(string source, string text) => Write(LogLevel.DebugLevel, source, text);

    public void Info(string source, string text) => Write(LogLevel.InfoLevel, source, text);

    public void Warning(string source, string text) => Write(LogLevel.WarningLevel, source, text);

    public void Error(string source, string text) => Write(LogLevel.ErrorLevel, source, text);

    /// <summary>Forwards the log events of an actor system to this log until the system terminates.</summary>
    public void Attach(ActorSystem system)
    {
        var listener = system.ActorOf(Props.Create(() => new LogListener(this)), "log");
        system.EventStream.Subscribe(listener, typeof(LogEvent));
    }

    public void Dispose()
    {
        var isFlushed = Flush();
        _queue?.Complete();
        if (_ownsWriter && isFlushed)
        {
            _writer.Dispose();
        }
    }

    internal void Write(LogEvent entry)
    {
        var source = LogFormatter.ShortenSource(entry.LogSource);
        var message = entry.Message?.ToString() ?? "";
        var text = entry.Cause is null ? message : $"{message}: {entry.Cause.GetType().Name}: {entry.Cause.Message}";
        var isRepeated = source.StartsWith("system/akka.persistence.", StringComparison.Ordinal) && IsRepeated(text, entry.Timestamp);
        var level = isRepeated ? LogLevel.DebugLevel : GetEffectiveLevel(entry);
        if (entry.Cause is { } cause && ShouldIncludeStackTrace(cause, level, entry.Timestamp))
        {
            text = $"{message}: {cause}";
        }

        Write(new DateTimeOffset(entry.Timestamp.ToUniversalTime()), level, source, text);
    }

    /// <summary>
    /// Lowers Akka's internal messages to the debug level. This includes association failures, which the link layer already logs. Other
    /// errors, such as oversized messages, keep their level.
    /// </summary>
    private static LogLevel GetEffectiveLevel(LogEvent entry)
    {
        var level = entry.LogLevel();
        var isRemoting = entry.LogSource.Contains("endpointManager", StringComparison.Ordinal)
            || entry.LogSource.StartsWith("remoting", StringComparison.Ordinal);
        var isAssociationFailure = entry.Cause?.GetType() is { Namespace: "Akka.Remote", Name: not "OversizedPayloadException" };
        var isInternal = entry.LogClass == typeof(CoordinatedShutdown)
            || (level < LogLevel.ErrorLevel && IsSeedClusterNamespace(entry.LogClass.Namespace ?? ""))
            || IsFailureDetectorWarning(entry)
            || (isRemoting && (level < LogLevel.ErrorLevel || isAssociationFailure));
        return isInternal ? LogLevel.DebugLevel : level;
    }

    /// <summary>
    /// Determines whether a namespace belongs to the Akka components used by seeds that share a database. The seed logs membership and
    /// failover events itself.
    /// </summary>
    private static bool IsSeedClusterNamespace(string namespaceName) =>
        namespaceName is "Akka.Cluster.SBR" || namespaceName.StartsWith("Akka.Cluster.Sharding", StringComparison.Ordinal)
        || namespaceName.StartsWith("Akka.Cluster.Tools", StringComparison.Ordinal);

    /// <summary>
    /// Akka logs a warning whenever a link closes, even after a clean shutdown, and for each late heartbeat. Outages are recorded as node
    /// events, and a backlog has its own warning.
    /// </summary>
    private static bool IsFailureDetectorWarning(LogEvent entry) => entry is Warning
        && (entry.LogClass == typeof(Links.LinkFailureDetector)
            || (entry.Message is LogMessage message && message.Format.Contains("as UNREACHABLE", StringComparison.Ordinal)));

    private bool ShouldIncludeStackTrace(Exception cause, LogLevel level, DateTime now)
    {
        if (_minLevel == LogLevel.DebugLevel)
        {
            return true;
        }

        return level == LogLevel.ErrorLevel && (cause.GetBaseException().StackTrace ?? cause.StackTrace) is { } stackTrace
            && !IsRepeated(stackTrace, now);
    }

    private bool IsRepeated(string text, DateTime now)
    {
        lock (_lock)
        {
            if (_lastLoggedTimes.TryGetValue(text, out var lastLogged) && now - lastLogged < SuppressionPeriod)
            {
                return true;
            }

            if (_lastLoggedTimes.Count >= 100)
            {
                _lastLoggedTimes.Clear();
            }

            _lastLoggedTimes[text] = now;
            return false;
        }
    }

    private void Write(LogLevel level, string source, string text) => Write(_time.GetUtcNow(), level, source, text);

    private void Write(DateTimeOffset time, LogLevel level, string source, string text)
    {
        if (level < _minLevel)
        {
            return;
        }

        var line = LogFormatter.FormatLine(time, level, source, text);
        if (_queue is not null)
        {
            _queue.Add(line);
            return;
        }

        lock (_lock)
        {
            _writer.WriteLine(line);
        }
    }
}

/// <summary>Forwards log events from the event stream to the program log.</summary>
internal sealed class LogListener(ProgramLog log) : UntypedActor
{
    protected override void OnReceive(object message)
    {
        if (message is LogEvent entry)
        {
            log.Write(entry);
        }
    }
}
