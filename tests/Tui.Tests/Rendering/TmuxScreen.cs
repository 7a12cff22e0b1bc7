using System.Diagnostics;

namespace ClusterMonitor.Tui.Tests.Rendering;

/// <summary>Renders bytes in a detached tmux session and captures the resulting screen.</summary>
internal static class TmuxScreen
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public static string Render(ReadOnlySpan<byte> bytes, int width, int height)
    {
        var folder = Directory.CreateTempSubdirectory("tui-tmux-").FullName;
        var socket = Path.Combine(folder, "socket");
        try
        {
            File.WriteAllBytes(Path.Combine(folder, "bytes"), bytes);

            // Disable auto-wrap as the dashboard does, and signal a tmux channel after all bytes are written.
            var script = $"stty raw -echo; printf '\\033[?7l'; cat '{folder}/bytes'; tmux -S '{socket}' wait-for -S shown; sleep 60";
            RunTmux(socket, "-u", "-f", "/dev/null", "new-session", "-d", "-x", $"{width}", "-y", $"{height}", script);
            RunTmux(socket, "set-option", "-g", "status", "off");
            RunTmux(socket, "wait-for", "shown");
            return RunTmux(socket, "capture-pane", "-p");
        }
        finally
        {
            RunTmux(socket, "kill-server");
            Directory.Delete(folder, recursive: true);
        }
    }

    private static string RunTmux(string socket, params string[] arguments)
    {
        var startInfo = new ProcessStartInfo("tmux") { RedirectStandardOutput = true, RedirectStandardError = true };
        startInfo.Environment["LC_ALL"] = "C.UTF-8";
        startInfo.Environment.Remove("TMUX");
        startInfo.ArgumentList.Add("-S");
        startInfo.ArgumentList.Add(socket);
        foreach (var argument in arguments)
        {
            startInfo.ArgumentList.Add(argument);
        }

        using var process = Process.Start(startInfo)!;
        var text = process.StandardOutput.ReadToEndAsync();
        if (!process.WaitForExit(Timeout))
        {
            process.Kill();
            throw new TimeoutException($"tmux {string.Join(' ', arguments)} timed out");
        }

        return text.GetAwaiter().GetResult();
    }
}
