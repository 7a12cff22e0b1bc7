using System.ComponentModel;
using System.Diagnostics;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>
/// A program that prints metrics. It runs every minute, or as often as its name says (<c>queue.10s.sh</c>), and is ended when it takes too
/// long.
/// </summary>
internal sealed class MetricProgram
{
    private static readonly TimeSpan Usual = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(200);

    // Where memory is short the kernel ends the program, and not the agent: see proc(5), oom_score_adj.
    private const string EndsFirst = "500";
    private const int MostComplaint = 1024;

    // ENOENT and ENOEXEC of execve(2).
    private const int NotFound = 2;
    private const int NoFormat = 8;

    private readonly string _path;
    private readonly ILocalPrograms _programs;
    private readonly TimeProvider _time;
    private readonly TimeSpan _every;
    private long _started;
    private Task? _running;
    private OwnSource? _latest;

    public MetricProgram(string path, ILocalPrograms programs, TimeProvider time)
    {
        _programs = programs;
        _path = path;
        _time = time;
        _every = Interval(Path.GetFileName(path));
    }

    /// <summary>The last output; null until the first run has ended.</summary>
    public OwnSource? Latest => Volatile.Read(ref _latest);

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

    /// <summary>Starts it when it is time; the task ends with the program.</summary>
    public Task Run(CancellationToken stop)
    {
        if (_running is null or { IsCompleted: true } && (_running is null || _time.GetElapsedTime(_started) >= _every))
        {
            _started = _time.GetTimestamp();
            _running = RunAsync(stop);
        }

        return _running;
    }

    private async Task RunAsync(CancellationToken stop)
    {
        var limit = _every < Longest ? _every : Longest;
        using var end = new CancellationTokenSource(limit, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, end.Token);
        var name = Path.GetFileName(_path);
        OwnSource found;
        try
        {
            found = await ReadAsync(name, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return;
        }
        catch (OperationCanceledException)
        {
            var seconds = limit.TotalSeconds.ToString("0", CultureInfo.InvariantCulture);
            found = new OwnSource(name, [], $"ended, as it ran for longer than {seconds} s");
        }
        catch (Exception e) when (e is Win32Exception or IOException or InvalidOperationException)
        {
            found = new OwnSource(name, [], $"it can't be started: {(e as Win32Exception)?.NativeErrorCode switch
            {
                NoFormat => "its first line must be like #!/bin/sh",
                NotFound => "its first line names a program that isn't there",
                _ => Clean(e.Message),
            }}");
        }

        Volatile.Write(ref _latest, found);
    }

    private async Task<OwnSource> ReadAsync(string name, CancellationToken stop)
    {
        var start = _programs.Run(_path) ?? throw new IOException("it is no program now");
        start.WorkingDirectory = "/";
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        try
        {
            LetItEndFirst(process.Id);
            process.StandardInput.Close();
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var printing = ReadAsync(process.StandardOutput.BaseStream, OpenMetricsText.MostBytes, end.Token);
            var complaining = ReadAsync(process.StandardError.BaseStream, MostComplaint, end.Token);
            await process.WaitForExitAsync(stop).ConfigureAwait(false);

            // Its background processes may keep its output open.
            end.CancelAfter(Rest);
            var (output, isWhole) = await printing.ConfigureAwait(false);
            var said = (await complaining.ConfigureAwait(false)).Text.Trim().Split('\n')[^1];
            stop.ThrowIfCancellationRequested();
            var code = process.ExitCode.ToString(CultureInfo.InvariantCulture);
            return process.ExitCode != 0 ? new OwnSource(name, [], $"exit code {code}{(said.Length > 0 ? $": {Clean(said)}" : "")}")
                : !isWhole ? new OwnSource(name, [], OwnMetricsCollector.TooLarge)
                : OpenMetricsText.Read(name, output);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }

    private static void LetItEndFirst(int pid)
    {
        try
        {
            File.WriteAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/oom_score_adj"), EndsFirst);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has ended already, or is another user's (setuid).
        }
    }

    /// <summary>Reads all of it, as a full pipe would block the program, and keeps the start. A stop ends it early.</summary>
    private static async Task<(string Text, bool IsWhole)> ReadAsync(Stream output, int most, CancellationToken stop)
    {
        var (kept, rest, length) = (new MemoryStream(), new byte[16 * 1024], 0L);
        try
        {
            while (await output.ReadAsync(rest, stop).ConfigureAwait(false) is > 0 and var read)
            {
                length += read;
                kept.Write(rest, 0, (int)Math.Min(read, most - kept.Length));
            }
        }
        catch (OperationCanceledException)
        {
            // Its reader decides whether that is enough.
        }

        return (Encoding.UTF8.GetString(kept.GetBuffer(), 0, (int)kept.Length), length <= most);
    }

    private static string Clean(string text) => SafeName.Of(Encoding.UTF8.GetBytes(text), 120);
}
