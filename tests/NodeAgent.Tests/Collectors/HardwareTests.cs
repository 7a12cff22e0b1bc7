using System.Net;
using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class HardwareTests
{
    [Theory]
    [InlineData("raid5", 3, 3, 3, false, "Good")]
    [InlineData("raid5", 3, 2, 3, false, "Degraded")]
    [InlineData("raid5", 3, 2, 2, false, "Degraded")] // an array that was made without one of its disks has no reserve either
    [InlineData("raid5", 3, 1, 3, false, "Failed")]
    [InlineData("raid6", 4, 2, 4, false, "Degraded")]
    [InlineData("raid6", 4, 1, 4, false, "Failed")]
    [InlineData("raid1", 2, 1, 2, false, "Degraded")]
    [InlineData("raid1", 16, 2, 2, false, "Good")] // the system of network storage with free bays
    [InlineData("raid1", 16, 1, 2, false, "Degraded")]
    [InlineData("raid1", 2, 2, 2, true, "Degraded")] // a spare has taken over; the broken disk is still in it
    [InlineData("raid10", 4, 3, 4, false, "Degraded")]
    [InlineData("raid0", 2, 2, 2, false, "Good")]
    [InlineData("raid0", 2, 2, 2, true, "Failed")]
    public void An_array_is_broken_when_it_has_lost_a_disk_not_when_it_never_had_it(
        string level, int slots, int working, int mostWorking, bool hasFaulty, string expected) =>
        Assert.Equal(expected, $"{RaidCollector.Judge(level, slots, working, mostWorking, hasFaulty, isRunning: true)}");

    [Fact]
    public void A_mirror_that_lost_its_disk_is_degraded_also_after_a_restart_of_the_agent()
    {
        using var tree = new KernelTree().With("sys/block/md0/md/level", "raid1\n").With("sys/block/md0/md/raid_disks", "4\n")
            .With("sys/block/md0/md/array_state", "clean\n").With("sys/block/md0/md/degraded", "2\n");
        var file = Path.Combine(tree.Root, "hardware");
        Assert.Equal((0, 0), Look());
        tree.With("sys/block/md0/md/degraded", "3\n");
        Assert.Equal((1, 0), Look());
        Assert.Equal((1, 0), Look());
        tree.With("sys/block/md0/md/array_state", "inactive\n");
        Assert.Equal((0, 1), Look());

        (long Degraded, long Failed) Look()
        {
            var seen = Fixture.Collect(new RaidCollector(tree.Sys, new HardwareInventory(file)));
            return (seen["hw.status{device=md0,state=degraded,type=raid}"], seen["hw.status{device=md0,state=failed,type=raid}"]);
        }
    }

    [Fact]
    public void An_array_that_never_ran_and_the_description_of_others_are_no_fault()
    {
        using var tree = new KernelTree().With("sys/block/md127/md/level", "container\n").With("sys/block/md127/md/raid_disks", "\n")
            .With("sys/block/md3/md/level", "raid1\n").With("sys/block/md3/md/raid_disks", "2\n")
            .With("sys/block/md3/md/array_state", "inactive\n");
        Assert.Equal([0, 0], Fixture.Collect(new RaidCollector(tree.Sys, new HardwareInventory())).Values);
    }

    [Fact]
    public void A_fan_fails_by_its_alarm_once_it_has_turned_without_it()
    {
        using var tree = new KernelTree().With("sys/class/hwmon/hwmon1/name", "nct6779\n");
        var best = new HardwareInventory();
        Assert.Equal((0, 0), Look(1, speed: 0, alarm: 1)); // nothing is plugged in
        Assert.Equal((0, 0), Look(2, speed: 900, alarm: 0));
        Assert.Equal((0, 0), Look(2, speed: 0, alarm: 0)); // it rests
        Assert.Equal((0, 1), Look(2, speed: 0, alarm: 1));

        (long First, long Of) Look(int fan, int speed, int alarm)
        {
            tree.With($"sys/class/hwmon/hwmon1/fan{fan}_input", $"{speed}\n").With($"sys/class/hwmon/hwmon1/fan{fan}_alarm", $"{alarm}\n");
            var seen = Fixture.Collect(new FanCollector(tree.Sys, best));
            return (Failed(1), Failed(fan));

            long Failed(int of) => seen[$"hw.status{{device=nct6779 fan{of},state=failed,type=fan}}"];
        }
    }

    [Theory]
    [InlineData("ONLINE", 0, 0)]
    [InlineData("DEGRADED", 1, 0)]
    [InlineData("SUSPENDED", 0, 1)]
    [InlineData("of another release", MetricValue.Missing, MetricValue.Missing)]
    public void Pools_of_ZFS_have_the_state_that_it_says(string state, long degraded, long failed)
    {
        using var tree = new KernelTree().With("proc/spl/kstat/zfs/tank/state", state + "\n").With("proc/spl/kstat/zfs/dbgmsg", "");
        Assert.Equal([degraded, failed], Fixture.Collect(Pools(tree)).Values);
    }

    [Fact]
    public void Btrfs_with_a_missing_disk_is_degraded_and_its_errors_are_summed_up()
    {
        const string System = "sys/fs/btrfs/0abb23a9-579b-43e6-ad30-227ef47fcb9d";
        using var tree = new KernelTree().With($"{System}/label", "data\n").With($"{System}/devinfo/2/missing", "1\n")
            .With($"{System}/devinfo/1/error_stats", "write_errs 0\nread_errs 3\nflush_errs 0\ncorruption_errs 1\ngeneration_errs 0\n")
            .With("sys/fs/btrfs/features/raid1c34", "0\n");
        Assert.Equal(
            [
                ("hw.status{device=data,state=degraded,type=pool}", 1L), ("hw.status{device=data,state=failed,type=pool}", 0L),
                ("hw.errors{device=data,type=pool}", 4L),
            ],
            Fixture.Collect(Pools(tree)).Select(v => (v.Key, v.Value)));
    }

    [Fact]
    public void The_battery_of_a_mouse_is_not_the_machines()
    {
        using var tree = new KernelTree()
            .With("sys/class/power_supply/BAT0/type", "Battery\n").With("sys/class/power_supply/BAT0/capacity", "81\n")
            .With("sys/class/power_supply/BAT0/status", "Discharging\n")
            .With("sys/class/power_supply/hidpp_battery_0/type", "Battery\n")
            .With("sys/class/power_supply/hidpp_battery_0/scope", "Device\n");
        var seen = Fixture.Collect(new PowerSupplyCollector(tree.Sys));
        Assert.Equal(81, seen["hw.battery.charge{device=BAT0,type=battery}"]);
        Assert.Equal(1, seen["hw.status{device=BAT0,state=discharging,type=battery}"]);
        Assert.Equal(4, seen.Count);
    }

    [Fact]
    public void A_GPU_that_sleeps_is_not_asked_and_keeps_its_columns()
    {
        const string Gpu = "sys/class/drm/card1/device";
        using var tree = new KernelTree().With($"{Gpu}/vendor", "0x1002\n").With("sys/class/drm/card1-DP-1/status", "connected\n")
            .With("sys/class/drm/card0/device/vendor", "0x1a03\n") // the picture of a server's management
            .With($"{Gpu}/gpu_busy_percent", "37\n").With($"{Gpu}/power/runtime_status", "active\n")
            .With($"{Gpu}/mem_info_vram_used", "100\n").With($"{Gpu}/mem_info_vram_total", "512\n")
            .With($"{Gpu}/mem_info_gtt_used", "1000\n").With($"{Gpu}/mem_info_gtt_total", "8000\n")
            .With($"{Gpu}/hwmon/hwmon4/power1_average", "15000000\n");
        Assert.Equal([3700, 1100, 8512, 15_000_000, 0, 0], Look());
        tree.With($"{Gpu}/mem_info_vram_vendor", "samsung\n");
        Assert.Equal([3700, 100, 512, 15_000_000, 0, 0], Look());
        tree.With($"{Gpu}/power/runtime_status", "suspended\n");
        Assert.Equal([.. Enumerable.Repeat(MetricValue.Missing, 4), 0, 0], Look());

        long[] Look() => [.. Fixture.Collect(new GpuCollector(tree.Sys, new HardwareInventory())).Values];
    }

    [Fact]
    public void The_load_of_Intels_GPU_is_the_time_in_which_it_did_not_rest()
    {
        using var tree = new KernelTree().With("sys/class/drm/card0/device/vendor", "0x8086\n")
            .With("sys/class/drm/card0/gt/gt0/rc6_residency_ms", "70000\n");
        using var gpu = new GpuCollector(tree.Sys, new HardwareInventory());
        gpu.Read(new CollectorTick(0, TimeSpan.Zero));
        tree.With("sys/class/drm/card0/gt/gt0/rc6_residency_ms", "74000\n");
        for (var tick = 1; tick <= 5; tick++)
        {
            gpu.Read(new CollectorTick(tick, TimeSpan.FromSeconds(1)));
        }

        var values = new long[gpu.Descriptors.Length];
        gpu.Write(values);
        Assert.Equal(2000, values[0]);
    }

    [Fact]
    public void A_UPS_on_battery_is_read_from_its_server()
    {
        using var tree = new KernelTree().With("etc/nut/upsmon.conf", "");
        using var server = new StandInUps("""
            LIST UPS=BEGIN LIST UPS|UPS rack "APC \"Smart\" 1500"|END LIST UPS
            LIST VAR rack=BEGIN LIST VAR rack|VAR rack ups.status "OB DISCHRG LB"|VAR rack battery.charge "21.5"|VAR rack battery.runtime "240"|VAR rack ups.load "37"|END LIST VAR rack
            """);
        Assert.Equal(
            [
                ("hw.battery.charge{device=rack,type=ups}", 2150L), ("hw.battery.time_left{device=rack,type=ups}", 240L),
                ("hw.ups.utilization{device=rack,type=ups}", 3700L), ("hw.status{device=rack,state=discharging,type=ups}", 1L),
                ("hw.status{device=rack,state=low,type=ups}", 1L), ("hw.status{device=rack,state=degraded,type=ups}", 0L),
                ("hw.status{device=rack,state=failed,type=ups}", 0L),
            ],
            server.Ask(tree));
    }

    [Fact]
    public void A_UPS_that_its_driver_can_t_reach_has_failed()
    {
        using var tree = new KernelTree().With("etc/nut/upsmon.conf", "");
        using var server = new StandInUps("LIST UPS=BEGIN LIST UPS|UPS rack \"x\"|END LIST UPS\nLIST VAR rack=ERR DATA-STALE");
        Assert.Contains(("hw.status{device=rack,state=failed,type=ups}", 1L), server.Ask(tree));
    }

    [Theory]
    [InlineData("OL CHRG", 0, 0, 0)]
    [InlineData("OL LB", 0, 0, 0)] // some units claim a low battery for seconds (nut #2347)
    [InlineData("OB LB", 1, 1, 0)]
    [InlineData("OL OB", 1, 0, 0)]
    [InlineData("OB OL", 0, 0, 0)]
    [InlineData("OL RB", 0, 0, 1)]
    [InlineData("OB DISCHRG LB CAL", 0, 0, 0)]
    [InlineData("OL OFF CAL", 0, 0, 0)]
    [InlineData("OL OFF", 0, 0, 1)]
    [InlineData("OL BYPASS", 0, 0, 1)]
    [InlineData("OL BYPASS ECO", 0, 0, 0)]
    [InlineData("", 0, 0, 0)]
    public void The_words_of_a_UPS_are_states(string status, int discharging, int low, int degraded)
    {
        var readings = new Readings();
        new Ups("rack", new Dictionary<string, string> { ["ups.status"] = status, ["battery.charge"] = "(null)" }).AddTo(readings);
        Assert.Equal([MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, discharging, low, degraded, 0], readings.Values);
    }

    [Theory]
    [InlineData("OB DISCHRG", "ups.test.result", "In progress", 0)]
    [InlineData("OB DISCHRG", "ups.test.result", "Done and passed", 1)]
    [InlineData("OB", "ups.test.result", "TestInProgress", 0)] // snmp-ups
    [InlineData("OB", "ups.test.result", "InProgress, Source: Internal", 0)] // apc_modbus
    [InlineData("OB", "ups.test.result", "no test in progress", 1)] // nutdrv_qx
    [InlineData("OL DISCHRG", "input.voltage", "0.0", 1)]
    [InlineData("OL DISCHRG", "input.voltage", "232.0", 0)]
    [InlineData("OL", "input.voltage", "0.0", 0)]
    [InlineData("OB DISCHRG CAL", "input.voltage", "230.0", 0)]
    [InlineData("OB DISCHRG CAL", "input.voltage", "0.0", 1)]
    public void A_self_test_is_an_outage_only_without_input_voltage(string status, string variable, string value, int discharging)
    {
        var readings = new Readings();
        new Ups("rack", new Dictionary<string, string> { ["ups.status"] = status, [variable] = value }).AddTo(readings);
        Assert.Equal(discharging, readings.Values[3]);
    }

    [Theory]
    [InlineData("experimental.ups.mode.buzzwords", "vendor:mge-hid:ECO", 0)]
    [InlineData("experimental.ups.mode.buzzwords", "vendor:mge-hid:normal", 1)]
    [InlineData("ups.type", "offline / line interactive", 0)]
    [InlineData("ups.type", "online", 1)]
    public void Bypass_is_normal_in_ECO_mode_and_for_a_line_interactive_UPS(string variable, string value, int degraded)
    {
        var readings = new Readings();
        new Ups("rack", new Dictionary<string, string> { ["ups.status"] = "OL BYPASS", [variable] = value }).AddTo(readings);
        Assert.Equal(degraded, readings.Values[5]);
    }

    [Fact]
    public void A_stale_calibration_flag_hides_no_outage_and_a_UPS_whose_server_is_gone_has_failed()
    {
        const string Discharging = "hw.status{device=rack,state=discharging,type=ups}";
        using var tree = new KernelTree().With("etc/nut/upsmon.conf", "");
        using var server = new StandInUps("""
            LIST UPS=BEGIN LIST UPS|UPS rack "x"|END LIST UPS
            LIST VAR rack=BEGIN LIST VAR rack|VAR rack ups.status "OB DISCHRG CAL"|END LIST VAR rack
            """);
        var inventory = new HardwareInventory();
        using var ups = new CollectorDriver(new UpsCollector(tree.Root, inventory, server.Port));
        Assert.Equal(0, ups.Until(v => v.ContainsKey(Discharging))[Discharging]);
        ups.Advance(3 * 3600);
        Assert.Equal(1, ups.Until(v => v.ContainsKey(Discharging))[Discharging]);

        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var restarted = new CollectorDriver(new UpsCollector(tree.Root, inventory, ((IPEndPoint)closed.LocalEndPoint!).Port));
        Assert.Equal(MetricValue.Missing, restarted.Advance(1)["hw.status{device=rack,state=failed,type=ups}"]);
        Assert.Equal(1, restarted.Advance(120)["hw.status{device=rack,state=failed,type=ups}"]);
    }

    [Theory]
    [InlineData("ERR ACCESS-DENIED\n", "ACCESS-DENIED")]
    [InlineData("BEGIN LIST UPS\n", "hung up")]
    public void An_answer_that_is_no_list_is_an_error_that_quotes_it(string answer, string expected)
    {
        var error = Assert.Throws<IOException>(() => UpsCollector.ReadList(new StringReader(answer), "UPS "));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_reading_that_fails_on_its_thread_turns_the_collector_off_and_not_the_agent()
    {
        var slow = new BackgroundRead<string>("test", () => throw new InvalidOperationException("broken"), readEvery: 1, goodFor: 10);
        var tick = 0;
        var error = Assert.Throws<IOException>(() => SpinWait.SpinUntil(() => slow.Newest(tick++) is not null, TimeSpan.FromSeconds(20)));
        Assert.Equal("broken", error.Message);
        Assert.Throws<IOException>(() => slow.Newest(tick)); // or the collector would be back for a second, each minute
    }

    private static PoolCollector Pools(KernelTree tree) =>
        new(tree.Proc, tree.Sys, new HelperClient(tree.Root, TimeProvider.System), new HardwareInventory());

    /// <summary>Answers as the server of Network UPS Tools does.</summary>
    private sealed class StandInUps : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly Dictionary<string, string> _answers;

        /// <param name="answers">Lines of QUESTION=ANSWER; | ends a line of the answer.</param>
        public StandInUps(string answers)
        {
            _answers = answers.Split('\n').Select(l => l.Trim().Split('=', 2)).ToDictionary(l => l[0], l => l[1].Replace('|', '\n') + "\n");
            _listener.Start();
            _ = ServeAsync();
        }

        public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        public List<(string Column, long Value)> Ask(KernelTree tree)
        {
            using var collector = new UpsCollector(tree.Root, new HardwareInventory(), Port);
            var tick = 0;
            Assert.True(SpinWait.SpinUntil(
                () =>
                {
                    collector.Read(new CollectorTick(tick += 10, TimeSpan.FromSeconds(10)));
                    return collector.Descriptors.Length > 0;
                },
                TimeSpan.FromSeconds(20)));
            var values = new long[collector.Descriptors.Length];
            collector.Write(values);
            return [.. collector.Descriptors.Select((d, i) => (d.ToString(), values[i]))];
        }

        public void Dispose() => _listener.Dispose();

        private async Task ServeAsync()
        {
            while (true)
            {
                TcpClient client;
                try
                {
                    client = await _listener.AcceptTcpClientAsync();
                }
                catch (Exception e) when (e is SocketException or ObjectDisposedException)
                {
                    return; // disposed
                }

                using (client)
                using (var reader = new StreamReader(client.GetStream()))
                {
                    while (await reader.ReadLineAsync() is { } question && _answers.TryGetValue(question, out var answer))
                    {
                        await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(answer));
                    }
                }
            }
        }
    }
}
