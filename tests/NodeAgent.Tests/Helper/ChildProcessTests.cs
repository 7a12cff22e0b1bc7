using System.ComponentModel;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

public sealed class ChildProcessTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("child-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_child_ignores_and_blocks_no_signal() => Assert.Equal(
        "SigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n", await OutputAsync(Command("grep", "^Sig[BI]", "/proc/self/status")));

    [Fact]
    public async Task A_child_gets_only_the_given_environment() =>
        Assert.Equal("PATH=/usr/bin:/bin\n", await OutputAsync(Command("env")));

    [Fact]
    public async Task Input_and_both_outputs_are_redirected_in_the_working_directory()
    {
        using var child = ChildProcess.Start(
            Command("sh", "-c", "cat; pwd >&2; exit 3") with { Input = ChildStream.Pipe, WorkingDirectory = _folder });
        await child.StandardInput.WriteAsync("in\n"u8.ToArray());
        await child.StandardInput.DisposeAsync();

        Assert.Equal($"in\n{_folder}\n", await new StreamReader(child.StandardOutput).ReadToEndAsync());
        Assert.Equal(new ChildExit(3, 0), await child.Exited);
    }

    [Fact]
    public async Task A_signal_reaches_the_whole_process_group()
    {
        using var child = ChildProcess.Start(Command("sh", "-c", "sleep 600 & echo started; wait") with { NewProcessGroup = true });
        var output = new StreamReader(child.StandardOutput);
        await output.ReadLineAsync();

        child.Signal(ChildProcess.SigKill);

        Assert.Equal(new ChildExit(137, 9), await child.Exited);
        Assert.Equal("", await output.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task A_script_without_an_interpreter_line_needs_the_shell_fallback()
    {
        var script = Path.Combine(_folder, "script");
        await File.WriteAllTextAsync(script, "echo \"$1\"\n");
        File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserExecute);

        Assert.Throws<Win32Exception>(() => ChildProcess.Start(Command(script)));
        Assert.Equal("a b\n", await OutputAsync(Command(script, "a b") with { ShellFallback = true }));
    }

    [Fact]
    public void A_name_is_not_looked_up_in_the_working_directory()
    {
        File.CreateSymbolicLink(Path.Combine(_folder, "only-here"), "/bin/sh");
        var error = Assert.Throws<Win32Exception>(() => ChildProcess.Start(Command("only-here") with { WorkingDirectory = _folder }));
        Assert.Equal(ChildProcess.NotFound, error.NativeErrorCode);
    }

    private static ChildStartInfo Command(params string[] command) =>
        ChildStartInfo.Create(command, [new("PATH", "/usr/bin:/bin")]) with { Output = ChildStream.Pipe, Error = ChildStream.Output };

    private static async Task<string> OutputAsync(ChildStartInfo start)
    {
        using var child = ChildProcess.Start(start);
        return await new StreamReader(child.StandardOutput).ReadToEndAsync();
    }
}
