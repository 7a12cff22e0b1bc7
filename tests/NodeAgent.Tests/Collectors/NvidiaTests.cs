using System.Diagnostics;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>
/// NVIDIA's GPUs, by a library that answers as theirs does (nvml.h). It writes a line into a file when it is opened or closed.
/// </summary>
public sealed class NvidiaTests : IDisposable
{
    private const string Library = """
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

    private string Log => Path.Combine(_tree.Root, "log");

    [FactWith("cc")]
    public void A_GPU_is_read_and_one_that_fell_off_the_bus_has_failed()
    {
        Gpu("0000:65:00.0", "active", "on").Gpu("0000:66:00.0", "active", "on");
        using var gpus = Gpus(busy: 63);
        Assert.Equal(
            [
                new GpuReading("NVIDIA RTX A4000")
                {
                    Utilization = 6300, Memory = (5000, 16000), Microwatts = 61_500_000, Celsius = 54, State = PartState.Good,
                    Address = "0000:65:00.0",
                },
                new GpuReading("NVIDIA GPU") { State = PartState.Failed, Address = "0000:66:00.0" },
            ],
            gpus.Look());
        Assert.True(gpus.IsOpen);
    }

    [FactWith("cc")]
    public void A_sleeping_GPU_is_not_woken_and_an_idle_one_may_fall_asleep()
    {
        Gpu("0000:65:00.0", "suspended", "auto");
        using var gpus = Gpus(busy: 0);
        Assert.Equal(MetricValue.Missing, Assert.Single(gpus.Look()).Utilization);
        Assert.Equal("", File.ReadAllText(Log));

        // Somebody uses it, and then no longer.
        Gpu("0000:65:00.0", "active", "auto");
        for (var look = 0; look < 5; look++)
        {
            Assert.Equal(0, Assert.Single(gpus.Look()).Utilization);
        }

        Assert.False(gpus.IsOpen);
        var said = File.ReadAllText(Log);
        Assert.EndsWith("close\n", said, StringComparison.Ordinal);
        for (var look = 0; look < 6; look++)
        {
            gpus.Look();
        }

        Assert.Equal(said, File.ReadAllText(Log));
        gpus.Look();
        Assert.NotEqual(said, File.ReadAllText(Log));
        Assert.False(gpus.IsOpen);
    }

    [FactWith("cc")]
    public void A_GPU_with_an_unknown_error_loses_its_values_and_has_failed_the_second_time()
    {
        Gpu("0000:65:00.0", "active", "on");
        using var gpus = Gpus(busy: 97);
        Assert.Equal(9700, Assert.Single(gpus.Look()).Utilization);
        _tree.With("log.error", "999");
        var gpu = Assert.Single(gpus.Look());
        Assert.Equal((MetricValue.Missing, MetricValue.Missing, PartState.Good), (gpu.Utilization, gpu.Celsius, gpu.State));
        gpu = Assert.Single(gpus.Look());
        Assert.Equal(("NVIDIA RTX A4000", PartState.Failed), (gpu.Name, gpu.State));
        _tree.With("log.error", "0");
        Assert.Equal(PartState.Good, Assert.Single(gpus.Look()).State);
    }

    [FactWith("cc")]
    public void A_GPU_that_the_library_does_not_find_has_failed_only_if_it_answered_before()
    {
        Gpu("0000:65:00.0", "active", "on");
        _tree.With("log.error", "6");
        using var hidden = Gpus(busy: 0);
        hidden.Look();
        Assert.Null(Assert.Single(hidden.Look()).State);
        using var known = Gpus(busy: 0, new KnownPart("0000:65:00.0", "NVIDIA RTX A4000"));
        known.Look();
        var gpu = Assert.Single(known.Look());
        Assert.Equal(("NVIDIA RTX A4000", PartState.Failed), (gpu.Name, gpu.State));
    }

    [FactWith("cc")]
    public void An_initialization_error_has_the_text_of_the_library()
    {
        Gpu("0000:65:00.0", "active", "on");
        _tree.With("log.init", "18");
        using var gpus = Gpus(busy: 0);
        Assert.Equal("nvmlInit failed: Driver/library version mismatch (error 18)", Assert.Throws<IOException>(gpus.Look).Message);
    }

    public void Dispose() => _tree.Dispose();

    private NvidiaTests Gpu(string address, string status, string control)
    {
        _tree.With($"proc/driver/nvidia/gpus/{address}/information", "Model: x\n")
            .With($"sys/bus/pci/devices/{address}/power/runtime_status", status + "\n")
            .With($"sys/bus/pci/devices/{address}/power/control", control + "\n");
        return this;
    }

    private NvidiaGpus Gpus(int busy, params KnownPart[] expected)
    {
        _tree.With("nvml.c", Library).With("log", "").With("log.busy", $"{busy}");
        var library = Path.Combine(_tree.Root, "nvml.so");
        var source = Path.Combine(_tree.Root, "nvml.c");
        using var compiler = Process.Start("cc", ["-shared", "-fPIC", "-w", $"-DLOG=\"{Log}\"", "-o", library, source]);
        compiler.WaitForExit();
        Assert.Equal(0, compiler.ExitCode);
        return new NvidiaGpus(_tree.Proc, _tree.Sys, () => Nvml.Open(library), expected);
    }
}
