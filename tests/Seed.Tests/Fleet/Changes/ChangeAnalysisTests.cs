using ClusterMonitor.Client.Catalog;
using ClusterMonitor.Seed.Fleet.Changes;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Fleet.Changes;

public sealed class ChangeAnalysisTests
{
    private const long StartMs = 1_800_000_000_000;
    private const int Minutes = 250;
    private const double None = double.NaN;

    private static readonly HistoryRange Steps = new(StartMs, At(Minutes), 60_000);

    private readonly List<SeriesExtrema> _series = [];

    [Fact]
    public void A_device_gets_one_line_and_cores_get_none()
    {
        AddCounter("system.disk.io", "By", m => m == 245 ? 180e6 : m % 2 * 4e6, ("device", "sda"), ("direction", "write"));
        AddCounter("system.disk.operations", "{operation}", m => m == 245 ? 900 : 0, ("device", "sda"), ("direction", "write"));
        AddGauge("system.cpu.utilization", "1", m => m == 245 ? 1 : 0, ("cpu", "3"), ("state", "user"));
        var metric = Assert.Single(Analyze().Metrics);
        Assert.Equal("disk write sda: 180 MB/s, usually 0 to 4.00 MB/s", metric.Text);
        Assert.Equal(At(245), metric.ChartFromMs + (metric.ChartStepMs * metric.Chart.IndexOf(180e6)));
    }

    [Fact]
    public void Tiny_changes_recurring_spikes_and_routine_jobs_are_not_unusual()
    {
        AddCounter("system.network.dropped", "{packet}", m => m == 245 ? 1 : 0);
        AddCounter("system.network.io", "By", m => m == 245 ? 90_000 : 0);
        AddGauge("system.memory.usage", "By", m => m == 245 ? 9 << 20 : 0);
        AddGauge("system.cpu.utilization", "1", m => m == 245 ? 0.019 : 0, ("state", "steal"));
        AddGauge("system.cpu.utilization", "1", m => m % 5 == 0 ? 0.9 : 0.01, ("state", "user"));
        var changes = Analyze(Event(246, ChangeEventKind.Job, "logrotate", "job logrotate finished"));
        Assert.Empty(changes.Summary);
        Assert.Empty(changes.Notes);
        Assert.Single(changes.Events);
    }

    [Fact]
    public void A_reboot_replaces_what_it_resets()
    {
        AddGauge("system.uptime", "s", m => m < 244 ? 1e6 + (m * 60) : (m - 244) * 60);
        AddGauge("system.memory.usage", "By", m => m < 244 ? 8e9 : 1e8);
        var changes = Analyze(Event(245, ChangeEventKind.Unit, "ssh.service", "unit ssh.service started"));
        Assert.Equal(["node rebooted"], changes.Summary);
        Assert.Equal([At(245), At(244)], changes.Events.Select(e => e.TimeMs));
    }

    [Fact]
    public void A_short_history_is_split_and_noted()
    {
        AddGauge("queue", "", m => m < 238 ? None : m < 248 ? 5 : -40);
        var changes = Analyze();
        Assert.Equal(["queue: -40, usually 5"], changes.Summary);
        Assert.Equal(["Short history: usual ranges are based on only 5m."], changes.Notes);
    }

    [Fact]
    public void Restarts_kills_and_mounts_are_derived_from_metrics()
    {
        AddCounter("container.oom_kills", "{process}", m => m == 230 ? 2 : 0, ("container", "db"));
        AddCounter("container.restarts", "{restart}", m => m is 100 or 231 ? 1 : 0, ("container", "db"));
        AddGauge("system.filesystem.limit", "By", m => m > 235 ? None : 1e9, ("mountpoint", "/mnt"));
        AddGauge("systemd.unit.failed", "1", m => m < 247 ? None : 1, ("unit", "a.service"));
        Assert.Equal(
            [
                "unit a.service failed", "file system /mnt unmounted", "container db started",
                "out of memory: 2 processes killed in container db",
            ],
            Analyze(Event(231, ChangeEventKind.Container, "db", "container db started")).Events.Select(e => e.Text));
    }

