namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class WatchedProcessCollectorTests : IDisposable
{
    private readonly string _procRoot = Directory.CreateTempSubdirectory("watched-").FullName;

    public void Dispose() => Directory.Delete(_procRoot, recursive: true);

    [Theory]
    [InlineData("python3 advertiseserver.py", "python3|advertiseserver.py", true)]
    [InlineData("python3 advertiseserver.py", "/usr/bin/python3|advertiseserver.py|--port|80", true)]
    [InlineData("advertiseserver.py", "python3|/srv/advertiseserver.py", true)]
    [InlineData("advertiseserver.py", "python3.12|-u|-W|ignore|/opt/app/advertiseserver.py", true)]
    [InlineData("advertiseserver.py", "python3|/srv/advertiseserver.pyc", false)]
    [InlineData("celery", "/usr/bin/python3|-m|celery|worker", true)]
    [InlineData("nginx", "/usr/sbin/nginx|-g|daemon off;", true)]
    [InlineData("nginx", "nginx: master process /usr/sbin/nginx -g daemon on;", true)]
    [InlineData("nginx", "nginx: worker process", false)]
    [InlineData("nginx: master", "nginx: master process /usr/sbin/nginx", true)]
    [InlineData("sshd", "sshd: /usr/sbin/sshd -D [listener] 0 of 10-100 startups", true)]
    [InlineData("java * -jar app.jar", "/opt/jdk/bin/java|-Xmx2g|-jar|app.jar", true)]
    [InlineData("java * -jar app.jar", "java|-jar|other.jar", false)]
    [InlineData("kafka.Kafka", "java|-Xmx1G|-cp|/opt/kafka/libs/*|kafka.Kafka|config/server.properties", true)]
    [InlineData("job", "python3|-c|import time|-v|job|1", true)]
    [InlineData("run.sh", "/bin/bash|/opt/app/run.sh", true)]
    [InlineData("sh", "bash|-c|true", false)]
    [InlineData("*", "", false)]
    public void Matches_a_process_by_program_or_script_name(string pattern, string commandLine, bool expected) =>
        Assert.Equal(expected, ParseCommandLine(commandLine).Matches(pattern));

    [Theory]
    [InlineData("tail|-f|/var/log/nginx")]
    [InlineData("less|nginx")]
    [InlineData("vim|/etc/nginx/nginx")]
    [InlineData("grep|-r|nginx|.")]
    [InlineData("sudo|nginx|-g|daemon off;")]
    [InlineData("sh|-c|nginx")]
    [InlineData("bash|-lc|exec nginx|nginx")]
    [InlineData("python3|/usr/bin/supervisorctl|tail|nginx")]
    [InlineData("/opt/browser/browser --type=renderer --open=/usr/sbin/nginx")]
    [InlineData("vsftpd: 10.0.0.9/ann: STOR /files/nginx")]
    public void Does_not_match_a_program_name_that_appears_only_as_an_argument(string commandLine) =>
        Assert.False(ParseCommandLine(commandLine).Matches("nginx"));

    [Fact]
    public void Matches_a_main_class_after_a_very_long_class_path()
    {
        var jars = string.Join(':', Enumerable.Range(0, 10_000).Select(n => $"/opt/libs/{n}.jar"));
        WriteProcess(7, $"/usr/bin/java\0-cp\0{jars}\0org.example.Server\0start\0");
        var watched = new WatchList();
        watched.Update(["org.example.Server start"], []);
        using var collector = new WatchedProcessCollector(_procRoot, watched);
        collector.Read(new CollectorTick(0, TimeSpan.Zero));
        Assert.Equal([1], ReadValues(collector));
    }

    [Fact]
    public void Reports_one_series_per_watched_command()
    {
        WriteProcess(1, "/sbin/init\0");
        WriteProcess(20, "python3\0advertiseserver.py\0");
        WriteProcess(21, "python3\0advertiseserver.py\0");
        var watched = new WatchList();
        using var collector = new WatchedProcessCollector(_procRoot, watched);
        collector.Read(new CollectorTick(0, TimeSpan.Zero));
        Assert.Empty(collector.Descriptors);

        watched.Update(["python3 advertiseserver.py", "missing"], []);
        collector.Read(new CollectorTick(1, TimeSpan.FromSeconds(1)));
        Assert.Equal(["python3 advertiseserver.py", "missing"], collector.Descriptors.Select(d => d.Attribute("command")));
        Assert.Equal([2, 0], ReadValues(collector));

        Directory.Delete(Path.Combine(_procRoot, "21"), recursive: true);
        collector.Read(new CollectorTick(2, TimeSpan.FromSeconds(1)));
        Assert.Equal([1, 0], ReadValues(collector));

        // A new process is not detected until the next full scan.
        WriteProcess(22, "missing\0");
        collector.Read(new CollectorTick(3, TimeSpan.FromSeconds(1)));
        Assert.Equal([1, 0], ReadValues(collector));
        collector.Read(new CollectorTick(5, TimeSpan.FromSeconds(1)));
        Assert.Equal([1, 1], ReadValues(collector));
    }

    private static ProcessCommandLine ParseCommandLine(string commandLine) =>
        ProcessCommandLine.Parse(Encoding.UTF8.GetBytes(commandLine.Replace('|', '\0') + "\0"));

    private static long[] ReadValues(WatchedProcessCollector collector)
    {
        var values = new long[collector.Descriptors.Length];
        collector.Write(values);
        return values;
    }

    private void WriteProcess(int pid, string cmdline)
    {
        Directory.CreateDirectory(Path.Combine(_procRoot, $"{pid}"));
        File.WriteAllText(Path.Combine(_procRoot, $"{pid}", "cmdline"), cmdline);
    }
}
