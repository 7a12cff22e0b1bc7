using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting.Tests.Files;

public sealed class DataFolderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Creates_directories_with_the_expected_permissions()
    {
        var data = new DataFolder(_folder.File("a/b/data"));
        foreach (var (folder, mode) in new[]
        {
            (data.CaDirectory, 0x1C0),
            (data.SeedDirectory, 0x1C0),
            (data.AgentsDirectory, 0x1C0),
            (data.DashboardDirectory, 0x5E8),
            (data.Path, 0x1E8),
        })
        {
            data.CreateSubdirectory(folder);
            Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(folder) == (UnixFileMode)mode, folder);
            Assert.Empty(Directory.GetFiles(folder));
        }
    }

    [Fact]
    public void Ignores_the_trailing_separator_that_a_shell_completes() =>
        Assert.Equal(_folder.Path, new DataFolder(_folder.Path + Path.DirectorySeparatorChar).Path);

    [Fact]
    public void Preserves_the_contents_of_an_existing_directory()
    {
        var data = new DataFolder(_folder.Path);
        Directory.CreateDirectory(data.DashboardDirectory);
        File.WriteAllText(Path.Combine(data.DashboardDirectory, "x"), "x");
        data.CreateSubdirectory(data.DashboardDirectory);
        Assert.True(File.Exists(Path.Combine(data.DashboardDirectory, "x")));
    }

    [Fact]
    public void Throws_an_actionable_error_when_the_data_path_is_a_file()
    {
        File.WriteAllText(_folder.File("data"), "");
        var data = new DataFolder(_folder.File("data"));
        var error = Assert.Throws<UserError>(() => data.CreateSubdirectory(data.SeedDirectory));
        Assert.Contains(data.SeedDirectory, error.Message, StringComparison.Ordinal);
        Assert.Contains("specify a different directory with --data", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
    }

    [Fact]
    public void Throws_an_actionable_error_when_the_directory_is_not_writable()
    {
        // Files cannot be created under /proc, even by root.
        if (!RuntimeInformation.IsOSPlatform(OSPlatform.Linux))
        {
            return;
        }

        var data = new DataFolder("/proc/monitor");
        Assert.Contains(
            "specify a different directory with --data", Assert.Throws<UserError>(() => data.CreateSubdirectory(data.SeedDirectory))
                .Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("..")]
    [InlineData("../seed")]
    [InlineData("/etc")]
    [InlineData("a\0b")]
    public void Rejects_a_node_name_that_escapes_the_data_directory(string name) =>
        Assert.Throws<UserError>(() => new DataFolder(_folder.Path).GetAgentDirectory(name));

    [Fact]
    public void Prefers_the_agent_certificate_over_the_shared_local_certificate()
    {
        var data = new DataFolder(_folder.Path);
        Assert.Equal(data.LocalAgentCertificate, data.GetAgentCertificate("a"));
        Directory.CreateDirectory(data.GetAgentDirectory("a"));
        File.WriteAllText(Path.Combine(data.GetAgentDirectory("a"), "agent.pfx"), "");
        Assert.Equal(Path.Combine(data.GetAgentDirectory("a"), "agent.pfx"), data.GetAgentCertificate("a").Certificate);
    }

    [Fact]
    public void Missing_file_error_includes_the_hint_supplied_by_the_caller()
    {
        var data = new DataFolder(_folder.Path);
        var error = Assert.Throws<UserError>(() => data.EnsureReadable(data.DashboardCertificate.Certificate, "start the seed first"));
        Assert.EndsWith("dashboard.pfx does not exist; start the seed first", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Atomic_write_replaces_the_contents_and_permissions()
    {
        var path = _folder.File("key");
        FileModes.WriteAtomically(path, [1, 2, 3], FileModes.OwnerFile);
        FileModes.WriteAtomically(path, [4], FileModes.GroupFile);
        Assert.Equal([4], File.ReadAllBytes(path));
        Assert.Equal([path], Directory.GetFiles(_folder.Path));
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(path) == FileModes.GroupFile);
        Assert.True(OperatingSystem.IsWindows() || FileModes.IsMorePermissiveThan(path, FileModes.OwnerFile));
    }

    [Fact]
    public void Failed_atomic_write_leaves_no_temporary_file()
    {
        var path = _folder.File("key");
        Directory.CreateDirectory(path);
        Assert.ThrowsAny<SystemException>(() => FileModes.WriteAtomically(path, [1], FileModes.OwnerFile));
        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [FactRequires("root")]
    public void Files_created_by_root_inherit_the_owner_of_the_parent_directory()
    {
        var data = new DataFolder(_folder.Path);
        data.CreateSubdirectory(data.AgentsDirectory);
        RunCommand("chown", "4053:4054", data.AgentsDirectory);
        var node = Path.Combine(data.AgentsDirectory, "b");
        data.CreateSubdirectory(node);
        FileModes.WriteAtomically(Path.Combine(node, "key"), [1], FileModes.OwnerFile);
        using var fileLock = FileModes.AcquireLock(Path.Combine(node, "lock"));
        foreach (var createdPath in new[] { node, Path.Combine(node, "key"), Path.Combine(node, "lock") })
        {
            Assert.Equal("4053:4054", RunCommand("stat", "-c", "%u:%g", createdPath));
        }
    }

    [FactRequires("root")]
    public void Does_not_change_the_owner_of_a_symbolic_link_target()
    {
        var data = new DataFolder(_folder.Path);
        data.CreateSubdirectory(data.AgentsDirectory);
        RunCommand("chown", "4053:4054", data.AgentsDirectory);
        var secret = _folder.File("secret");
        File.WriteAllText(secret, "root's");
        File.CreateSymbolicLink(Path.Combine(data.AgentsDirectory, "lock"), secret);
        using var fileLock = FileModes.AcquireLock(Path.Combine(data.AgentsDirectory, "lock"));
        Assert.Equal("0:0", RunCommand("stat", "-c", "%u:%g", secret));
    }

    private static string RunCommand(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        var output = process.StandardOutput.ReadToEnd().Trim();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output;
    }
}