    [Theory]
    [InlineData(236, 250)]
    [InlineData(0, 235)]
    public void A_file_system_that_hangs_is_not_reported_as_unmounted_or_mounted(int fromMinute, int toMinute)
    {
        AddGauge("system.uptime", "s", m => 1e6 + (m * 60));
        AddGauge("system.filesystem.limit", "By", m => m >= fromMinute && m <= toMinute ? None : 1e9, ("mountpoint", "/mnt"));
        AddGauge("system.filesystem.error", "1", m => m >= fromMinute && m <= toMinute ? 1 : 0, ("mountpoint", "/mnt"));
        Assert.Empty(Analyze().Events);
    }

    [Fact]
    public void Oom_kills_and_the_resulting_restart_are_summarized_in_one_line()
    {
        AddCounter("system.linux.memory.oom_kills", "{process}", m => m == 244 ? 2 : m == 247 ? 1 : 0);
        AddCounter("container.oom_kills", "{process}", m => m == 244 ? 2 : m == 247 ? 1 : 0, ("container", "db"));
        AddCounter("container.restarts", "{restart}", m => m == 247 ? 1 : 0, ("container", "db"));
        AddGauge("container.memory.working_set", "By", m => m < 243 ? 1 << 28 : 1 << 30, ("container", "db"));
        AddGauge("container.memory.working_set", "By", m => m < 243 ? 1 << 28 : 3 << 28, ("container", "web"));
        var changes = Analyze();
        Assert.Equal(["out of memory: 1 process killed in container db", .. changes.Workloads.Select(w => w.Text)], changes.Summary);
        Assert.Equal((2, 5), (changes.Workloads.Count, changes.Events.Count));
    }

    [Theory]
    [InlineData(247, "out of memory: 1 process killed (repeatedly); unit leak.service crashed", "node rebooted")]
    [InlineData(242, "out of memory: 1 process killed (repeatedly)", "unit leak.service crashed")]
    public void A_crashed_unit_is_named_after_a_node_level_oom_kill(int crashMinute, string firstLine, string lastLine)
    {
        AddGauge("system.uptime", "s", m => m < 230 ? 1e6 + (m * 60) : (m - 230) * 60);
        AddCounter("system.linux.memory.oom_kills", "{process}", m => m is 246 or 247 ? 1 : 0);
        AddGauge("systemd.unit.crashes", "{restart}", m => m < crashMinute ? None : 1, ("unit", "leak.service"));
        AddCounter("system.disk.io", "By", m => m == 247 ? 180e6 : 0, ("device", "sda"), ("direction", "read"));
        var changes = Analyze(Event(247, ChangeEventKind.Unit, "cron.service", "unit cron.service started"));
        Assert.Equal([firstLine, Assert.Single(changes.Metrics).Text, lastLine], changes.Summary);
    }

    [Theory]
    [InlineData(245)]
    [InlineData(Minutes - 1)]
    public void A_stopped_unit_is_an_event(int minute)
    {
        AddGauge("systemd.unit.active", "1", m => m < minute ? 1 : 0, ("unit", "nginx.service"));
        var changes = Analyze();
        Assert.Equal([Event(minute, ChangeEventKind.Unit, "nginx.service", "unit nginx.service stopped")], changes.Events);
        Assert.Equal(["unit nginx.service stopped"], changes.Summary);
    }

    [Fact]
    public void A_stop_that_both_the_agent_and_the_metrics_report_is_listed_once()
    {
        AddGauge("systemd.unit.active", "1", m => m < 245 ? 1 : 0, ("unit", "nginx.service"));
        var changes = Analyze(
            Event(244, ChangeEventKind.Unit, "nginx.service", "unit nginx.service stopped"),
            Event(244, ChangeEventKind.Unit, "shop.service", "unit shop.service stopped"));
        Assert.Equal(["unit nginx.service stopped", "unit shop.service stopped"], changes.Events.Select(e => e.Text));
    }

