using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Collectors.Own;
using static ClusterMonitor.NodeAgent.Tests.Collectors.CustomMetricsRig;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class OwnMetricsTests : IDisposable
{
    private readonly CustomMetricsRig _rig = new();

    [Theory]
    [InlineData("jobs 17", "jobs", "", MetricKind.Gauge, 17)]
    [InlineData("jobs{} 17 1700000000", "jobs", "", MetricKind.Gauge, 17)]
    [InlineData("jobs{queue=\"a b\",host=\"C:\\\\x\",} -2.5e3\r", "jobs{host=C:\\x,queue=a b}", "", MetricKind.Gauge, -2500)]
    [InlineData("jobs{ queue = \"a}\" , empty = \"\" }\t1 # {trace=\"1\"} 0.5", "jobs{queue=a}}", "", MetricKind.Gauge, 1)]
    [InlineData("# TYPE sent_bytes counter\nsent_bytes_total 9", "sent_bytes_total", "By", MetricKind.Counter, 9)]
    [InlineData("sent_total 9", "sent_total", "", MetricKind.Counter, 9)]
    [InlineData("# TYPE a counter\n# UNIT a seconds\na 9\n# EOF\nbehind it", "a", "s", MetricKind.Counter, 9)]
    [InlineData("# TYPE took histogram\ntook_bucket{le=\"+Inf\"} 3", "took_bucket{le=+Inf}", "", MetricKind.Counter, 3)]
    [InlineData("\uFEFFtemperature_celsius +Inf", "temperature_celsius", "Cel", MetricKind.Gauge, double.NaN)]
    [InlineData("jobs {disk=\"sda\"} 2", "jobs{disk=sda}", "", MetricKind.Gauge, 2)]
    [InlineData("jobs\t{\ta\t=\t\"b\"\t,\tc=\"d\\\"\"\t}\t2\t17", "jobs{a=b,c=d\"}", "", MetricKind.Gauge, 2)]
    [InlineData("#\tTYPE\ttabbed\tcounter\ntabbed 3", "tabbed", "", MetricKind.Counter, 3)]
    [InlineData("# TYPE \"a.b c\" counter\n{\"a.b c\", \"d.e\"=\"f.g\"} 4", "a_b_c{d_e=f.g}", "", MetricKind.Counter, 4)]
    [InlineData("{\"system.uptime\"} 1", "system_uptime", "", MetricKind.Gauge, 1)]
    public void Lines_are_read_as_Prometheus_and_people_write_them(string text, string metric, string unit, MetricKind kind, double value)
    {
        var source = Parse(text);
        Assert.Null(source.Fault);
        var read = Assert.Single(source.Values);
        Assert.Equal((metric, unit, kind, value), (read.Metric.ToString(), read.Metric.Unit, read.Metric.Kind, read.Value));
    }

    [Theory]
    [InlineData("jobs", "line 1: jobs has no value")]
    [InlineData("\n\njobs 3,5", "line 3: \"3,5\" is no number; write a point for the comma")]
    [InlineData("my-jobs 3", "line 1: \"my-jobs 3\" doesn't start with")]
    [InlineData("jobs{queue=mail} 3", "line 1: its labels are not like {name=\"value\"} from \"queue=mail} 3\" on")]
    [InlineData("jobs{queue=\"mail\" 3", "line 1: its labels are not like")]
    [InlineData("jobs 3\njobs 4", "line 2: the same name and labels are above")]
    [InlineData("a\nb\nc 1\n<html>", "3 bad lines, the first is line 1: a has no value")]
    [InlineData("jobs 3\n# TYPE jobs counter\njobs 4", "line 3: the same name and labels are above")]
    [InlineData("{a=\"b\"} 3", "line 1: \"{a=\"b\"} 3\" doesn't start with")]
    [InlineData("jobs{\"other\"} 3", "line 1: its labels are not like")]
    [InlineData("j\0o\0b\0s\0 \03\0", "line 1: it contains null bytes; UTF-16 needs a byte-order mark")]
    public void A_bad_line_is_named_and_counted(string text, string fault) =>
        Assert.StartsWith(fault, Parse(text).Fault, StringComparison.Ordinal);

    [Fact]
    public void Whatever_a_program_prints_is_metrics_that_a_seed_accepts_or_a_fault()
    {
        string[] parts =
        [
            "jobs", "{", "}", "a=\"", "\"", "\\", ",", " ", "1", "e9", "NaN", "\n", "# TYPE ", "counter",
            "\u202E", "\0", "é", "=", "-", "_total",
        ];
        for (var seed = 0; seed < 3000; seed++)
        {
            var dice = new Random(seed);
            var text = string.Concat(Enumerable.Range(0, dice.Next(60)).Select(_ => parts[dice.Next(parts.Length)]));
            var source = Parse(text);
            var schema = new MetricSchema(source.Values.Select(v => v.Metric));
            Assert.Equal(schema.Hash, MetricSchema.FromProto(schema.ToProto()).Hash);
            var isEmpty = text.Split('\n').All(l => l.Trim() is "" or ['#', ..]);
            Assert.True(source.Values.Length > 0 || source.Fault is not null || isEmpty, $"seed {seed}: {text}");
        }
    }

    [Fact]
    public void Programs_and_files_give_columns_and_their_faults_are_named()
    {
        _rig.Program("queue.sh", "#!/bin/sh\necho 'jobs 17'\necho bad");
        _rig.Program("fails.sh", "#!/bin/sh\necho 'half 1'\necho 'no such table' >&2\nexit 3");
        _rig.Program("script.sh", "echo 'jobs 17'");
        _rig.Program("large.sh", "#!/bin/sh\nhead -c 10000000 /dev/zero");
        var others = _rig.Program("others.sh", "#!/bin/sh\necho 'never 1'", UnixFileMode.OtherWrite);
        _rig.Program("notes.sh~", "#!/bin/sh\necho 'never 1'");
        _rig.Tree.With("metrics/backup.prom", "size_bytes 1.5\njobs 3\n").With("metrics/README", "no program");
        using var set = _rig.Set();
        Until(set, () => set.Failed.Count >= 6 && set.Schema.Count == 3);
        Assert.Equal(["jobs", "own_metrics_age_seconds", "size_bytes"], set.Schema.Descriptors.Select(d => d.Name));
        Assert.Equal([17, 0, 1_500_000], set.Collect().Values);
        Assert.Equal(
            [
                "backup.prom (jobs with the same labels is also in queue.sh)",
                "fails.sh (exit code 3: no such table)",
                "large.sh (it has more than 1 MiB)",
                $"others.sh (not run: {others} is writable by other users; run chmod go-w {others})",
                "queue.sh (line 2: bad has no value)",
                "script.sh (it can't be started: its first line must be like #!/bin/sh)",
            ],
            set.Failed.Order(StringComparer.Ordinal));
        Assert.Equal(6, _rig.Log.Count);
        Assert.Contains("collector own-metrics reports an error: queue.sh (line 2: bad has no value)", _rig.Log);
    }

    [Fact]
    public void A_program_that_hangs_is_ended_with_all_that_it_started_and_holds_up_no_other()
    {
        // Not in the machine's folder, which is deleted when another run may have started.
        var pids = Path.GetTempFileName();
        var children = "orphan=$(sleep 1000 >/dev/null & echo $!)\nsetsid sleep 1000 &";
        _rig.Program("hangs.5s.sh", $"#!/bin/sh\n[ -s {pids} ] && exec sleep 1000\n{children}\necho $orphan $! $$ > {pids}\nwait");
        _rig.Program("works.sh", "#!/bin/sh\necho 'works 1'");
        using var set = _rig.Set();
        Until(set, () => new FileInfo(pids).Length > 0 && set.Schema.Count == 1);
        Until(set, () => set.Failed.Count > 0);
        Assert.Equal(["hangs.5s.sh (ended, as it ran for longer than 5 s)"], set.Failed);
        var processes = File.ReadAllText(pids).Split(' ', StringSplitOptions.TrimEntries);
        Assert.True(SpinWait.SpinUntil(() => processes.All(HasEnded), TimeSpan.FromSeconds(20)), "it still runs");
        File.Delete(pids);

        static bool HasEnded(string pid) => !File.Exists($"/proc/{pid}/stat") || File.ReadAllText($"/proc/{pid}/stat").Contains(") Z ");
    }

    /// <summary>Other agents wait until the background program ends (ncpa #714).</summary>
    [Fact]
    public void A_program_that_starts_another_in_the_background_has_its_values_at_once()
    {
        _rig.Program("starts.5s.sh", "#!/bin/sh\nsleep 8 &\necho 'works 1'");
        using var set = _rig.Set();
        Until(set, () => set.Schema.Count == 1);
        Assert.Empty(set.Failed);
    }

    [Theory]
    [InlineData("queue.sh", 60)]
    [InlineData("queue.10s.sh", 10)]
    [InlineData("queue.5m", 300)]
    [InlineData("queue.1s.py", 5)]
    [InlineData("release.2.sh", 60)]
    public void A_program_says_by_its_name_how_often_it_runs(string name, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), MetricProgram.Interval(name));

    [Fact]
    public void Any_program_may_send_metrics_and_a_second_agent_does_not_take_the_socket()
    {
        var path = Path.Combine(_rig.Tree.Root, "metrics.socket");
        File.WriteAllText(path, ""); // left by an agent that was killed
        using var set = _rig.Set(path);
        set.Collect();
        using (var sender = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified))
        {
            sender.Connect(new UnixDomainSocketEndPoint(path));
            sender.Send("orders_open 17\n"u8);
            Until(set, () => set.Schema.Count == 1);
            sender.Send("orders_open{shop=\"b\"} 3\nnonsense\n"u8);
            Until(set, () => set.Schema.Count == 2);
        }

        Assert.Equal([17, 3], set.Collect().Values);
        Assert.Equal([$"socket, uid {UserId} (line 2: nonsense has no value)"], set.Failed);
        using var second = _rig.Set(path);
        second.Collect();
        Assert.Equal([$"socket ({path}: another agent of this machine has it)"], second.Failed);
    }

    public void Dispose() => _rig.Dispose();
}
