using System.Diagnostics;

namespace ClusterMonitor.TestKit;

public static class TestScript
{
    /// <summary>
    /// Writes an executable file with another process. Executing a file that this process wrote can fail with ETXTBSY if another test forks
    /// at the same time.
    /// </summary>
    public static void Write(string path, string text)
    {
        var source = $"{path}.source";
        File.WriteAllText(source, text);
        using var install = Process.Start("install", [source, path]);
        install.WaitForExit();
        File.Delete(source);
        if (install.ExitCode != 0)
        {
            throw new IOException($"install exited with code {install.ExitCode} for {path}.");
        }
    }
}
