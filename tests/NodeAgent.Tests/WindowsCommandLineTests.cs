namespace ClusterMonitor.NodeAgent.Tests;

public sealed class WindowsCommandLineTests
{
    [Theory]
    [InlineData("", "nginx.exe", "nginx.exe")]
    [InlineData("nginx  -g \"a b\"", "nginx.exe", "nginx|-g|a b")]
    [InlineData(@"""C:\Program Files\x\x.exe"" -a", "x.exe", @"C:\Program Files\x\x.exe|-a")]
    [InlineData(@"C:\Program Files\x\X.EXE -a ""C:\x\\"" b", "x.exe", @"C:\Program Files\x\X.EXE|-a|C:\x\|b")]
    [InlineData(@"x \""q\"" \\server\share """" \\\""z", "x.exe", @"x|""q""|\\server\share||\""z")]
    [InlineData(@"""C:\a.exe"" C:\x.exe", "x.exe", @"C:\a.exe|C:\x.exe")]
    public void It_is_split_as_programs_split_it(string line, string program, string words) =>
        Assert.Equal(words.Split('|'), WindowsCommandLine.Split(line, program));

    [Theory]
    [InlineData("nginx")]
    [InlineData("NGINX.exe")]
    [InlineData(@"nginx\nginx.exe")]
    [InlineData("c:/tools/nginx/nginx.exe -p *")]
    [InlineData(@"""C:\Tools\nginx\nginx.exe"" -p C:\web")]
    public void A_rule_may_name_a_program_in_many_ways(string pattern) =>
        Assert.True(ProcessCommandLine.OfWindows(@"""C:\Tools\nginx\nginx.exe"" -p C:\Web", "nginx.exe").Is(pattern));

    [Theory]
    [InlineData("ngin")]
    [InlineData("web")]
    [InlineData("tools")]
    public void What_is_only_mentioned_does_not_run(string pattern) =>
        Assert.False(ProcessCommandLine.OfWindows(@"""C:\Tools\nginx\nginx.exe"" -p C:\Web", "nginx.exe").Is(pattern));

    [Theory]
    [InlineData(@"""C:\Program Files\nodejs\node.exe"" C:\shop\Server.js SECRET", "node.exe", "Server.js")]
    [InlineData(@"C:\Python312\PythonW.exe -u ""C:\my jobs\job.py"" SECRET", "PythonW.exe", "job.py")]
    [InlineData("python -c SECRET", "python.exe", "")]
    [InlineData("notepad SECRET.txt", "notepad.exe", "")]
    public void Scripts_are_named_without_their_arguments(string line, string program, string script) =>
        Assert.Equal(script, ProcessCommandLine.OfWindows(line, program).Script);
}
