using System.ComponentModel;
using System.Diagnostics;

namespace ClusterMonitor.Hosting.Tests;

[LinuxOnly]
public sealed class ProcessLauncherTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_first_executable_file_in_PATH_is_chosen()
    {
        var document = CreateFile("documents/tool", UnixFileMode.UserRead);
        var program = CreateFile("bin/tool", UnixFileMode.UserRead | UnixFileMode.UserExecute);

        var searchPath = $"{_folder.File("missing")}:{Path.GetDirectoryName(document)}:{Path.GetDirectoryName(program)}";

        Assert.Equal(program, ProcessLauncher.Resolve("tool", searchPath));
    }

    [Fact]
    public void An_entry_that_is_relative_to_the_current_directory_is_ignored()
    {
        var program = CreateFile("bin/tool", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var relative = Path.GetRelativePath(Environment.CurrentDirectory, Path.GetDirectoryName(program)!);

        Assert.Null(ProcessLauncher.Resolve("tool", $":.:{relative}"));
        Assert.Equal(program, ProcessLauncher.Resolve($"{relative}/tool", ""));
    }

    [Fact]
    public void A_program_that_is_not_in_PATH_is_not_started()
    {
        var startInfo = new ProcessStartInfo("true") { Environment = { ["PATH"] = _folder.Path } };

        Assert.Equal("true was not found in PATH", Assert.Throws<Win32Exception>(() => ProcessLauncher.Start(startInfo)).Message);
    }

    private string CreateFile(string name, UnixFileMode mode)
    {
        var path = _folder.File(name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, "");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, mode);
        }

        return path;
    }
}