    [Fact]
    public void Failures_restarts_reboots_and_units_that_never_ran_are_not_listed_as_stops()
    {
        AddGauge("system.uptime", "s", m => m < 230 ? 1e6 + (m * 60) : (m - 230) * 60);
        AddGauge("systemd.unit.active", "1", m => m is 229 or 230 ? 0 : 1, ("unit", "rebooted.service"));
        AddGauge("systemd.unit.active", "1", m => m == 245 ? 0 : 1, ("unit", "restarted.service"));
        AddGauge("systemd.unit.active", "1", m => m < 245 ? None : 0, ("unit", "idle.service"));
        AddGauge("systemd.unit.active", "1", m => m < 245 ? 1 : 0, ("unit", "db.service"));
        AddGauge("systemd.unit.failed", "1", m => m < 245 ? None : 1, ("unit", "db.service"));
        Assert.Equal(["unit db.service failed", "node rebooted"], Analyze().Events.Select(e => e.Text));
    }

    [Fact]
    public void The_summary_omits_a_stop_that_an_action_caused()
    {
        AddGauge("systemd.unit.active", "1", m => m < 245 ? 1 : 0, ("unit", "nginx.service"));
        Assert.Equal(["stop nginx"], Analyze(Event(245, ChangeEventKind.Action, "nginx", "stop nginx")).Summary);
    }

    [Fact]
    public void A_failed_job_is_summarized_in_one_line()
    {
        AddGauge("systemd.units.failed", "{unit}", m => m < 246 ? 0 : 1);
        AddGauge("systemd.unit.failed", "1", m => m < 246 ? None : 1, ("unit", "backup.service"));
        AddGauge("job.exit_code", "", m => m < 246 ? 0 : 2, ("job", "backup"));
        var changes = Analyze(
            Event(246, ChangeEventKind.JobFailure, "backup", "job backup failed with exit code 2"),
            Event(243, ChangeEventKind.JobFailure, "backup", "job backup failed with exit code 1"));
        Assert.Equal(["job backup failed with exit code 2"], changes.Summary);
    }

    [Fact]
    public void The_summary_omits_the_recovery_that_follows_a_crash_an_action_or_a_reboot()
    {
        AddGauge("system.uptime", "s", m => m < 230 ? 1e6 + (m * 60) : (m - 230) * 60);
        AddGauge("container.crashed", "1", m => m == 244 ? 1 : 0, ("container", "db"));
        ChangeEvent[] events =
        [
            Event(229, ChangeEventKind.State, "", "node state changed to down"),
            Event(231, ChangeEventKind.State, "", "node state changed to up"),
            Event(245, ChangeEventKind.Container, "db", "container db started"),
        ];
        Assert.Equal(["container db crashed", "node rebooted"], Analyze(events).Summary);
        Assert.Equal(
            ["restart web", "container db crashed", "node rebooted"],
            Analyze(
            [
                .. events,
                Event(247, ChangeEventKind.Action, "container:web", "restart web"),
                Event(247, ChangeEventKind.Container, "web", "container web started"),
            ]).Summary);
    }

    [Fact]
    public void A_large_upgrade_leaves_room_for_a_container_and_a_metric()
    {
        AddGauge("container.memory.working_set", "By", m => m < 245 ? 1 << 28 : 1 << 30, ("container", "web"));
        foreach (var i in Enumerable.Range(10, 12))
        {
            AddGauge($"queue{i}", "", m => m < 245 ? 1 : i);
        }

        var changes = Analyze(
        [
            .. Enumerable.Range(0, 30).Select(i => Event(243, ChangeEventKind.Package, $"lib{i}", $"package lib{i} upgraded")),
            Event(242, ChangeEventKind.Package, "nginx", "package nginx upgraded"),
            Event(244, ChangeEventKind.Unit, "nginx.service", "unit nginx.service started"),
        ]);
        Assert.Equal(
            [
                "package nginx upgraded (and 30 other packages); unit nginx.service started",
                "container web memory: 1.00 GiB, usually 256 MiB", "queue21: 21, usually 1",
            ],
            changes.Summary);
        Assert.Equal((10, 21, 2), (changes.Metrics.Count, changes.Events.Count, changes.Notes.Count));
    }

