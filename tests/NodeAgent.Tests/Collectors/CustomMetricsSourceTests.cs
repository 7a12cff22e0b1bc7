using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Collectors.Custom;
using static ClusterMonitor.NodeAgent.Tests.Collectors.CustomMetricsHarness;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class CustomMetricsSourceTests : IDisposable
{
    private readonly CustomMetricsHarness _harness = new();

    [Theory]
    [InlineData("jobs 17", "jobs", "", MetricKind.Gauge, 17)]
    [InlineData("jobs{} 17 1700000000", "jobs", "", MetricKind.Gauge, 17)]
    [InlineData("jobs{queue=\"a b\",host=\"C:\\\\x\",} -2.5e3\r", "jobs{host=C:\\x,queue=a b}", "", MetricKind.Gauge, -2500)]
    [InlineData("jobs{ queue = \"a}\" , empty = \"\" }\t1 # {trace=\"1\"} 0.5", "jobs{queue=a}}", "", MetricKind.Gauge, 1)]
    [InlineData("# TYPE sent_bytes counter\nsent_bytes_total 9", "sent_bytes_total", "By", MetricKind.Counter, 9)]
    [InlineData("sent_total 9", "sent_total", "", MetricKind.Counter, 9)]
    [InlineData("# TYPE a counter\n# UNIT a seconds\na 9\n# EOF\nbehind it", "a", "s", MetricKind.Counter, 9)]
    [InlineData("# TYPE took histogram\ntook_bucket{le=\"+Inf\"} 3", "took_bucket{le=+Inf}", "", MetricKind.Counter, 3)]
    [InlineData("\uFEFFtemperature_celsius +Inf", "temperature_celsius", "Cel", MetricKind.Gauge, 1e29)]
    [InlineData("jobs {disk=\"sda\"} 2", "jobs{disk=sda}", "", MetricKind.Gauge, 2)]
    [InlineData("jobs\t{\ta\t=\t\"b\"\t,\tc=\"d\\\"\"\t}\t2\t17", "jobs{a=b,c=d\"}", "", MetricKind.Gauge, 2)]
    [InlineData("#\tTYPE\ttabbed\tcounter\ntabbed 3", "tabbed", "", MetricKind.Counter, 3)]
    [InlineData("# TYPE \"a.b c\" counter\n{\"a.b c\", \"d.e\"=\"f.g\"} 4", "a_b_c{d_e=f.g}", "", MetricKind.Counter, 4)]
    [InlineData("{\"system.uptime\"} 1", "system_uptime", "", MetricKind.Gauge, 1)]
    public void Parses_Prometheus_text_format_and_common_variants(string text, string metric, string unit, MetricKind kind, double value)
    {
        var source = Parse(text);
        Assert.Null(source.Error);
        var parsed = Assert.Single(source.Values);
        Assert.Equal((metric, unit, kind, value), (parsed.Metric.ToString(), parsed.Metric.Unit, parsed.Metric.Kind, parsed.Value));
    }

    [Theory]
    [InlineData("jobs", "line 1: missing value for jobs")]
    [InlineData("\n\njobs 3,5", "line 3: invalid number \"3,5\"; use a period as the decimal separator")]
    [InlineData("my-jobs 3", "line 1: invalid metric name in \"my-jobs 3\"")]
    [InlineData("jobs{queue=mail} 3", "line 1: invalid label syntax at \"queue=mail} 3\"; expected {name=\"value\"}")]
    [InlineData("jobs{queue=\"mail\" 3", "line 1: invalid label syntax")]
    [InlineData("jobs 3\njobs 4", "line 2: duplicate series with the same name and labels")]
    [InlineData("a\nb\nc 1\n<html>", "3 invalid lines; first error on line 1: missing value for a")]
    [InlineData("jobs 3\n# TYPE jobs counter\njobs 4", "line 3: duplicate series with the same name and labels")]
    [InlineData("{a=\"b\"} 3", "line 1: invalid metric name in \"{a=\"b\"} 3\"")]
    [InlineData("jobs{\"other\"} 3", "line 1: invalid label syntax")]
    [InlineData("j\0o\0b\0s\0 \03\0", "line 1: unexpected null bytes; UTF-16 input requires a byte order mark")]
    public void Reports_the_line_number_and_count_of_invalid_lines(string text, string expectedError) =>
        Assert.StartsWith(expectedError, Parse(text).Error, StringComparison.Ordinal);

    [Fact]
    public void Random_input_yields_a_valid_schema_or_an_error()
    {
        string[] parts =
        [
            "jobs", "{", "}", "a=\"", "\"", "\\", ",", " ", "1", "e9", "NaN", "\n", "# TYPE ", "counter",
            "\u202E", "\0", "é", "=", "-", "_total",
        ];
        for (var seed = 0; seed < 3000; seed++)
        {
            var random = new Random(seed);
            var text = string.Concat(Enumerable.Range(0, random.Next(60)).Select(_ => parts[random.Next(parts.Length)]));
            var source = Parse(text);
            var schema = new MetricSchema(source.Values.Select(v => v.Metric));
            Assert.Equal(schema.Hash, MetricSchema.FromProto(schema.ToProto()).Hash);
            var isEmpty = text.Split('\n').All(l => l.Trim() is "" or ['#', ..]);
            Assert.True(source.Values.Length > 0 || source.Error is not null || isEmpty, $"seed {seed}: {text}");
        }
    }

    [Fact]
    public void Collects_metrics_from_programs_and_files_and_reports_errors_per_source()
    {
        _harness.WriteProgram("queue.sh", "#!/bin/sh\necho 'jobs 17'\necho bad");
        _harness.WriteProgram("fails.sh", "#!/bin/sh\necho 'half 1'\necho 'no such table' >&2\nexit 3");
        _harness.WriteProgram("script.sh", "echo 'jobs 17'");
        _harness.WriteProgram("large.sh", "#!/bin/sh\nhead -c 10000000 /dev/zero");
        var worldWritableScript = _harness.WriteProgram("others.sh", "#!/bin/sh\necho 'never 1'", UnixFileMode.OtherWrite);
        _harness.WriteProgram("notes.sh~", "#!/bin/sh\necho 'never 1'");
        _harness.Tree.WithFile("metrics/backup.prom", "size_bytes 1.5\njobs 3\n").WithFile("metrics/README", "no program");
        using var set = _harness.CreateSet();
        CollectUntil(set, () => set.Messages.Count >= 6 && CountSeries(set) == 3);
        Assert.Equal(["jobs", "own_metrics_age_seconds", "size_bytes"], set.Schema.Descriptors.Select(d => d.Name));
        Assert.Equal([17, 0, 1_500_000], set.Collect().Values);
        Assert.Equal(
            [
                "backup.prom (duplicate series: jobs with the same labels is also reported by queue.sh)",
                "fails.sh (exit code 3: no such table)",
                "large.sh (input exceeds the maximum size of 1 MiB)",
                $"others.sh (skipped: {worldWritableScript} is writable by other users; run chmod go-w {worldWritableScript})",
                "queue.sh (line 2: missing value for bad)",
                "script.sh (failed to start: missing shebang line, such as #!/bin/sh)",
            ],
            set.Messages.Order(StringComparer.Ordinal));
        Assert.Equal(6, _harness.Log.Count);
        Assert.Contains("Collector own-metrics reported an error: queue.sh (line 2: missing value for bad)", _harness.Log);
    }

    [Fact]
    public void Kills_a_hung_program_and_its_descendants_without_blocking_other_programs()
    {
        // The file is outside the test directory, which may be deleted while another run of the script is starting.
        var pidFile = Path.GetTempFileName();
        var children = "orphan=$(sleep 1000 >/dev/null & echo $!)\nsetsid sleep 1000 &";
        _harness.WriteProgram(
            "hangs.5s.sh", $"#!/bin/sh\n[ -s {pidFile} ] && exec sleep 1000\n{children}\necho $orphan $! $$ > {pidFile}\nwait");
        _harness.WriteProgram("works.sh", "#!/bin/sh\necho 'works 1'");
        using var set = _harness.CreateSet();
        CollectUntil(set, () => new FileInfo(pidFile).Length > 0 && CountSeries(set) == 1);
        CollectUntil(set, () => set.Messages.Count > 0);
        Assert.Equal(["hangs.5s.sh (timed out after 5s)"], set.Messages);
        var processes = File.ReadAllText(pidFile).Split(' ', StringSplitOptions.TrimEntries);
        Assert.True(SpinWait.SpinUntil(() => processes.All(HasExited), TimeSpan.FromSeconds(20)), "A child process is still running.");
        File.Delete(pidFile);

        static bool HasExited(string pid) => !File.Exists($"/proc/{pid}/stat") || File.ReadAllText($"/proc/{pid}/stat").Contains(") Z ");
    }

    /// <summary>Other agents block until the background process exits (NCPA issue 714).</summary>
    [Fact]
    public void Does_not_wait_for_a_background_process_started_by_a_program()
    {
        _harness.WriteProgram("starts.5s.sh", "#!/bin/sh\nsleep 8 &\necho 'works 1'");
        using var set = _harness.CreateSet();
        CollectUntil(set, () => CountSeries(set) == 1);
        Assert.Empty(set.Messages);
    }

    [Theory]
    [InlineData("queue.sh", 60)]
    [InlineData("queue.10s.sh", 10)]
    [InlineData("queue.5m", 300)]
    [InlineData("queue.1s.py", 5)]
    [InlineData("release.2.sh", 60)]
    public void Parses_the_run_interval_from_the_program_name(string name, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), MetricProgram.ParseInterval(name));

    [Fact]
    public void Accepts_metrics_on_the_socket_and_a_second_agent_cannot_bind_it()
    {
        var path = Path.Combine(_harness.Tree.Root, "metrics.socket");
        File.WriteAllText(path, ""); // Stale socket file
        using var set = _harness.CreateSet(path);
        set.Collect();
        using (var sender = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified))
        {
            sender.Connect(new UnixDomainSocketEndPoint(path));
            sender.Send("orders_open 17\n"u8);
            CollectUntil(set, () => CountSeries(set) == 1);
            sender.Send("orders_open{shop=\"b\"} 3\nnonsense\n"u8);
            CollectUntil(set, () => CountSeries(set) == 2);
        }

        Assert.Equal([17, 3], set.Collect().Values);
        Assert.Equal([$"socket, uid {UserId} (line 2: missing value for nonsense)"], set.Messages);
        using var second = _harness.CreateSet(path);
        second.Collect();
        Assert.Equal([$"socket ({path}: the socket is in use by another agent on this host)"], second.Messages);
    }

    public void Dispose() => _harness.Dispose();
}
