using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Actions;

/// <summary>One action or log that is being read: what it has printed, and how it ended. Many may read; one writes.</summary>
internal sealed class ActionRun(DoAction action, TimeProvider time)
{
    /// <summary>A log is no longer read when nobody has asked about it for this long.</summary>
    private static readonly TimeSpan LogPatience = TimeSpan.FromSeconds(15);

    /// <summary>The limit of an action's output, in characters.</summary>
    private const int MaxActionOutput = 1024 * 1024;

    /// <summary>The most of one answer, in characters.</summary>
    private const int MostAtOnce = 256 * 1024;

    private readonly OutputBuffer _lines = new();
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _ended = NewSignal();
    private TaskCompletionSource _news = NewSignal();
    private ActionEnd? _end;
    private long _length;
    private bool _isFull;

    public DoAction Action => action;

    public CancellationTokenSource Stop { get; } = new(Timeout.InfiniteTimeSpan, time);

    public long BegunAt { get; } = time.GetTimestamp();

    /// <summary>The last question about it, by the steady clock as above.</summary>
    public long AskedAt { get; private set; } = time.GetTimestamp();

    public bool HasEnded => _end is not null;

    public bool IsLog => action.Verb == ActionVerbs.Log;

    public long BufferedBytes => _lines.Bytes;

    /// <summary>Whether it has ended and its reader has stopped polling.</summary>
    public bool IsAbandoned => HasEnded && time.GetElapsedTime(AskedAt) > LogPatience;

    /// <summary>Drops the oldest lines. A reader that has not received them gets a notice instead.</summary>
    public void ShrinkTo(long maxBytes)
    {
        lock (_lock)
        {
            _lines.ShrinkTo(maxBytes);
        }
    }

    public void Print(string line)
    {
        lock (_lock)
        {
            if (!IsLog && (_isFull || _length + line.Length > MaxActionOutput))
            {
                line = "(it prints more than 1 MiB: the rest is not kept)";
                if (_isFull)
                {
                    return;
                }

                _isFull = true;
            }

            _lines.Add(line);
            _length += line.Length + 1;
            Signal();
        }
    }

    public void End(int exitCode, string text)
    {
        lock (_lock)
        {
            _end ??= new ActionEnd { ExitCode = exitCode, Text = text };
            _ended.TrySetResult();
            Signal();
        }
    }

    /// <summary>The output after line <paramref name="after"/>. Waits a short time for more.</summary>
    /// <param name="after">-1: only the end.</param>
    public async Task<ActionOutput> ReadAsync(long after, TimeSpan patience)
    {
        Task news;
        lock (_lock)
        {
            AskedAt = time.GetTimestamp();
            if (IsLog && _end is null)
            {
                Stop.CancelAfter(LogPatience);
            }

            if (IsLog)
            {
                // The request confirms the lines before its position.
                _lines.DropBefore(after);
            }

            news = after < 0 ? _ended.Task : _end is not null || after < _lines.Next ? Task.CompletedTask : _news.Task;
        }

        await Task.WhenAny(news, Task.Delay(patience, time, CancellationToken.None)).ConfigureAwait(false);
        lock (_lock)
        {
            var output = new ActionOutput { Id = action.Ticket };
            after = after < 0 ? _lines.Next : Math.Min(after, _lines.Next);
            if (after < _lines.First)
            {
                output.Lines.Add($"({_lines.First - after} lines are no longer buffered by the agent)");
                after = _lines.First;
            }

            var length = 0;
            foreach (var line in _lines.From(after).TakeWhile(line => (length += line.Length + 1) <= MostAtOnce))
            {
                output.Lines.Add(line);
                after++;
            }

            output.Next = after;
            output.End = after >= _lines.Next ? _end : null;
            return output;
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Signal()
    {
        _news.TrySetResult();
        _news = NewSignal();
    }
}
