namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class WatchedProcessCollectorTests : IDisposable
{
    private readonly ProcessTree _tree = new();

    public void Dispose() => _tree.Dispose();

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
        _tree.With(new FakeProcess(7, "java", $"/usr/bin/java|-cp|{jars}|org.example.Server|start"));
        _tree.Watched.Update(["org.example.Server start"], []);
        Assert.Equal([1], ReadValues(new WatchedProcessCollector(_tree.Collector, _tree.Watched)));
    }

    [Fact]
    public void Reports_one_series_per_watched_command()
    {
        var server = new FakeProcess(20, "python3", "python3|advertiseserver.py");
        _tree.With(new FakeProcess(1, "systemd"), server, server with { Pid = 21 });
        using var collector = new WatchedProcessCollector(_tree.Collector, _tree.Watched);
        Assert.Empty(ReadValues(collector));

        _tree.Watched.Update(["python3 advertiseserver.py", "missing"], []);
        Assert.Equal([2, 0], ReadValues(collector));
        Assert.Equal(["python3 advertiseserver.py", "missing"], collector.Descriptors.Select(d => d.Attribute("command")));

        _tree.Remove(21);
        Assert.Equal([1, 0], ReadValues(collector));

        _tree.With(new FakeProcess(22, "missing"));
        Assert.Equal([1, 1], ReadValues(collector));
    }

    [Theory]
    [InlineData("node shop/index.js", "node|/srv/shop/releases/41/index.js", 1)]
    [InlineData("node shop/index.js", "node|/srv/blog/index.js", 0)]
    [InlineData("php-fpm", "php-fpm: master process (/etc/php/8.2/fpm/php-fpm.conf)", 1)]
    [InlineData("nginx", "nginx: worker process", 0)]
    [InlineData("sshd", "sshd: ann [priv]", 0)]
    public void The_name_of_a_program_matches_it_but_not_the_workers_that_outlive_it(string pattern, string commandLine, int count)
    {
        _tree.With(new FakeProcess(7, "thread", commandLine)).Watched.Update([pattern], []);
        Assert.Equal([count], ReadValues(new WatchedProcessCollector(_tree.Collector, _tree.Watched)));
    }

    private static ProcessCommandLine ParseCommandLine(string commandLine) =>
        ProcessCommandLine.Parse(Encoding.UTF8.GetBytes(commandLine.Replace('|', '\0') + "\0"));

    private long[] ReadValues(WatchedProcessCollector collector)
    {
        _tree.Collect(collector);
        var values = new long[collector.Descriptors.Length];
        collector.Write(values);
        return values;
    }
}
