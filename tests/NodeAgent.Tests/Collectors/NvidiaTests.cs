using System.Diagnostics;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Tests NVIDIA GPU collection against a fake NVML library (see nvml.h) that logs initialization and shutdown to a file.</summary>
public sealed class NvidiaTests : IDisposable
{
    private const string FakeNvmlSource = """
        #include <stdio.h>
        #include <string.h>
        static int note(const char *what) { FILE *f = fopen(LOG, "a"); fputs(what, f); fclose(f); return 0; }
        static unsigned number(const char *name) { unsigned n = 0; char path[512]; sprintf(path, "%s.%s", LOG, name); FILE *f = fopen(path, "r"); if (f) { fscanf(f, "%u", &n); fclose(f); } return n; }
        int nvmlInit_v2(void) { note("open\n"); return number("init"); }
        const char *nvmlErrorString(int code) { return code == 18 ? "Driver/library version mismatch" : "Unknown Error"; }
        int nvmlShutdown(void) { return note("close\n"); }
        int nvmlDeviceGetHandleByPciBusId_v2(const char *bus, void **device) { *device = strcmp(bus, "0000:65:00.0") ? 0 : (void *)7; note(bus); note("\n"); return *device ? number("error") : 15; }
        int nvmlDeviceGetName(void *device, char *name, unsigned length) { strncpy(name, "NVIDIA RTX A4000", length); return 0; }
        struct rates { unsigned gpu, memory; };
        int nvmlDeviceGetUtilizationRates(void *device, struct rates *rates) { rates->gpu = number("busy"); rates->memory = 3; return 0; }
        struct memory { unsigned version; unsigned long long total, reserved, free, used; };
        int nvmlDeviceGetMemoryInfo_v2(void *device, struct memory *m) { if (m->version != (sizeof *m | 2 << 24)) return 25; m->total = 16000; m->reserved = 500; m->free = 10500; m->used = 5000; return 0; }
        int nvmlDeviceGetPowerUsage(void *device, unsigned *milliwatt) { *milliwatt = 61500; return 0; }
        int nvmlDeviceGetTemperature(void *device, int sensor, unsigned *celsius) { *celsius = 54; return sensor; }
        """;

    private readonly KernelTree _tree = new();

    private string LogPath => Path.Combine(_tree.Root, "log");

    [FactRequires("cc")]
    public void Reads_a_healthy_GPU_and_reports_a_lost_GPU_as_failed()
    {
        AddGpu("0000:65:00.0", "active", "on").AddGpu("0000:66:00.0", "active", "on");
        using var gpus = CreateGpus(utilizationPercent: 63);
        Assert.Equal(
            [
                new GpuReading("NVIDIA RTX A4000")
                {
                    Utilization = 6300, Memory = (5000, 16000), PowerMicrowatts = 61_500_000, TemperatureCelsius = 54,
                    State = HardwareState.Good,
                    PciAddress = "0000:65:00.0",
                },
                new GpuReading("NVIDIA GPU") { State = HardwareState.Failed, PciAddress = "0000:66:00.0" },
            ],
            gpus.Poll());
        Assert.True(gpus.IsOpen);
    }

    [FactRequires("cc")]
    public void Does_not_wake_a_suspended_GPU_and_releases_an_idle_one()
    {
        AddGpu("0000:65:00.0", "suspended", "auto");
        using var gpus = CreateGpus(utilizationPercent: 0);
        Assert.Equal(MetricValue.Missing, Assert.Single(gpus.Poll()).Utilization);
        Assert.Equal("", File.ReadAllText(LogPath));

        // The GPU is resumed by another process and then stays idle.
        AddGpu("0000:65:00.0", "active", "auto");
        for (var poll = 0; poll < 5; poll++)
        {
            Assert.Equal(0, Assert.Single(gpus.Poll()).Utilization);
        }

        Assert.False(gpus.IsOpen);
        var logAfterClose = File.ReadAllText(LogPath);
        Assert.EndsWith("close\n", logAfterClose, StringComparison.Ordinal);
        for (var poll = 0; poll < 6; poll++)
        {
            gpus.Poll();
        }

        Assert.Equal(logAfterClose, File.ReadAllText(LogPath));
        gpus.Poll();
        Assert.NotEqual(logAfterClose, File.ReadAllText(LogPath));
        Assert.False(gpus.IsOpen);
    }

    [FactRequires("cc")]
    public void Unknown_error_clears_the_values_and_fails_the_GPU_on_the_second_poll()
    {
        AddGpu("0000:65:00.0", "active", "on");
        using var gpus = CreateGpus(utilizationPercent: 97);
        Assert.Equal(9700, Assert.Single(gpus.Poll()).Utilization);
        _tree.WithFile("log.error", "999");
        var gpu = Assert.Single(gpus.Poll());
        Assert.Equal((MetricValue.Missing, MetricValue.Missing, HardwareState.Good), (gpu.Utilization, gpu.TemperatureCelsius, gpu.State));
        gpu = Assert.Single(gpus.Poll());
        Assert.Equal(("NVIDIA RTX A4000", HardwareState.Failed), (gpu.Name, gpu.State));
        _tree.WithFile("log.error", "0");
        Assert.Equal(HardwareState.Good, Assert.Single(gpus.Poll()).State);
    }

    [FactRequires("cc")]
    public void GPU_not_found_by_NVML_is_failed_only_if_it_was_previously_known()
    {
        AddGpu("0000:65:00.0", "active", "on");
        _tree.WithFile("log.error", "6");
        using var hidden = CreateGpus(utilizationPercent: 0);
        hidden.Poll();
        Assert.Null(Assert.Single(hidden.Poll()).State);
        using var known = CreateGpus(utilizationPercent: 0, new ExpectedHardwarePart("0000:65:00.0", "NVIDIA RTX A4000"));
        known.Poll();
        var gpu = Assert.Single(known.Poll());
        Assert.Equal(("NVIDIA RTX A4000", HardwareState.Failed), (gpu.Name, gpu.State));
    }

    [FactRequires("cc")]
    public void Initialization_error_includes_the_NVML_error_text()
    {
        AddGpu("0000:65:00.0", "active", "on");
        _tree.WithFile("log.init", "18");
        using var gpus = CreateGpus(utilizationPercent: 0);
        Assert.Equal("nvmlInit failed: Driver/library version mismatch (error 18)", Assert.Throws<IOException>(gpus.Poll).Message);
    }

    public void Dispose() => _tree.Dispose();

    private NvidiaTests AddGpu(string address, string status, string control)
    {
        _tree.WithFile($"proc/driver/nvidia/gpus/{address}/information", "Model: x\n")
            .WithFile($"sys/bus/pci/devices/{address}/power/runtime_status", status + "\n")
            .WithFile($"sys/bus/pci/devices/{address}/power/control", control + "\n");
        return this;
    }

    private NvidiaGpuReader CreateGpus(int utilizationPercent, params ExpectedHardwarePart[] expected)
    {
        _tree.WithFile("nvml.c", FakeNvmlSource).WithFile("log", "").WithFile("log.busy", $"{utilizationPercent}");
        var library = Path.Combine(_tree.Root, "nvml.so");
        var source = Path.Combine(_tree.Root, "nvml.c");
        using var compiler = Process.Start("cc", ["-shared", "-fPIC", "-w", $"-DLOG=\"{LogPath}\"", "-o", library, source]);
        compiler.WaitForExit();
        Assert.Equal(0, compiler.ExitCode);
        return new NvidiaGpuReader(_tree.Proc, _tree.Sys, () => Nvml.Open(library), expected);
    }
}