    [Theory]
    [InlineData(0, "output", "")]
    [InlineData(1, "not allowed", " (rejected)", true)]
    [InlineData(2, "output", " (failed)")]
    [InlineData(1, "result unknown: the agent restarted", " (result unknown)")]
    public void An_action_is_listed_with_its_result_but_without_its_output(
        int exitCode, string outcome, string suffix, bool isRejected = false)
    {
        var action = new ActionRecord
        {
            Attribution = new Attribution { User = "ann", TimeMs = At(245) },
            Verb = "run",
            Target = "reboot",
            ExitCode = exitCode,
            Outcome = outcome,
            Rejected = isRejected,
        };
        var events = ChangeEvents.FromActions(new AlertsResponse { OperatorEvents = { new OperatorEvent { Action = action } } });
        Assert.Equal([$"action by ann: run reboot{suffix}"], Analyze([.. events]).Summary);
    }

    [Fact]
    public void A_log_rule_is_listed_by_name_without_its_pattern()
    {
        var watch = new LogWatch { Rule = "upstream", Pattern = "timed out", Source = "nginx", WindowSeconds = 300 };
        Add(LogRuleMetrics.Describe(watch), m => m < 245 ? 0 : 12);
        Assert.Equal(["matches of log rule upstream: 12, usually 0"], Analyze().Summary);
    }

    [Fact]
    public void An_earlier_unit_start_does_not_displace_an_action_in_the_window()
    {
        AddGauge("queue", "", m => m < 245 ? 1 : 9);
        var changes = Analyze(
            Event(246, ChangeEventKind.Action, "b", "restart b"),
            Event(245, ChangeEventKind.Action, "a", "restart a"),
            Event(230, ChangeEventKind.Unit, "c.service", "unit c.service started"));
        Assert.Equal(["restart b", "queue: 9, usually 1", "restart a"], changes.Summary);
    }

    [Fact]
    public void A_unit_that_fails_soon_after_the_first_sample_is_listed()
    {
        AddGauge("systemd.units.failed", "{unit}", m => m < 246 ? None : m < 248 ? 1 : 2);
        AddGauge("systemd.unit.failed", "1", m => m < 246 ? None : 1, ("unit", "old.service"));
        AddGauge("systemd.unit.failed", "1", m => m < 248 ? None : 1, ("unit", "run-u7.service"));
        Assert.Equal("unit run-u7.service failed", Assert.Single(Analyze().Events).Text);
    }

    [Theory]
    [InlineData(0.5, 0)]
    [InlineData(8, 1)]
    public void A_process_with_a_small_cpu_share_is_listed_only_on_an_overloaded_node(double loadPerCore, int expectedCount)
    {
        var samples = Enumerable.Range(0, 120)
            .Select(second => new Sample(StartMs + (second * 1000), [], [new(1, "miner", second < 60 ? 0 : 1200, 0, 1)]));
        Assert.Equal(expectedCount, BusyProcessDetector.Detect([SampleColumns.Of(0, [.. samples])], At(1), At(2), loadPerCore)!.Count);
    }

    [Fact]
    public void The_usual_range_is_interpolated_and_ignores_gaps()
    {
        double[] values = [None, .. Enumerable.Range(0, 251).Select(i => i * 37.0 % 251), 900];
        var score = ChangeScore.Calculate(values, values, values.Length - 1);
        Assert.Equal(2.5, score.Low, 9);
        Assert.Equal(247.5, score.High, 9);
    }

