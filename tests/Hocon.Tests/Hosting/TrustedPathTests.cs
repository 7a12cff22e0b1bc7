namespace Hocon.Tests.Hosting;

[System.Runtime.Versioning.SupportedOSPlatform("linux")]
public sealed class TrustedPathTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string _file;

    public TrustedPathTests()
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
    public void Write_access_for_other_users_is_found_in_the_file_and_above_it(string entry, string mode, bool isTrusted)
    {
        SetMode(entry, mode);
        var path = _folder.File(entry);
        Assert.Equal(isTrusted ? null : $"{path} is writable by other users; run chmod go-w {path}", TrustedPath.FindProblem(_file));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_folders_of_a_link_target_are_checked(bool isAbsolute)
    {
        var link = File.CreateSymbolicLink(_folder.File("link"), isAbsolute ? _file : "etc/../etc/agent.conf").FullName;
        Assert.Null(TrustedPath.FindProblem(link));
        SetMode("etc", "777");
        Assert.StartsWith($"{_folder.File("etc")} is writable", TrustedPath.FindProblem(link));
    }

    [Fact]
    public void A_missing_file_and_a_link_loop_are_not_trusted()
    {
        Assert.Contains("does not exist", TrustedPath.FindProblem(_folder.File("missing")));
        Assert.Contains("can't be resolved", TrustedPath.FindProblem(File.CreateSymbolicLink(_folder.File("loop"), "loop").FullName));
    }

    [FactWith("root chown")]
    public void A_folder_of_another_user_is_not_trusted()
    {
        using var chown = System.Diagnostics.Process.Start("chown", ["65534", _folder.File("etc")]);
        chown.WaitForExit();
        Assert.StartsWith($"{_folder.File("etc")} is owned by another user (uid 65534)", TrustedPath.FindProblem(_file));
    }

    private void SetMode(string entry, string octal) => File.SetUnixFileMode(_folder.File(entry), (UnixFileMode)Convert.ToInt32(octal, 8));
}
