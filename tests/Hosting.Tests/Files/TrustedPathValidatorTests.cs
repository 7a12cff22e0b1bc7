namespace ClusterMonitor.Hosting.Tests.Files;

[System.Runtime.Versioning.SupportedOSPlatform("linux")]
[LinuxOnly]
public sealed class TrustedPathValidatorTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string _file;

    public TrustedPathValidatorTests()
    {
        Directory.CreateDirectory(_folder.File("etc"));
        File.WriteAllText(_file = _folder.File("etc/agent.conf"), "");
        SetMode("etc", "755");
        SetMode("etc/agent.conf", "644");
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("etc/agent.conf", "700", true)]
    [InlineData("etc/agent.conf", "664", false)]
    [InlineData("etc/agent.conf", "1646", false)]
    [InlineData("etc", "775", false)]
    [InlineData("etc", "757", false)]
    [InlineData("etc", "1777", true)]
    public void Detects_a_file_or_parent_directory_that_is_writable_by_other_users(string entry, string mode, bool isTrusted)
    {
        SetMode(entry, mode);
        var path = _folder.File(entry);
        Assert.Equal(isTrusted ? null : $"{path} is writable by other users; run chmod go-w {path}", TrustedPathValidator.Validate(_file));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Checks_the_parent_directories_of_a_symbolic_link_target(bool isAbsolute)
    {
        var link = File.CreateSymbolicLink(_folder.File("link"), isAbsolute ? _file : "etc/../etc/agent.conf").FullName;
        Assert.Null(TrustedPathValidator.Validate(link));
        SetMode("etc", "777");
        Assert.StartsWith($"{_folder.File("etc")} is writable", TrustedPathValidator.Validate(link));
    }

    [Fact]
    public void Rejects_a_missing_file_and_a_symbolic_link_loop()
    {
        Assert.Contains("does not exist", TrustedPathValidator.Validate(_folder.File("missing")));
        Assert.Contains(
            "cannot resolve symbolic link", TrustedPathValidator.Validate(File.CreateSymbolicLink(_folder.File("loop"), "loop").FullName));
    }

    [FactRequires("root chown")]
    public void Rejects_a_directory_owned_by_another_user()
    {
        using var chown = System.Diagnostics.Process.Start("chown", ["65534", _folder.File("etc")]);
        chown.WaitForExit();
        Assert.StartsWith($"{_folder.File("etc")} is owned by another user (uid 65534)", TrustedPathValidator.Validate(_file));
    }

    private void SetMode(string entry, string octal) => File.SetUnixFileMode(_folder.File(entry), (UnixFileMode)Convert.ToInt32(octal, 8));
}