    [Fact]
    public void Status_codes_trivial_changes_and_unknown_built_in_metrics_are_omitted()
    {
        AddGauge("application.up", "1", m => m < 245 ? 1 : 0, ("application", "redis"), ("type", "redis"));
        AddGauge("application.error_code", "", m => m < 245 ? 0 : 6, ("application", "redis"), ("type", "redis"));
        AddGauge("system.linux.tcp.time_wait", "{socket}", m => m < 245 ? 0 : 1);
        AddGauge("redis.clients.connected", "{client}", m => m < 245 ? 1 : 2, ("application", "redis"));
        AddGauge("system.linux.from_a_newer_agent", "", m => m < 245 ? 0 : 1e6);
        Assert.Equal(["application redis went down"], Analyze().Summary);
    }

    [Fact]
    public void Built_in_metrics_are_named_in_plain_words()
    {
        AddGauge("system.linux.tcp.time_wait", "{socket}", m => m < 245 ? 0 : 900);
        AddGauge("hw.status", "1", m => m < 245 ? 1 : 0, ("device", "md0"), ("state", "ok"), ("type", "raid"));
        AddGauge("hw.status", "1", m => m < 245 ? 0 : 1, ("device", "md0"), ("state", "degraded"), ("type", "raid"));
        AddGauge("redis.persistence.failed", "1", m => m < 245 ? 0 : 1, ("application", "cache"));
        Assert.Equal(
            [
                "TCP sockets in the TIME_WAIT state: 900, usually 0", "raid md0 changed to degraded",
                "redis persistence failed for application cache: yes, usually no",
            ],
            Analyze().Summary.Order(StringComparer.Ordinal));
        Assert.All(KnownMetric.All.Keys, name => Assert.DoesNotContain(name, SeriesLabel.Format(name, []), StringComparison.Ordinal));
    }

    [Fact]
    public void A_notification_omits_changes_that_have_ended_and_states_the_age_of_events()
    {
        AddGauge("application.up", "1", m => m is 243 or 244 ? 0 : 1, ("application", "redis"));
        AddGauge("queue", "", m => m < 245 ? 5 : 9);
        ChangeEvent[] events = [Event(241, ChangeEventKind.Action, "a", "restart a")];
        Assert.Equal(
            ["restart a (8m earlier)", "queue: 9, usually 5"],
            CreateAnalysis(new BusyProcess(new BusyWorkload { Text = "gzip" }, IsStillBusy: false))
                .ToMessage("web-1", events, forNotification: true).Summary);
    }

    [Theory]
    [InlineData(29, 0)]
    [InlineData(30, 2)]
    public void A_notification_names_changes_only_with_a_long_baseline(int baselineMinutes, int lineCount)
    {
        AddGauge("queue", "", m => m < 240 - baselineMinutes ? None : m < 245 ? 5 : 9);
        var analysis = CreateAnalysis(new BusyProcess(new BusyWorkload { Text = "gzip" }, IsStillBusy: true));

        Assert.Equal(lineCount, analysis.ToMessage("web-1", [], forNotification: true).Summary.Count);
        Assert.Equal(2, analysis.ToMessage("web-1", []).Summary.Count);
    }

