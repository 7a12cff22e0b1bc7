namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class WindowsCommandLineParserTests
{
    [Theory]
    [InlineData("", "nginx.exe", "nginx.exe")]
    [InlineData("nginx  -g \"a b\"", "nginx.exe", "nginx|-g|a b")]
    [InlineData(@"""C:\Program Files\x\x.exe"" -a", "x.exe", @"C:\Program Files\x\x.exe|-a")]
    [InlineData(@"C:\Program Files\x\X.EXE -a ""C:\x\\"" b", "x.exe", @"C:\Program Files\x\X.EXE|-a|C:\x\|b")]
    [InlineData(@"x \""q\"" \\server\share """" \\\""z", "x.exe", @"x|""q""|\\server\share||\""z")]
    [InlineData(@"""C:\a.exe"" C:\x.exe", "x.exe", @"C:\a.exe|C:\x.exe")]
    public void Split_follows_the_Windows_quoting_rules(string commandLine, string program, string expected) =>
        Assert.Equal(expected.Split('|'), WindowsCommandLineParser.Split(commandLine, program));

    [Theory]
    [InlineData("nginx")]
    [InlineData("NGINX.exe")]
    [InlineData(@"nginx\nginx.exe")]
    [InlineData("c:/tools/nginx/nginx.exe -p *")]
    [InlineData(@"""C:\Tools\nginx\nginx.exe"" -p C:\web")]
    public void Matches_a_program_by_name_path_or_arguments(string pattern) =>
        Assert.True(ProcessCommandLine.ParseWindows(@"""C:\Tools\nginx\nginx.exe"" -p C:\Web", "nginx.exe").Matches(pattern));

    [Theory]
    [InlineData("ngin")]
    [InlineData("web")]
    [InlineData("tools")]
    public void Does_not_match_a_partial_name_directory_or_argument(string pattern) =>
        Assert.False(ProcessCommandLine.ParseWindows(@"""C:\Tools\nginx\nginx.exe"" -p C:\Web", "nginx.exe").Matches(pattern));

    [Theory]
    [InlineData(@"""C:\Program Files\nodejs\node.exe"" C:\shop\Server.js SECRET", "node.exe", "Server.js")]
    [InlineData(@"C:\Python312\PythonW.exe -u ""C:\my jobs\job.py"" SECRET", "PythonW.exe", "job.py")]
    [InlineData("python -c SECRET", "python.exe", "")]
    [InlineData("notepad SECRET.txt", "notepad.exe", "")]
    public void Extracts_the_script_name_without_its_arguments(string commandLine, string program, string script) =>
        Assert.Equal(script, ProcessCommandLine.ParseWindows(commandLine, program).Script);
}
