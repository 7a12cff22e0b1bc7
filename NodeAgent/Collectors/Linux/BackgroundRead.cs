namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// A source that may not answer for ever, such as a file system behind FUSE whose program hangs. It is read on a thread of its own, one
/// reading at a time: what hangs is that thread, and the value is missing until there is an answer.
/// </summary>
/// <param name="name">Name of the thread, at most 15 characters.</param>
/// <param name="read">Reads it; null when there is no value.</param>
/// <param name="readEvery">In ticks, which are seconds. Each reading costs a thread.</param>
/// <param name="goodFor">Ticks after which a value is too old.</param>
internal sealed class BackgroundRead<T>(string name, Func<T?> read, int readEvery, int goodFor)
{
    private Answer? _answer;
    private long _asked = -readEvery;
    private bool _isReading;

    /// <summary>The tick at which the value that <see cref="Newest"/> last returned was requested.</summary>
    public long MeasuredAt { get; private set; }

    /// <summary>The newest value that is not too old; null without one. Starts another reading when it is time.</summary>
    /// <exception cref="IOException">The last reading failed, and the next one has not ended.</exception>
    public T? Newest(long tick)
    {
        if (tick - _asked >= readEvery && !Volatile.Read(ref _isReading))
        {
            _asked = tick;
            _isReading = true;
            new Thread(() => Read(tick)) { IsBackground = true, Name = name }.Start();
        }

        var answer = Volatile.Read(ref _answer);
        if (answer?.Problem is { } problem)
        {
            throw new IOException(problem.Message, problem);
        }

        MeasuredAt = answer?.Tick ?? tick;
        return answer is not null && tick - answer.Tick < goodFor ? answer.Value : default;
    }

    // Whatever it throws is thrown again where the collector is read: on this thread it would end the agent.
    private void Read(long tick)
    {
        Answer answer;
        try
        {
            answer = new Answer(read(), null, tick);
        }
        catch (Exception e)
        {
            answer = new Answer(default, e, tick);
        }

        Volatile.Write(ref _answer, answer);
        Volatile.Write(ref _isReading, false);
    }

    private sealed record Answer(T? Value, Exception? Problem, long Tick);
}
