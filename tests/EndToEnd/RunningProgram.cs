using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace ClusterMonitor.EndToEnd;

/// <summary>What a program that ended left behind.</summary>
internal sealed record Ended(int ExitCode, string Out, string Error)
{
    /// <summary>What a program wrote that had to succeed.</summary>
    public string Answer() => ExitCode == 0 ? Out : throw new InvalidOperationException($"exit code {ExitCode}: {Error}{Out}");

    /// <summary>Means by Unix second in an answer of <c>Tui history --json</c>; none while there is none.</summary>
    public IReadOnlyDictionary<long, double> Means => ExitCode != 0 ? new Dictionary<long, double>() : JsonDocument.Parse(Out).RootElement
        .GetProperty("points").EnumerateArray().ToDictionary(p => p[0].GetInt64() / 1000, p => p[2].GetDouble());

    /// <summary>What it complained of; log lines begin with a time.</summary>
    public IReadOnlyList<string> ErrorLines =>
        [.. Error.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(l => !char.IsAsciiDigit(l[0]))];
}

/// <summary>A program under test, in a process of its own. It never outlives the test.</summary>
internal sealed partial class RunningProgram : IAsyncDisposable
{
    public const int SigKill = 9;
    public const int SigTerm = 15;
    public const int SigCont = 18;
    public const int SigStop = 19;

    private readonly Process _process;
    private readonly StringBuilder _out = new();
    private readonly StringBuilder _error = new();
    private readonly string _name;
    private readonly Task _reading;

    private RunningProgram(string name, Process process)
    {
        _name = name;
        _process = process;
        _process.Start();
        _reading = Task.WhenAll(ReadAsync(_process.StandardOutput, _out), ReadAsync(_process.StandardError, _error));
    }

    public int Id => _process.Id;

    /// <summary>What it has written to stdout so far.</summary>
    public string Output => Text(_out);

    /// <summary>The last whole line that it has written to stdout; null before the first.</summary>
    public string? LastLine =>
        Output is var text && text.LastIndexOf('\n') is > 0 and var end ? text[(text.LastIndexOf('\n', end - 1) + 1)..end] : null;

    public bool HasExited => _process.HasExited;

    /// <summary>What runs a .NET program.</summary>
    public static string Dotnet { get; } = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host ? host : "dotnet";

    /// <summary>Starts one of <see cref="Programs"/>, or any command.</summary>
    public static RunningProgram Start(string program, string folder, params string[] args)
    {
        string[] command = [.. Programs.Command(program), .. args];
        var info = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // What the surroundings set for monitors or for this test's own runtime is none of the program's business.
        foreach (var name in info.Environment.Keys.Where(k => k.StartsWith("MONITOR_", StringComparison.Ordinal)).ToList())
        {
            info.Environment.Remove(name);
        }

        info.Environment["DOTNET_TieredPGO"] = "0";
        info.Environment["DOTNET_TC_CallCountThreshold"] = "1000"; // hexadecimal; saves a third of a short-lived seed's processor time
        info.Environment["TERM"] = "xterm-256color";
        info.Environment["XDG_STATE_HOME"] = folder; // what the person at this machine has chosen is none of the tests' business
        return new RunningProgram(string.Join(' ', command.Take(2).Select(Path.GetFileName)), new Process { StartInfo = info });
    }

    /// <summary>Runs a program to its end.</summary>
    public static async Task<Ended> RunAsync(string program, string folder, params string[] args)
    {
        await using var running = Start(program, folder, args);
        return await running.EndAsync();
    }

    public void Signal(int signal) => Signal(_process.Id, signal);

    /// <summary>As a crash ends it. The disk may keep it for a while: in the middle of a sync it is not gone before that is.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await EndAsync();
    }

    /// <summary>Ends whatever of a fleet is left; what has ended meanwhile needs no more.</summary>
    public static void KillIfThere(int pid) => _ = Kill(pid, SigKill);

    public static void Signal(int pid, int signal)
    {
        if (Kill(pid, signal) != 0)
        {
            throw new InvalidOperationException($"kill -{signal} {pid}: errno {Marshal.GetLastPInvokeError()}");
        }
    }

    /// <summary>Sends these keys to its stdin.</summary>
    public void Type(string keys)
    {
        _process.StandardInput.Write(keys);
        _process.StandardInput.Flush();
    }

    /// <summary>Asks it to stop, as administrators do.</summary>
    public Task<Ended> StopAsync()
    {
        Signal(SigTerm);
        return EndAsync();
    }

    /// <summary>Waits until it has written a text.</summary>
    public async Task UntilSaysAsync(string text, Func<string>? transcript = null)
    {
        await Wait.ForAsync($"{_name} says \"{text}\"", () => Transcript, t => t.Contains(text) || HasExited, transcript);
        await (HasExited ? _reading : Task.CompletedTask);
        Assert.Contains(text, Transcript);
    }

    public async Task<Ended> EndAsync()
    {
        using var late = new CancellationTokenSource(Wait.Patience);
        try
        {
            await _process.WaitForExitAsync(late.Token);
            await _reading.WaitAsync(late.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"{_name} had not ended after {Wait.Patience.TotalSeconds} s.\n{Transcript}");
        }

        return new Ended(_process.ExitCode, Text(_out), Text(_error));
    }

    /// <summary>Everything it has written so far, for the message of a failed test.</summary>
    public string Transcript => $"--- {_name} stdout\n{Text(_out)}\n--- {_name} stderr\n{Text(_error)}";

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    // By characters: a screen has no lines.
    private static async Task ReadAsync(StreamReader from, StringBuilder into)
    {
        var buffer = new char[4096];
        for (int count; (count = await from.ReadAsync(buffer)) > 0;)
        {
            lock (into)
            {
                into.Append(buffer, 0, count);
            }
        }
    }

    private static string Text(StringBuilder of)
    {
        lock (of)
        {
            return of.ToString();
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int pid, int signal);
}
