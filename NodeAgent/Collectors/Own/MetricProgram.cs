using System.ComponentModel;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>
/// A program that prints metrics. It runs every minute, or as often as its name says (<c>queue.10s.sh</c>), and is ended when it takes too
/// long.
/// </summary>
/// <param name="publish">Receives the result of each run, on any thread.</param>
internal sealed class MetricProgram(string path, Action<CustomMetricSource> publish, ILocalPrograms programs, TimeProvider time) : IDisposable
{
    private const int MaxErrorBytes = 1024;
    private const int SmallOutputBytes = 32 * 1024;

    // ENOENT, ENOEXEC and EACCES of execve(2).
    private const int NotFound = 2;
    private const int NoFormat = 8;
    private const int AccessDenied = 13;

    private static readonly TimeSpan Usual = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);

    // Bounds the memory of buffered output. A program with more than SmallOutputBytes waits for a slot, blocked by its full pipe.
    private static readonly SemaphoreSlim LargeOutputSlots = new(4);

    private readonly string _name = Path.GetFileName(path);
    private readonly TimeSpan _interval = Interval(Path.GetFileName(path));
    private readonly CancellationTokenSource _removed = new();

    /// <summary>The tick of the next run. Counting ticks instead of time keeps timer jitter from postponing a run.</summary>
    public long DueTick { get; private set; }

    /// <summary>The current or last run.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>How often a program of this name runs.</summary>
    public static TimeSpan Interval(string name)
    {
        foreach (var part in name.Split('.').Skip(1))
        {
            var hasUnit = char.IsAsciiDigit(part.FirstOrDefault()) && !char.IsAsciiDigit(part[^1]);
            if (hasUnit && HoconUnits.TryDuration(part, out var every))
            {
                return every < Shortest ? Shortest : every;
            }
        }

        return Usual;
    }

    public void RunIfDue(long tick, CancellationToken stop)
    {
        if (tick < DueTick || !Running.IsCompleted || stop.IsCancellationRequested)
        {
            return;
        }

        try
        {
            Running = RunAsync(programs.Start(path), stop);
            DueTick = tick + (long)_interval.TotalSeconds;
        }
        catch (Win32Exception e)
        {
            // Retried soon, so that a fix does not wait for a long interval.
            DueTick = tick + (long)Shortest.TotalSeconds;
            publish(new CustomMetricSource(_name, [], $"it can't be started: {Explain(e)}"));
        }
    }

    /// <summary>Kills the current run, and discards its result.</summary>
    public void Dispose()
    {
        _removed.Cancel();
        _removed.Dispose();
    }

    private static string Clean(string text) => SafeName.Of(Credentials.Redact(text), 120);

    private string Explain(Win32Exception e) => OperatingSystem.IsWindows() ? Clean(e.Message) : e.NativeErrorCode switch
    {
        NoFormat => "its first line must be like #!/bin/sh",
        NotFound when HasWindowsLineEndings() => "it has Windows line endings (CRLF); convert it with dos2unix",
        NotFound => "its first line names a program that isn't there",
        AccessDenied => "the agent's user is not allowed to execute it; run chmod a+rx on it",
        _ => Clean(e.Message),
    };

    private bool HasWindowsLineEndings()
    {
        // The kernel reads 256 bytes of the first line (BINPRM_BUF_SIZE).
        Span<byte> start = stackalloc byte[256];
        using var file = programs.Open(path);
        start = start[..RandomAccess.Read(file, start, 0)];
        return start.StartsWith("#!"u8) && start.IndexOf((byte)'\n') is > 0 and var end && start[end - 1] == '\r';
    }

    private async Task RunAsync(RunningProgram program, CancellationToken stop)
    {
        var limit = _interval < Longest ? _interval : Longest;
        using var running = program;
        using var cancelled = CancellationTokenSource.CreateLinkedTokenSource(stop, _removed.Token);
        using var timeout = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancelled.Token, timeout.Token);
        program.KillOn(either.Token);
        CustomMetricSource result;
        try
        {
            result = await ReadAsync(program, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            var seconds = limit.TotalSeconds.ToString("0", CultureInfo.InvariantCulture);
            result = new CustomMetricSource(_name, [], $"ended, as it ran for longer than {seconds} s");
        }
        catch (Exception e)
        {
            // Nothing else observes this task, and the previous values must not stay.
            result = new CustomMetricSource(_name, [], Clean(e.Message));
        }

        // Background processes would accumulate with each run, and count towards the agent's memory limit.
        program.Kill();
        if (!cancelled.IsCancellationRequested)
        {
            publish(result);
        }
    }

    private async Task<CustomMetricSource> ReadAsync(RunningProgram program, CancellationToken stop)
    {
        var readAt = new ReadingTime((long)time.GetElapsedTime(0).TotalMilliseconds);
        var errors = program.Errors.ReadStartAsync(MaxErrorBytes, stop);
        var output = new byte[4096];
        var length = 0;
        var hasSlot = false;
        try
        {
            while (await program.Output.ReadAsync(output.AsMemory(length), stop).ConfigureAwait(false) is > 0 and var read)
            {
                length += read;
                if (length > OpenMetricsText.MostBytes)
                {
                    return new CustomMetricSource(_name, [], OpenMetricsText.TooLarge);
                }

                if (length == SmallOutputBytes)
                {
                    await LargeOutputSlots.WaitAsync(stop).ConfigureAwait(false);
                    hasSlot = true;
                }

                if (length == output.Length)
                {
                    Array.Resize(ref output, Math.Min(2 * length, OpenMetricsText.MostBytes + 1));
                }
            }

            var exitCode = await program.Exited.WaitAsync(stop).ConfigureAwait(false);
            var error = (await errors.ConfigureAwait(false)).Trim().Split('\n')[^1];
            stop.ThrowIfCancellationRequested();
            var code = exitCode.ToString(CultureInfo.InvariantCulture);
            return exitCode == 0
                ? OpenMetricsText.Read(_name, output.AsSpan(0, length), readAt)
                : new CustomMetricSource(_name, [], $"exit code {code}{(error.Length > 0 ? $": {Clean(error)}" : "")}");
        }
        finally
        {
            if (hasSlot)
            {
                LargeOutputSlots.Release();
            }
        }
    }
}
