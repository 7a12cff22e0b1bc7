using System.Text;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>A program under test and the output that it has written. The program is ended when this instance is disposed.</summary>
internal abstract class ProgramRun(string name) : IAsyncDisposable
{
    private readonly StringBuilder _stdout = new();
    private readonly StringBuilder _stderr = new();

    /// <summary>The standard output captured so far.</summary>
    public string Output => GetText(_stdout);

    /// <summary>The last complete line of standard output, or null if there is none yet.</summary>
    public string? LastLine =>
        Output is var text && text.LastIndexOf('\n') is > 0 and var end ? text[(text.LastIndexOf('\n', end - 1) + 1)..end] : null;

    /// <summary>All output captured so far, formatted for test failure messages.</summary>
    public string Transcript => $"--- {name} stdout\n{GetText(_stdout)}\n--- {name} stderr\n{GetText(_stderr)}";

    public abstract bool HasExited { get; }

    /// <summary>Returns the variables that are added to the environment of every program.</summary>
    /// <param name="stateDirectory">Isolates the program from the user's saved state.</param>
    public static Dictionary<string, string> CreateEnvironment(string stateDirectory) => new()
    {
        [DiscoveryOptOut.Variable] = "off",
        ["TERM"] = "xterm-256color",
        ["XDG_STATE_HOME"] = stateDirectory,
    };

    /// <summary>Requests a graceful shutdown and waits for the program to exit.</summary>
    public abstract Task<ProgramResult> StopAsync();

    public abstract ValueTask DisposeAsync();

    /// <summary>Waits until the text appears on standard output or standard error. Fails if the program exits without writing it.</summary>
    public async Task WaitForOutputAsync(string text, Func<string>? transcript = null)
    {
        await Wait.ForAsync($"{name} prints \"{text}\"", () => Transcript, t => t.Contains(text) || HasExited, transcript);
        if (HasExited && !Transcript.Contains(text))
        {
            await WaitForExitAsync();
        }

        Assert.Contains(text, Transcript);
    }

    public async Task<ProgramResult> WaitForExitAsync()
    {
        try
        {
            var exitCode = await GetExitCodeAsync().WaitAsync(Wait.DefaultTimeout);
            return new ProgramResult(exitCode, GetText(_stdout), GetText(_stderr));
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"{name} did not exit within {Wait.DefaultTimeout.TotalSeconds} s.\n{Transcript}");
        }
    }

    /// <summary>Completes after the program has exited and all its output has been captured.</summary>
    protected abstract Task<int> GetExitCodeAsync();

    protected void AppendOutput(string? text) => Append(_stdout, text);

    protected void AppendError(string? text) => Append(_stderr, text);

    private static void Append(StringBuilder builder, string? text)
    {
        lock (builder)
        {
            builder.Append(text);
        }
    }

    private static string GetText(StringBuilder builder)
    {
        lock (builder)
        {
            return builder.ToString();
        }
    }
}
