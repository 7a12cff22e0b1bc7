namespace ClusterMonitor.NodeAgent.Tests.Collectors;

[LinuxOnly]
public sealed class TemperatureCollectorTests
{
    [Theory]
    [InlineData("48500\n", 48500)]
    [InlineData("-5000\n", -5000)]
    [InlineData("", MetricValue.Missing)]
    [InlineData("warm\n", MetricValue.Missing)]
    [InlineData("3892314000\n", MetricValue.Missing)]
    [InlineData("-128000\n", MetricValue.Missing)]
    [InlineData("127000\n", MetricValue.Missing)]
    [InlineData("-273150\n", MetricValue.Missing)]
    [InlineData("126000\n", 126000)]
    public void Parses_millidegrees_and_rejects_implausible_values(string text, long expected) =>
        Assert.Equal(expected, TemperatureCollector.Parse(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void Names_sensors_by_chip_and_label_and_numbers_duplicates()
    {
        using var tree = new KernelTree();
        AddSensor("hwmon0", "coretemp", 1, "Package id 0", "45000");
        AddSensor("hwmon0", "coretemp", 2, "Core 0", "44000");
        AddSensor("hwmon10", "nvme", 1, "Composite", "38850");
        AddSensor("hwmon2", "nvme", 1, "Composite", "39850");
        Assert.Equal(
            [
                ("hw.temperature{sensor=coretemp Package id 0}", 45000L), ("hw.temperature{sensor=coretemp Core 0}", 44000L),
                ("hw.temperature{sensor=nvme Composite}", 39850L), ("hw.temperature{sensor=nvme Composite#2}", 38850L),
            ],
            ProcFixture.Collect(new TemperatureCollector(tree.Sys)).Select(v => (v.Key, v.Value)));

        void AddSensor(string chip, string name, int number, string label, string value) => tree
            .WithFile($"sys/class/hwmon/{chip}/name", name + "\n")
            .WithFile($"sys/class/hwmon/{chip}/temp{number}_label", label + "\n")
            .WithFile($"sys/class/hwmon/{chip}/temp{number}_input", value + "\n");
    }

    [Theory]
    [InlineData("nvme2", "nvme2")]
    [InlineData("0000:01:00.0", "0000:01:00.0/nvme/nvme2")]
    public void Names_an_NVMe_sensor_after_its_controller(string device, string controller)
    {
        using var tree = new KernelTree().WithFile($"sys/devices/{controller}/serial", "N2\n")
            .WithFile("sys/class/hwmon/hwmon0/name", "nvme\n").WithFile("sys/class/hwmon/hwmon0/temp1_label", "Composite\n")
            .WithFile("sys/class/hwmon/hwmon0/temp1_input", "49850\n").WithFile("sys/class/hwmon/hwmon0/temp1_crit", "99850\n");
        Directory.CreateSymbolicLink($"{tree.Sys}/class/hwmon/hwmon0/device", $"../../../devices/{device}");

        Assert.Equal(["hw.temperature{sensor=nvme2 Composite}"], ProcFixture.Collect(new TemperatureCollector(tree.Sys)).Keys);
        Assert.Equal(
            ["hw.status{device=nvme2,state=overheated,type=temperature}"],
            ProcFixture.Collect(new OverheatingCollector(tree.Proc, tree.Sys, new HardwareInventory())).Keys);
    }

    [Fact]
    public void Value_is_missing_when_the_driver_reports_a_sensor_fault()
    {
        using var tree = new KernelTree()
            .WithFile("sys/class/hwmon/hwmon0/temp1_input", "41000\n").WithFile("sys/class/hwmon/hwmon0/temp1_fault", "1\n")
            .WithFile("sys/class/hwmon/hwmon0/temp2_input", "42000\n").WithFile("sys/class/hwmon/hwmon0/temp2_fault", "0\n");
        Assert.Equal([MetricValue.Missing, 42000], ProcFixture.Collect(new TemperatureCollector(tree.Sys)).Values);
    }

    [Fact]
    public void Falls_back_to_thermal_zones_when_there_are_no_hwmon_sensors()
    {
        using var tree = new KernelTree();
        Assert.Empty(ProcFixture.Collect(new TemperatureCollector(tree.Sys)));
        tree.WithFile("sys/class/thermal/thermal_zone0/type", "x86_pkg_temp\n").WithFile("sys/class/thermal/thermal_zone0/temp", "51000\n");
        Assert.Equal([51000], ProcFixture.Collect(new TemperatureCollector(tree.Sys)).Values);
    }
}
