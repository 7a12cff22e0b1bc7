using System.Diagnostics;

namespace ClusterMonitor.TestKit;

/// <summary>Generates values that are special to a shell, and runs scripts in a real shell.</summary>
public static class ShellText
{
    private static readonly string[] Fragments =
    [
        "'", "\"", "\\", "\\\\", "\\'", "$", "$HOME", "${x}", "$(>marker)", "`>marker`", "(>marker)", ";", ";>marker", "&", "|", ">marker",
        " ", "\t", "\n", "#", "*", "?", "[", "]", "{a,b}", "~", "!", "=", "=sh", "%", "%self", "-", ":", "/", "@", "a", "eth0", "1", "é",
    ];

    /// <summary>Returns the same values on every run. A value that is executed creates a file in the working directory.</summary>
    public static IReadOnlyList<string> Generate(int count)
    {
        var random = new Random(1);
        return [.. Fragments, .. Enumerable.Range(0, count).Select(_ => string.Concat(random.GetItems(Fragments, random.Next(6))))];
    }

    /// <summary>Runs a script in an empty directory, and fails if it reports an error or creates a file.</summary>
    /// <param name="programDirectory">A directory to add to the front of the PATH.</param>
    /// <returns>The NUL-terminated values in the standard output.</returns>
    public static async Task<string[]> RunAsync(string shell, string script, string? programDirectory = null)
    {
        using var folder = new TemporaryFolder();
        var workingDirectory = Directory.CreateDirectory(folder.File("empty")).FullName;
        await File.WriteAllTextAsync(folder.File("script"), script);
        using var process = Process.Start(new ProcessStartInfo(shell, [folder.File("script")])
        {
            WorkingDirectory = workingDirectory,
            Environment =
            {
                ["HOME"] = folder.Path,
                ["PATH"] = $"{programDirectory ?? folder.Path}:{Environment.GetEnvironmentVariable("PATH")}",
            },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var errorTask = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Xunit.Assert.Equal("", await errorTask);
        Xunit.Assert.Empty(Directory.GetFileSystemEntries(workingDirectory));
        return output.Split('\0')[..^1];
    }
}
