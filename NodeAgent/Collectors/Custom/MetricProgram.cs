using System.ComponentModel;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>
/// Runs a program that prints metrics, either every minute or at the interval in its file name (<c>queue.10s.sh</c>). The program is killed
/// if it times out.
/// </summary>
/// <param name="publish">The callback that receives the result of each run. It can be invoked on any thread.</param>
internal sealed class MetricProgram(string path, Action<CustomMetricSource> publish, IProgramRunner programs, TimeProvider time)
    : IDisposable
{
    private const int MaxErrorBytes = 1024;
    private const int SmallOutputThresholdBytes = 32 * 1024;

    // ENOENT, ENOEXEC and EACCES from execve(2).
    private const int FileNotFoundErrno = 2;
    private const int ExecFormatErrno = 8;
    private const int AccessDeniedErrno = 13;

    private static readonly TimeSpan DefaultInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(30);

    // Limits the memory used for buffered output. A program that writes more than SmallOutputThresholdBytes blocks on its pipe until a slot
    // is available.
    private static readonly SemaphoreSlim LargeOutputSemaphore = new(4);

    private readonly string _name = Path.GetFileName(path);
    private readonly TimeSpan _interval = ParseInterval(Path.GetFileName(path));
    private readonly CancellationTokenSource _disposeCts = new();

    /// <summary>Gets the tick of the next run. Scheduling by tick prevents timer jitter from delaying a run.</summary>
    public long DueTick { get; private set; }

    /// <summary>Gets the task for the current or most recent run.</summary>
    public Task CurrentRun { get; private set; } = Task.CompletedTask;

    /// <summary>Returns the run interval specified in the file name, or the default interval if there is none.</summary>
    public static TimeSpan ParseInterval(string name)
    {
        foreach (var part in name.Split('.').Skip(1))
        {
            var hasUnit = char.IsAsciiDigit(part.FirstOrDefault()) && !char.IsAsciiDigit(part[^1]);
            if (hasUnit && HoconUnits.TryDuration(part, out var interval))
            {
                return interval < MinInterval ? MinInterval : interval;
            }
        }

        return DefaultInterval;
    }

    public void RunIfDue(long tick, CancellationToken cancellationToken)
    {
        if (tick < DueTick || !CurrentRun.IsCompleted || cancellationToken.IsCancellationRequested)
        {
            return;
        }

        try
        {
            CurrentRun = RunAsync(programs.Start(path), cancellationToken);
            DueTick = tick + (long)_interval.TotalSeconds;
        }
        catch (Win32Exception e)
        {
            // Retry early so that a fixed program runs again without waiting for the full interval.
            DueTick = tick + (long)MinInterval.TotalSeconds;
            publish(new CustomMetricSource(_name, [], $"failed to start: {FormatStartError(e)}"));
        }
    }

    /// <summary>Kills the current run and discards its result.</summary>
    public void Dispose()
    {
        _disposeCts.Cancel();
        _disposeCts.Dispose();
    }

    private static string Sanitize(string text) => NameSanitizer.Sanitize(CredentialRedactor.Redact(text), 120);

    private string FormatStartError(Win32Exception e) => OperatingSystem.IsWindows() ? Sanitize(e.Message) : e.NativeErrorCode switch
    {
        ExecFormatErrno => "missing shebang line, such as #!/bin/sh",
        FileNotFoundErrno when HasWindowsLineEndings() => "the script has Windows line endings (CRLF); convert it with dos2unix",
        FileNotFoundErrno => "the interpreter in the shebang line was not found",
        AccessDeniedErrno => "permission denied for the agent user; run chmod a+rx on the file",
        _ => Sanitize(e.Message),
    };

    private bool HasWindowsLineEndings()
    {
        // The kernel reads at most 256 bytes of the shebang line (BINPRM_BUF_SIZE).
        Span<byte> header = stackalloc byte[256];
        using var file = programs.OpenRead(path);
        header = header[..RandomAccess.Read(file, header, 0)];
        return header.StartsWith("#!"u8) && header.IndexOf((byte)'\n') is > 0 and var end && header[end - 1] == '\r';
    }

    private async Task RunAsync(RunningProgram program, CancellationToken cancellationToken)
    {
        var run = new ProgramRun(time.GetUtcNow().ToUnixTimeMilliseconds(), _interval);
        var runTimeout = _interval < MaxTimeout ? _interval : MaxTimeout;
        using var running = program;
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _disposeCts.Token);
        using var timeoutCts = new CancellationTokenSource(runTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(stopCts.Token, timeoutCts.Token);
        program.KillOnCancellation(linkedCts.Token);
        CustomMetricSource result;
        try
        {
            result = await ReadAsync(program, linkedCts.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            var seconds = runTimeout.TotalSeconds.ToString("0", CultureInfo.InvariantCulture);
            result = new CustomMetricSource(_name, [], $"timed out after {seconds}s");
        }
        catch (Exception e)
        {
            // Catch all exceptions because nothing else observes this task. An error must be published to clear the previous values.
            result = new CustomMetricSource(_name, [], Sanitize(e.Message));
        }

        // Kill leftover background processes, which would accumulate and count toward the agent's memory limit.
        program.Kill();
        if (!stopCts.IsCancellationRequested)
        {
            publish(result with { Run = run });
        }
    }

    private async Task<CustomMetricSource> ReadAsync(RunningProgram program, CancellationToken cancellationToken)
    {
        var readAt = new ReadingTime((long)time.GetElapsedTime(0).TotalMilliseconds);
        var stderrTask = program.StandardError.ReadPrefixAsync(MaxErrorBytes, cancellationToken);
        var output = new byte[4096];
        var length = 0;
        var hasSlot = false;
        try
        {
            while (await program.StandardOutput.ReadAsync(output.AsMemory(length), cancellationToken)
                .ConfigureAwait(false) is > 0 and var bytesRead)
            {
                length += bytesRead;
                if (length > OpenMetricsParser.MaxBytes)
                {
                    return new CustomMetricSource(_name, [], OpenMetricsParser.TooLargeMessage);
                }

                if (length == SmallOutputThresholdBytes)
                {
                    await LargeOutputSemaphore.WaitAsync(cancellationToken).ConfigureAwait(false);
                    hasSlot = true;
                }

                if (length == output.Length)
                {
                    Array.Resize(ref output, Math.Min(2 * length, OpenMetricsParser.MaxBytes + 1));
                }
            }

            var exitCode = await program.Exited.WaitAsync(cancellationToken).ConfigureAwait(false);
            var error = (await stderrTask.ConfigureAwait(false)).Trim().Split('\n')[^1];
            cancellationToken.ThrowIfCancellationRequested();
            var code = exitCode.ToString(CultureInfo.InvariantCulture);
            return exitCode == 0
                ? OpenMetricsParser.Parse(_name, output.AsSpan(0, length), readAt)
                : new CustomMetricSource(_name, [], $"exit code {code}{(error.Length > 0 ? $": {Sanitize(error)}" : "")}");
        }
        finally
        {
            if (hasSlot)
            {
                LargeOutputSemaphore.Release();
            }
        }
    }
}
