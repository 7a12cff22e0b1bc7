using System.ComponentModel;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

[LinuxOnly]
public sealed class ChildProcessTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("child-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Child_starts_with_no_ignored_or_blocked_signals() => Assert.Equal(
        "SigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n",
        await ReadOutputAsync(CreateStartInfo("grep", "^Sig[BI]", "/proc/self/status")));

    [Fact]
    public async Task Child_receives_only_the_specified_environment() =>
        Assert.Equal("PATH=/usr/bin:/bin\n", await ReadOutputAsync(CreateStartInfo("env")));

    [Fact]
    public async Task Redirects_standard_streams_and_sets_the_working_directory()
    {
        using var child = ChildProcess.Start(
            CreateStartInfo("sh", "-c", "cat; pwd >&2; exit 3") with { Input = ChildStreamMode.Pipe, WorkingDirectory = _folder });
        await child.StandardInput.WriteAsync("in\n"u8.ToArray());
        await child.StandardInput.DisposeAsync();

        Assert.Equal($"in\n{_folder}\n", await new StreamReader(child.StandardOutput).ReadToEndAsync());
        Assert.Equal(new ChildExitStatus(3, 0), await child.Exited);
    }

    [Fact]
    public async Task Signal_is_sent_to_the_whole_process_group()
    {
        using var child = ChildProcess.Start(
            CreateStartInfo("sh", "-c", "sleep 600 & echo started; wait") with { CreateNewProcessGroup = true });
        var output = new StreamReader(child.StandardOutput);
        await output.ReadLineAsync();

        child.SendSignal(ChildProcess.SigKill);

        Assert.Equal(new ChildExitStatus(137, 9), await child.Exited);
        Assert.Equal("", await output.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task Script_without_a_shebang_requires_the_shell_fallback()
    {
        var script = Path.Combine(_folder, "script");
        TestScript.Write(script, "echo \"$1\"\n");

        Assert.Throws<Win32Exception>(() => ChildProcess.Start(CreateStartInfo(script)));
        Assert.Equal("a b\n", await ReadOutputAsync(CreateStartInfo(script, "a b") with { UseShellFallback = true }));
    }

    [Theory]
    [InlineData("/usr/bin:/bin")]
    [InlineData("/bin:")]
    [InlineData(".:/bin")]
    public void Does_not_search_the_working_directory_for_the_executable(string path)
    {
        File.CreateSymbolicLink(Path.Combine(_folder, "only-here"), "/bin/sh");
        var error = Assert.Throws<Win32Exception>(
            () => ChildProcess.Start(ChildStartInfo.Create(["only-here"], [new("PATH", path)]) with { WorkingDirectory = _folder }));
        Assert.Equal(ChildProcess.FileNotFoundErrno, error.NativeErrorCode);
    }

    private static ChildStartInfo CreateStartInfo(params string[] command) =>
        ChildStartInfo.Create(command, [new("PATH", "/usr/bin:/bin")]) with
        {
            Output = ChildStreamMode.Pipe,
            Error = ChildStreamMode.Output,
        };

    private static async Task<string> ReadOutputAsync(ChildStartInfo startInfo)
    {
        using var child = ChildProcess.Start(startInfo);
        return await new StreamReader(child.StandardOutput).ReadToEndAsync();
    }
}
