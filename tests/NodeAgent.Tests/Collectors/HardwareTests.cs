using System.Net;
using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class HardwareTests
{
    [Theory]
    [InlineData("raid5", 3, 3, 3, false, "Good")]
    [InlineData("raid5", 3, 2, 3, false, "Degraded")]
    [InlineData("raid5", 3, 2, 2, false, "Degraded")] // created with a missing disk, so no redundancy
    [InlineData("raid5", 3, 1, 3, false, "Failed")]
    [InlineData("raid6", 4, 2, 4, false, "Degraded")]
    [InlineData("raid6", 4, 1, 4, false, "Failed")]
    [InlineData("raid1", 2, 1, 2, false, "Degraded")]
    [InlineData("raid1", 16, 2, 2, false, "Good")] // NAS system array with empty bays
    [InlineData("raid1", 16, 1, 2, false, "Degraded")]
    [InlineData("raid1", 2, 2, 2, true, "Degraded")] // spare is active, faulty disk is still attached
    [InlineData("raid10", 4, 3, 4, false, "Degraded")]
    [InlineData("raid0", 2, 2, 2, false, "Good")]
    [InlineData("raid0", 2, 2, 2, true, "Failed")]
    public void Array_status_distinguishes_lost_disks_from_unused_slots(
        string level, int slots, int working, int maxWorking, bool hasFaulty, string expected) =>
        Assert.Equal(expected, $"{RaidCollector.EvaluateState(level, slots, working, maxWorking, hasFaulty, isRunning: true)}");

    [Fact]
    public void Mirror_with_a_lost_disk_stays_degraded_across_agent_restarts()
    {
        using var tree = new KernelTree().WithFile("sys/block/md0/md/level", "raid1\n").WithFile("sys/block/md0/md/raid_disks", "4\n")
            .WithFile("sys/block/md0/md/array_state", "clean\n").WithFile("sys/block/md0/md/degraded", "2\n");
        var file = Path.Combine(tree.Root, "hardware");
        Assert.Equal((0, 0), Collect());
        tree.WithFile("sys/block/md0/md/degraded", "3\n");
        Assert.Equal((1, 0), Collect());
        Assert.Equal((1, 0), Collect());
        tree.WithFile("sys/block/md0/md/array_state", "inactive\n");
        Assert.Equal((0, 1), Collect());

        (long Degraded, long Failed) Collect()
        {
            var values = ProcFixture.Collect(new RaidCollector(tree.Sys, new HardwareInventory(file)));
            return (values["hw.status{device=md0,state=degraded,type=raid}"], values["hw.status{device=md0,state=failed,type=raid}"]);
        }
    }

    [Fact]
    public void Never_started_arrays_and_metadata_containers_are_not_reported()
    {
        using var tree = new KernelTree().WithFile("sys/block/md127/md/level", "container\n")
            .WithFile("sys/block/md127/md/raid_disks", "\n")
            .WithFile("sys/block/md3/md/level", "raid1\n").WithFile("sys/block/md3/md/raid_disks", "2\n")
            .WithFile("sys/block/md3/md/array_state", "inactive\n");
        Assert.Empty(ProcFixture.Collect(new RaidCollector(tree.Sys, new HardwareInventory())));
    }

    [Fact]
    public void Sensors_in_the_device_directory_are_found()
    {
        using var tree = new KernelTree().WithFile("sys/class/hwmon/hwmon0/device/name", "applesmc\n")
            .WithFile("sys/class/hwmon/hwmon0/device/fan1_input", "1800\n")
            .WithFile("sys/class/hwmon/hwmon0/device/temp1_input", "45000\n");

        Assert.Equal(1800, ProcFixture.Collect(new FanCollector(tree.Sys, new()))["hw.fan.speed{device=applesmc fan1,type=fan}"]);
        Assert.Equal(45000, ProcFixture.Collect(new TemperatureCollector(tree.Sys))["hw.temperature{sensor=applesmc temp1}"]);
    }

    [Fact]
    public void Fan_alarm_is_reported_only_after_the_fan_has_run_without_an_alarm()
    {
        using var tree = new KernelTree().WithFile("sys/class/hwmon/hwmon1/name", "nct6779\n");
        var inventory = new HardwareInventory();
        Assert.Equal((0, 0), Collect(1, speed: 0, alarm: 1)); // no fan connected
        Assert.Equal((0, 0), Collect(2, speed: 900, alarm: 0));
        Assert.Equal((0, 0), Collect(2, speed: 0, alarm: 0)); // stopped without an alarm
        Assert.Equal((0, 1), Collect(2, speed: 0, alarm: 1));

        (long First, long Of) Collect(int fan, int speed, int alarm)
        {
            tree.WithFile($"sys/class/hwmon/hwmon1/fan{fan}_input", $"{speed}\n")
                .WithFile($"sys/class/hwmon/hwmon1/fan{fan}_alarm", $"{alarm}\n");
            var values = ProcFixture.Collect(new FanCollector(tree.Sys, inventory));
            return (Degraded(1), Degraded(fan));

            long Degraded(int fanNumber) => values[$"hw.status{{device=nct6779 fan{fanNumber},state=degraded,type=fan}}"];
        }
    }

    [Theory]
    [InlineData("ONLINE", 0, 0)]
    [InlineData("DEGRADED", 1, 0)]
    [InlineData("SUSPENDED", 0, 1)]
    [InlineData("of another release", MetricValue.Missing, MetricValue.Missing)]
    public void Maps_ZFS_pool_states_to_status_values(string state, long degraded, long failed)
    {
        using var tree = new KernelTree().WithFile("proc/spl/kstat/zfs/tank/state", state + "\n").WithFile("proc/spl/kstat/zfs/dbgmsg", "");
        Assert.Equal([degraded, failed, 0], ProcFixture.Collect(CreatePoolCollector(tree)).Values);
    }

    [Fact]
    public void Btrfs_with_a_missing_disk_is_degraded_and_its_error_counters_are_summed()
    {
        const string BtrfsPath = "sys/fs/btrfs/0abb23a9-579b-43e6-ad30-227ef47fcb9d";
        using var tree = new KernelTree().WithFile($"{BtrfsPath}/label", "data\n").WithFile($"{BtrfsPath}/devinfo/2/missing", "1\n")
            .WithFile(
                $"{BtrfsPath}/devinfo/1/error_stats", "write_errs 0\nread_errs 3\nflush_errs 0\ncorruption_errs 1\ngeneration_errs 0\n")
            .WithFile("sys/fs/btrfs/features/raid1c34", "0\n");
        Assert.Equal(
            [
                ("hw.status{device=data,state=degraded,type=pool}", 1L), ("hw.status{device=data,state=failed,type=pool}", 0L),
                ("hw.errors{device=data,type=pool}", 4L), ("hw.status{device=data,state=errors,type=pool}", 1L),
            ],
            ProcFixture.Collect(CreatePoolCollector(tree)).Select(v => (v.Key, v.Value)));
    }

    [Fact]
    public void Ignores_batteries_of_peripheral_devices()
    {
        using var tree = new KernelTree()
            .WithFile("sys/class/power_supply/BAT0/type", "Battery\n").WithFile("sys/class/power_supply/BAT0/capacity", "81\n")
            .WithFile("sys/class/power_supply/BAT0/status", "Discharging\n")
            .WithFile("sys/class/power_supply/hidpp_battery_0/type", "Battery\n")
            .WithFile("sys/class/power_supply/hidpp_battery_0/scope", "Device\n");
        var values = ProcFixture.Collect(new PowerSupplyCollector(tree.Sys));
        Assert.Equal(81, values["hw.battery.charge{device=BAT0,type=battery}"]);
        Assert.Equal(1, values["hw.status{device=BAT0,state=discharging,type=battery}"]);
        Assert.Equal(4, values.Count);
    }

    [Fact]
    public void Suspended_GPU_is_not_queried_and_keeps_its_series()
    {
        const string GpuPath = "sys/class/drm/card1/device";
        using var tree = new KernelTree().WithFile($"{GpuPath}/vendor", "0x1002\n")
            .WithFile("sys/class/drm/card1-DP-1/status", "connected\n")
            .WithFile("sys/class/drm/card0/device/vendor", "0x1a03\n") // BMC display adapter
            .WithFile($"{GpuPath}/gpu_busy_percent", "37\n").WithFile($"{GpuPath}/power/runtime_status", "active\n")
            .WithFile($"{GpuPath}/mem_info_vram_used", "100\n").WithFile($"{GpuPath}/mem_info_vram_total", "512\n")
            .WithFile($"{GpuPath}/mem_info_gtt_used", "1000\n").WithFile($"{GpuPath}/mem_info_gtt_total", "8000\n")
            .WithFile($"{GpuPath}/hwmon/hwmon4/power1_average", "15000000\n");
        Assert.Equal([3700, 1100, 8512, 15_000_000, 0, 0], Collect());
        tree.WithFile($"{GpuPath}/mem_info_vram_vendor", "samsung\n");
        Assert.Equal([3700, 100, 512, 15_000_000, 0, 0], Collect());
        tree.WithFile($"{GpuPath}/power/runtime_status", "suspended\n");
        Assert.Equal([.. Enumerable.Repeat(MetricValue.Missing, 4), 0, 0], Collect());

        long[] Collect() => [.. ProcFixture.Collect(new GpuCollector(tree.Sys, new HardwareInventory())).Values];
    }

    [Fact]
    public void Intel_GPU_utilization_is_derived_from_RC6_residency()
    {
        using var tree = new KernelTree().WithFile("sys/class/drm/card0/device/vendor", "0x8086\n")
            .WithFile("sys/class/drm/card0/gt/gt0/rc6_residency_ms", "70000\n");
        using var gpu = new GpuCollector(tree.Sys, new HardwareInventory());
        gpu.Read(new CollectorTick(0, TimeSpan.Zero));
        tree.WithFile("sys/class/drm/card0/gt/gt0/rc6_residency_ms", "74000\n");
        for (var tick = 1; tick <= 5; tick++)
        {
            gpu.Read(new CollectorTick(tick, TimeSpan.FromSeconds(1)));
        }

        var values = new long[gpu.Descriptors.Length];
        gpu.Write(values);
        Assert.Equal(2000, values[0]);
    }

    [Fact]
    public void Reads_a_UPS_on_battery_from_the_NUT_server()
    {
        using var tree = new KernelTree().WithFile("etc/nut/upsmon.conf", "");
        using var server = new FakeUpsServer("""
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
            server.CollectValues(tree));
    }

    [Fact]
    public void UPS_with_stale_data_is_reported_as_failed()
    {
        using var tree = new KernelTree().WithFile("etc/nut/upsmon.conf", "");
        using var server = new FakeUpsServer("LIST UPS=BEGIN LIST UPS|UPS rack \"x\"|END LIST UPS\nLIST VAR rack=ERR DATA-STALE");
        Assert.Contains(("hw.status{device=rack,state=failed,type=ups}", 1L), server.CollectValues(tree));
    }

    [Theory]
    [InlineData("OL CHRG", 0, 0, 0)]
    [InlineData("OL LB", 0, 0, 0)] // some devices briefly report a low battery (nut #2347)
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
    public void Maps_UPS_status_flags_to_states(string status, int discharging, int low, int degraded)
    {
        var readings = new ReadingsBuilder();
        new UpsReading("rack", new Dictionary<string, string> { ["ups.status"] = status, ["battery.charge"] = "(null)" }).AddTo(readings);
        Assert.Equal([MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, discharging, low, degraded, 0], readings.Values);
    }

    [Theory]
    [InlineData("OB DISCHRG", "ups.test.result", "In progress", 0)]
    [InlineData("OB DISCHRG", "ups.test.result", "Done and passed", 1)]
    [InlineData("OB", "ups.test.result", "TestInProgress", 0)] // reported by snmp-ups
    [InlineData("OB", "ups.test.result", "InProgress, Source: Internal", 0)] // reported by apc_modbus
    [InlineData("OB", "ups.test.result", "no test in progress", 1)] // reported by nutdrv_qx
    [InlineData("OL DISCHRG", "input.voltage", "0.0", 1)]
    [InlineData("OL DISCHRG", "input.voltage", "232.0", 0)]
    [InlineData("OL", "input.voltage", "0.0", 0)]
    [InlineData("OB DISCHRG CAL", "input.voltage", "230.0", 0)]
    [InlineData("OB DISCHRG CAL", "input.voltage", "0.0", 1)]
    public void UPS_self_test_is_an_outage_only_without_input_voltage(string status, string variable, string value, int discharging)
    {
        var readings = new ReadingsBuilder();
        new UpsReading("rack", new Dictionary<string, string> { ["ups.status"] = status, [variable] = value }).AddTo(readings);
        Assert.Equal(discharging, readings.Values[3]);
    }

    [Theory]
    [InlineData("experimental.ups.mode.buzzwords", "vendor:mge-hid:ECO", 0)]
    [InlineData("experimental.ups.mode.buzzwords", "vendor:mge-hid:normal", 1)]
    [InlineData("ups.type", "offline / line interactive", 0)]
    [InlineData("ups.type", "online", 1)]
    public void Bypass_is_not_degraded_in_ECO_mode_or_for_a_line_interactive_UPS(string variable, string value, int degraded)
    {
        var readings = new ReadingsBuilder();
        new UpsReading("rack", new Dictionary<string, string> { ["ups.status"] = "OL BYPASS", [variable] = value }).AddTo(readings);
        Assert.Equal(degraded, readings.Values[5]);
    }

    [Fact]
    public void Stale_calibration_flag_expires_and_an_unreachable_server_marks_the_UPS_as_failed()
    {
        const string Discharging = "hw.status{device=rack,state=discharging,type=ups}";
        using var tree = new KernelTree().WithFile("etc/nut/upsmon.conf", "");
        using var server = new FakeUpsServer("""
            LIST UPS=BEGIN LIST UPS|UPS rack "x"|END LIST UPS
            LIST VAR rack=BEGIN LIST VAR rack|VAR rack ups.status "OB DISCHRG CAL"|END LIST VAR rack
            """);
        var inventory = new HardwareInventory();
        using var ups = new CollectorDriver(new UpsCollector(tree.Root, inventory, server.Port));
        Assert.Equal(0, ups.AdvanceUntil(v => v.ContainsKey(Discharging))[Discharging]);
        ups.Advance(3 * 3600);
        Assert.Equal(1, ups.AdvanceUntil(v => v.ContainsKey(Discharging))[Discharging]);

        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var restarted = new CollectorDriver(new UpsCollector(tree.Root, inventory, ((IPEndPoint)closed.LocalEndPoint!).Port));
        Assert.Equal(MetricValue.Missing, restarted.Advance(1)["hw.status{device=rack,state=failed,type=ups}"]);
        Assert.Equal(1, restarted.Advance(120)["hw.status{device=rack,state=failed,type=ups}"]);
    }

    [Fact]
    public void UPS_devices_beyond_the_limit_are_an_error()
    {
        var names = Enumerable.Range(10, 18).Select(number => $"u{number}").ToList();
        using var tree = new KernelTree().WithFile("etc/nut/upsmon.conf", "");
        using var server = new FakeUpsServer($"LIST UPS={string.Concat(names.Select(name => $"UPS {name} \"x\"|"))}END LIST UPS"
            + string.Concat(names.Select(name => $"\nLIST VAR {name}=END LIST VAR {name}")));
        using var ups = new CollectorDriver(new UpsCollector(tree.Root, new HardwareInventory(), server.Port));

        ups.AdvanceUntil(values => values.Count > 0);

        Assert.Equal(["ups (2 not monitored: the limit is 16 devices)"], ups.Faults);
    }

    [Theory]
    [InlineData("ERR ACCESS-DENIED\n", "ACCESS-DENIED")]
    [InlineData("BEGIN LIST UPS\n", "closed the connection")]
    public void ReadList_throws_a_descriptive_error_for_an_invalid_response(string response, string expected)
    {
        var error = Assert.Throws<IOException>(() => UpsCollector.ReadList(new StringReader(response), "UPS "));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Background_read_exception_is_rethrown_to_the_caller_as_IOException()
    {
        var backgroundRead = new BackgroundReader<string>(
            "test", () => throw new InvalidOperationException("broken"), intervalTicks: 1, maxAgeTicks: 10);
        var tick = 0;
        var error = Assert.Throws<IOException>(
            () => SpinWait.SpinUntil(() => backgroundRead.GetLatest(tick++) is not null, TimeSpan.FromSeconds(20)));
        Assert.Equal("broken", error.Message);
        Assert.Throws<IOException>(() => backgroundRead.GetLatest(tick)); // the error persists to prevent flapping
    }

    private static StoragePoolCollector CreatePoolCollector(KernelTree tree) => new(
        tree.Proc,
        tree.Sys,
        new HelperClient(tree.Root, TimeProvider.System),
        new HardwareInventory(),
        FilesystemCollectorFactory.Create(tree.Root));

    /// <summary>A fake Network UPS Tools (NUT) server.</summary>
    private sealed class FakeUpsServer : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly Dictionary<string, string> _responses;

        /// <param name="responses">One REQUEST=RESPONSE pair per line. A | separates the lines of a response.</param>
        public FakeUpsServer(string responses)
        {
            _responses = responses.Split('\n').Select(l => l.Trim().Split('=', 2))
                .ToDictionary(l => l[0], l => l[1].Replace('|', '\n') + "\n");
            _listener.Start();
            _ = ServeAsync();
        }

        public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        public List<(string Column, long Value)> CollectValues(KernelTree tree)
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
                    return; // the listener was disposed
                }

                using (client)
                using (var reader = new StreamReader(client.GetStream()))
                {
                    while (await reader.ReadLineAsync() is { } request && _responses.TryGetValue(request, out var response))
                    {
                        await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(response));
                    }
                }
            }
        }
    }
}