    [Theory]
    [InlineData("system.disk.operation_time", "32.1 s per second, usually 5")]
    [InlineData("system.disk.weighted_io_time", "32.1 s per second, usually 5")]
    [InlineData("container.cpu.time", "32.1 cores, usually 5")]
    public void Summed_time_is_not_a_percentage_above_100(string metric, string expected)
    {
        AddCounter(metric, "s", m => m < 245 ? 0.05 : 32.14, ("device", "vda"));
        Assert.Contains(expected, Assert.Single(Analyze().Metrics).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("system.filesystem.missing", "", false)]
    [InlineData("system.filesystem.forced_read_only", "ext4", false)]
    [InlineData("hw.status", "link", false)]
    [InlineData("hw.status", "pool", false)]
    [InlineData("hw.status", "disk", false)]
    [InlineData("hw.status", "fan", false)]
    [InlineData("hw.errors", "pool", false)]
    [InlineData("hw.pool.utilization", "pool", false)]
    [InlineData("hw.thin_pool.utilization", "thin pool", false)]
    [InlineData("system.filesystem.metadata.utilization", "btrfs", false)]
    [InlineData("monitor.collectors.failed", "", false)]
    [InlineData("monitor.collector.failing", "", false)]
    [InlineData("system.reboot.required", "", false)]
    [InlineData("hw.status", "temperature", true)]
    [InlineData("system.cpu.utilization", "", true)]
    public void The_summary_of_a_fault_omits_unrelated_load(string metric, string type, bool listsLoad)
    {
        AddGauge("queue", "", m => m < 245 ? 5 : 9);
        var analysis = CreateAnalysis(new BusyProcess(new BusyWorkload { Text = "gzip" }, IsStillBusy: true));
        var alertSeries = new MetricSelector { Metric = metric, Attributes = { ["type"] = type } };

        var changes = analysis.ToMessage("web-1", [Event(241, ChangeEventKind.Action, "a", "restart a")], alertSeries);

        string[] expected = listsLoad ? ["restart a", "gzip", "queue: 9, usually 5"] : ["restart a"];
        Assert.Equal(expected, changes.Summary);
        Assert.Single(changes.Workloads);
    }

    [Theory]
    [InlineData("hw.status", "disk", "sdb", "disk read sdb: 180 MB/s, usually 0|pool tank changed to degraded")]
    [InlineData("hw.status", "pool", "tank", "pool tank changed to degraded")]
    [InlineData("hw.pool.utilization", "pool", "tank", "disk write sda: 180 MB/s, usually 0|pool tank changed to degraded")]
    [InlineData("hw.status", "link", "eth0", "link eth0 changed to down")]
    public void The_summary_of_a_fault_lists_only_its_device_and_similar_faults(string metric, string type, string device, string expected)
    {
        AddGauge("hw.status", "1", m => m < 245 ? 0 : 1, ("device", "tank"), ("state", "degraded"), ("type", "pool"));
        AddGauge("hw.status", "1", m => m < 245 ? 0 : 1, ("device", "eth0"), ("state", "down"), ("type", "link"));
        AddCounter("system.disk.io", "By", m => m < 245 ? 0 : 180e6, ("device", "sda"), ("direction", "write"));
        AddCounter("system.disk.io", "By", m => m < 245 ? 0 : 180e6, ("device", "sdb"), ("direction", "read"));
        for (var i = 0; i < 10; i++)
        {
            AddGauge($"app{i}", "", m => m < 245 ? 0 : 1);
        }

        var alertSeries = new MetricSelector { Metric = metric, Attributes = { ["type"] = type, ["device"] = device } };

        var changes = CreateAnalysis().ToMessage("web-1", [Event(241, ChangeEventKind.Container, "a", "container a crashed")], alertSeries);

        Assert.Equal(expected.Split('|'), changes.Summary.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_change_has_ended_once_its_series_is_no_longer_reported()
    {
        AddGauge("queue", "", m => m < 241 ? 5 : m < 243 ? 9 : None);
        AddGauge("steady", "", _ => 1);

        Assert.Equal(["queue: 9, usually 5"], Analyze().Summary);
        Assert.Empty(CreateAnalysis().ToMessage("web-1", [], forNotification: true).Summary);
    }

    [Theory]
    [InlineData(215, false)]
    [InlineData(240, true)]
    public void A_process_is_no_longer_busy_once_it_is_idle(int idleFromSecond, bool isStillBusy)
    {
        var samples = Enumerable.Range(0, 240).Select(second =>
            new Sample(StartMs + (second * 1000), [], [new(1, "gzip", second >= 60 && second < idleFromSecond ? 9000 : 0, 0, 1)]));
        var process = Assert.Single(BusyProcessDetector.Detect([SampleColumns.Of(0, [.. samples])], At(1), At(4), 0)!);
        Assert.Equal(isStillBusy, process.IsStillBusy);
    }

    [Theory]
    [InlineData("ann")]
    [InlineData("")]
    public void Only_the_user_whose_program_became_busy_is_named(string earlierUser)
    {
        var train = new ProcessSample(1, "python3", 9000, 0, 1) { Script = "train.py", User = "ann" };
        var samples = Enumerable.Range(0, 120).Select(second => new Sample(
            StartMs + (second * 1000),
            [],
            second < 60 ? [train with { User = earlierUser }] : [train, train with { User = "chen", CpuPermyriad = 40_000 }]));

        var workload = Assert.Single(BusyProcessDetector.Detect([SampleColumns.Of(0, [.. samples])], At(1), At(2), 0)!).Workload;

        Assert.Equal(("python3 train.py", "chen"), (workload.Name, workload.User));
        Assert.EndsWith("(user chen)", workload.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_series_of_users_and_estimates_are_not_compared() => Assert.DoesNotContain(
        [UserMetrics.DescribeCpu("ann"), UserMetrics.DescribeMemory("ann"), ProgramMetrics.DescribeMemoryEstimated("nginx")],
        ChangeMetrics.IsRead);

    [Fact]
    public void Each_stored_event_is_listed_and_a_frequent_job_does_not_hide_another()
    {
        var changes = Analyze(
        [
            Event(241, ChangeEventKind.Unit, "shop.service", "unit shop.service restarted"),
            Event(248, ChangeEventKind.Unit, "shop.service", "unit shop.service restarted"),
            Event(221, ChangeEventKind.Job, "nightly", "job nightly finished after 2s"),
            .. Enumerable.Range(222, 28).Select(minute => Event(minute, ChangeEventKind.Job, "poll", "job poll finished after 1s")),
        ]);
        Assert.Equal([At(248), At(241)], changes.Events.Where(e => e.Subject == "shop.service").Select(e => e.TimeMs));
        Assert.Contains(changes.Events, e => e.Subject == "nightly");
    }

    [Theory]
    [InlineData("shop", "package shop installed (8m earlier); unit shop.service started (59s earlier)")]
    [InlineData("xfsprogs", "package xfsprogs installed (8m earlier)|unit shop.service started (59s earlier)")]
    public void Each_event_in_a_notification_has_its_own_age(string package, string expected)
    {
        ChangeEvent[] events =
        [
            Event(241, ChangeEventKind.Package, package, $"package {package} installed"),
            Event(249, ChangeEventKind.Unit, "shop.service", "unit shop.service started"),
        ];
        Assert.Equal(expected.Split('|'), CreateAnalysis().ToMessage("web-1", events, forNotification: true).Summary);
    }

    [Theory]
    [InlineData("system.cpu.utilization")]
    [InlineData("system.filesystem.missing")]
    public void The_latest_mark_leads_the_summary_of_any_alert(string metric)
    {
        ChangeEvent[] events =
        [
            Event(222, ChangeEventKind.Mark, "v1", "mark v1"),
            Event(225, ChangeEventKind.Mark, "v2", "mark v2"),
            .. Enumerable.Range(245, 4).Select(minute => Event(minute, ChangeEventKind.Action, $"{minute}", $"restart {minute}")),
        ];
        var summary = CreateAnalysis().ToMessage("web-1", events, new MetricSelector { Metric = metric }, forNotification: true).Summary;
        Assert.Equal(["mark v2 (24m earlier)", "restart 248 (1m earlier)", "restart 247 (2m earlier)"], summary);
    }

    [Fact]
    public void A_slowdown_names_the_mark_and_the_job_that_preceded_it()
    {
        ChangeEvent[] events =
        [
            .. ((int[])[241, 243, 248]).Select(minute => Event(minute, ChangeEventKind.Mark, $"v{minute}", $"mark v{minute}")),
            Event(245, ChangeEventKind.Job, "reindex", "job reindex started"),
            Event(246, ChangeEventKind.Job, "reindex", "job reindex finished after 1m"),
        ];
        var slowdown = new MetricChange { Text = "slow", SinceMs = At(245) + 10_000 };
        Assert.Equal(
            ["slow", "job reindex started (10s before the slowdown)", "mark v243 (2m 10s before the slowdown)"],
            CreateAnalysis().ToMessage("web-1", events, slowdowns: [slowdown]).Summary);
    }

    [Fact]
    public void Each_slowdown_has_its_own_preceding_events()
    {
        ChangeEvent[] events =
            [Event(242, ChangeEventKind.Job, "dump", "job dump started"), Event(247, ChangeEventKind.Mark, "v2", "mark v2")];
        MetricChange[] slowdowns = [new() { Text = "later", SinceMs = At(247) }, new() { SinceMs = At(242), UntilMs = At(243) }];

        var changes = CreateAnalysis().ToMessage("web-1", events, slowdowns: slowdowns);

        Assert.Equal(["later", "mark v2 (when the slowdown began)"], changes.Summary.Take(2));
        Assert.Equal(["job dump started (when the slowdown began)"], changes.Metrics[1].PrecededBy);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(200, false)]
    public void A_job_is_running_until_it_ends_or_the_node_reboots(int rebootMinute, bool isRunning)
    {
        var summary = Analyze(
            Event(130, ChangeEventKind.Job, "dump", "job dump started"), Event(rebootMinute, ChangeEventKind.Reboot, "", "node rebooted"));
        Assert.Equal(isRunning, summary.Summary.Any(line => line.StartsWith("job dump running for 1h 59m", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_package_manager_is_a_busy_process_only_if_it_changed_packages(bool hasChanges)
    {
        ChangeEvent[] events = hasChanges ? [Event(245, ChangeEventKind.Package, "vim", "package vim installed")] : [];
        var analysis = CreateAnalysis(new BusyProcess(new BusyWorkload { Name = "apt-get" }, IsStillBusy: true));
        Assert.Equal(hasChanges, analysis.ToMessage("web-1", events).Workloads.Count > 0);
    }

    [Fact]
    public void Values_that_always_grow_are_omitted()
    {
        AddGauge("postgresql.transactions.id_age", "{transaction}", m => m < 245 ? 24 : 44, ("application", "db"));
        AddGauge("requests_served", "", m => m < 245 ? m : m * 100);
        AddGauge("queue", "", m => m < 245 ? 5 : m);
        Assert.Equal(["queue"], Analyze().Metrics.Select(change => change.Selector.Metric));
    }

    private static long At(int minute) => StartMs + (minute * 60_000L);

    private static ChangeEvent Event(int minute, ChangeEventKind kind, string subject, string text) =>
        new() { TimeMs = At(minute), Kind = kind, Subject = subject, Text = text };

    private void AddGauge(string name, string unit, Func<int, double> getValue, params (string, string)[] attributes) =>
        Add(MetricDescriptor.Of(name, unit, MetricKind.Gauge, -4, attributes), getValue);

    private void AddCounter(string name, string unit, Func<int, double> getRate, params (string, string)[] attributes) =>
        Add(MetricDescriptor.Of(name, unit, MetricKind.Counter, 0, attributes), getRate);

    private void Add(MetricDescriptor metric, Func<int, double> getValue)
    {
        var series = new SeriesExtrema(metric, Steps);
        var total = 0.0;
        for (var minute = 0; minute < Minutes; minute++)
        {
            series.Add(minute, getValue(minute), getValue(minute));
            if (metric.Kind == MetricKind.Counter)
            {
                series.Totals[minute] = total += getValue(minute);
            }
        }

        _series.Add(series);
    }

    private NodeChanges Analyze(params ChangeEvent[] reported) => CreateAnalysis().ToMessage("web-1", reported);

    private ChangeAnalysis CreateAnalysis(params List<BusyProcess> processes)
    {
        var history = new NodeExtrema(Steps, _series.FindAll(s => ChangeMetrics.IsRead(s.Metric)), IsTruncated: false);
        var atMs = At(Minutes) - 1;
        return new ChangeAnalysis(ChangeWindow.Split(history, At(240), atMs), processes, atMs, bootedMs: 0);
    }
}
