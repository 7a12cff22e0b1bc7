using System.Diagnostics;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>A headless terminal that uses tmux to send keys and capture the screen.</summary>
internal sealed class TmuxTerminal : IAsyncDisposable
{
    private readonly string _socket;

    private TmuxTerminal(string socket) => _socket = socket;

    /// <summary>Starts a shell in a terminal of the specified size.</summary>
    /// <param name="folder">The shell's working directory, which also holds the tmux socket.</param>
    /// <param name="width">The width in columns.</param>
    /// <param name="environment">Environment variables for the shell, in the form <c>NAME=value</c>.</param>
    public static async Task<TmuxTerminal> StartAsync(string folder, int width, int height, params string[] environment)
    {
        var terminal = new TmuxTerminal(Path.Combine(folder, "tmux"));
        string[] variables = [.. environment.SelectMany(e => new[] { "-e", e })];

        // The programs would warn that the test suite's own variables do not match any setting.
        var unsetOptions = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => name.StartsWith("MONITOR_TEST_", StringComparison.Ordinal))
            .Select(name => $"--unset={name}");
        await terminal.RunTmuxAsync(
            [
                "-u", "-f", "/dev/null", "new-session", "-d", .. variables, "-c", folder, "-x", $"{width}", "-y", $"{height}",
                "env", .. unsetOptions, "bash", "--norc", "--noprofile",
            ]);
        return terminal;
    }

    /// <summary>Types the text followed by Enter.</summary>
    public Task SendLineAsync(string line) => RunTmuxAsync("send-keys", "-l", "--", line + "\r");

    /// <summary>Sends keys by their tmux names, such as <c>q</c>, <c>Down</c> or <c>C-c</c>.</summary>
    public Task SendKeysAsync(params string[] keys) => RunTmuxAsync(["send-keys", .. keys]);

    public Task<string> CaptureScreenAsync() => RunTmuxAsync("capture-pane", "-p");

    /// <summary>Returns the scrollback and the screen. Lines that the terminal had to wrap are joined.</summary>
    public Task<string> CaptureUnwrappedAsync() => RunTmuxAsync("capture-pane", "-p", "-J", "-S", "-");

    public Task ResizeAsync(int width, int height) => RunTmuxAsync("resize-window", "-x", $"{width}", "-y", $"{height}");

    /// <summary>Waits until the text appears and returns the screen contents.</summary>
    public Task<string> WaitForTextAsync(string text) =>
        Wait.ForAsync($"\"{text}\" on the screen", CaptureScreenAsync, s => s.Contains(text, StringComparison.Ordinal));

    public async ValueTask DisposeAsync() => await RunTmuxAsync("kill-server");

    private async Task<string> RunTmuxAsync(params string[] arguments)
    {
        var startInfo = new ProcessStartInfo("tmux") { RedirectStandardOutput = true, RedirectStandardError = true };
        startInfo.Environment["LC_ALL"] = "C.UTF-8";
        startInfo.Environment[DiscoveryOptOut.Variable] = "off";
        startInfo.Environment.Remove("TMUX");
        foreach (var argument in arguments.Prepend(_socket).Prepend("-S"))
        {
            startInfo.ArgumentList.Add(argument);
        }

        using var process = Process.Start(startInfo)!;
        var text = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return text;
    }
}
