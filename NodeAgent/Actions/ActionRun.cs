using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Actions;

/// <summary>Holds the output and result of one action or log request. Supports one writer and multiple readers.</summary>
internal sealed class ActionRun(RunAction action, TimeProvider timeProvider)
{
    /// <summary>A log request is canceled if it has not been polled for this long.</summary>
    private static readonly TimeSpan LogIdleTimeout = TimeSpan.FromSeconds(15);

    private const int MaxActionOutputChars = 1024 * 1024;

    private const int MaxResponseChars = 256 * 1024;

    private readonly OutputBuffer _lines = new();
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _completed = CreateSignal();
    private TaskCompletionSource _outputSignal = CreateSignal();
    private ActionEnd? _result;
    private long _outputLength;
    private bool _isTruncated;

    public RunAction Action => action;

    public CancellationTokenSource StopSource { get; } = new(Timeout.InfiniteTimeSpan, timeProvider);

    public long StartTimestamp { get; } = timeProvider.GetTimestamp();

    /// <summary>Gets the monotonic timestamp of the most recent read.</summary>
    public long LastReadTimestamp { get; private set; } = timeProvider.GetTimestamp();

    public bool IsCompleted => _result is not null;

    public bool IsLogStream => action.Verb == ActionNames.Log;

    public long BufferedBytes => _lines.SizeInBytes;

    /// <summary>Gets a value indicating whether the run has completed and its reader has stopped polling.</summary>
    public bool IsAbandoned => IsCompleted && timeProvider.GetElapsedTime(LastReadTimestamp) > LogIdleTimeout;

    /// <summary>Drops the oldest lines. Readers that have not received them get a notice instead.</summary>
    public void ShrinkTo(long maxBytes)
    {
        lock (_lock)
        {
            _lines.ShrinkTo(maxBytes);
        }
    }

    public void AppendLine(string line)
    {
        lock (_lock)
        {
            if (!IsLogStream && (_isTruncated || _outputLength + line.Length > MaxActionOutputChars))
            {
                line = "(output truncated at 1 MiB)";
                if (_isTruncated)
                {
                    return;
                }

                _isTruncated = true;
            }

            _lines.Add(line);
            _outputLength += line.Length + 1;
            NotifyReaders();
        }
    }

    public void Complete(int exitCode, string text, bool isRejected = false, ActionEndKind kind = ActionEndKind.Aborted)
    {
        lock (_lock)
        {
            _result ??= new ActionEnd { ExitCode = exitCode, Text = text, Rejected = isRejected, Kind = kind };
            _completed.TrySetResult();
            NotifyReaders();
        }
    }

    /// <summary>Returns the output after line <paramref name="after"/>, waiting up to the timeout for new lines.</summary>
    /// <param name="after">The number of lines already received, or -1 to wait only for the result.</param>
    public async Task<ActionOutput> ReadAsync(long after, TimeSpan timeout)
    {
        Task outputAvailable;
        lock (_lock)
        {
            LastReadTimestamp = timeProvider.GetTimestamp();
            if (IsLogStream && _result is null)
            {
                StopSource.CancelAfter(LogIdleTimeout);
            }

            if (IsLogStream)
            {
                // A read request acknowledges all lines before the requested position, so those lines can be released.
                _lines.DropBefore(after);
            }

            outputAvailable = after < 0
                ? _completed.Task
                : _result is not null || after < _lines.NextLineNumber ? Task.CompletedTask : _outputSignal.Task;
        }

        await Task.WhenAny(outputAvailable, Task.Delay(timeout, timeProvider, CancellationToken.None)).ConfigureAwait(false);
        lock (_lock)
        {
            var output = new ActionOutput { Id = action.Ticket };
            after = after < 0 ? _lines.NextLineNumber : Math.Min(after, _lines.NextLineNumber);
            if (after < _lines.FirstLineNumber)
            {
                output.Lines.Add($"({Quantity.FormatCount(_lines.FirstLineNumber - after, "line")} dropped from the agent's buffer)");
                after = _lines.FirstLineNumber;
            }

            var length = 0;
            foreach (var line in _lines.GetLinesFrom(after).TakeWhile(line => (length += line.Length + 1) <= MaxResponseChars))
            {
                output.Lines.Add(line);
                after++;
            }

            output.Next = after;
            output.End = after >= _lines.NextLineNumber ? _result : null;
            return output;
        }
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void NotifyReaders()
    {
        _outputSignal.TrySetResult();
        _outputSignal = CreateSignal();
    }
}
