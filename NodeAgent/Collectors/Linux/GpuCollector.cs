namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// GPUs of AMD and Intel: /sys/class/drm/cardN (kernel: gpu/amdgpu, ABI/testing/sysfs-driver-intel-*). One that sleeps is not asked, as
/// that would wake it.
/// </summary>
internal sealed class GpuCollector(string sys, HardwareInventory inventory) : LowFrequencyCollector("gpu", 5)
{
    private const string Amd = "0x1002";
    private const string Intel = "0x8086";

    private readonly Dictionary<string, long> _counters = new(StringComparer.Ordinal);
    private readonly HashSet<string> _offBus = new(StringComparer.Ordinal);
    private readonly GpuPresence _presence = new(sys, inventory, "gpu");

    /// <summary>Whether the kernel has put a device to sleep, or is doing so.</summary>
    /// <param name="device">Its folder in /sys.</param>
    public static bool Sleeps(string device) => KernelFile.TextOf($"{device}/power/runtime_status") is "suspended" or "suspending";

    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        var gpus = new List<GpuReading>();
        foreach (var card in SysFolder.Folders($"{sys}/class/drm", "card*"))
        {
            if (Path.GetFileName(card).Contains('-', StringComparison.Ordinal))
            {
                continue; // card0-DP-1 is a connector
            }

            var device = $"{card}/device";
            var vendor = KernelFile.TextOf($"{device}/vendor");
            if (vendor is not (Amd or Intel))
            {
                continue; // NVIDIA's have a library; the rest only draws
            }

            var name = SafeName.Unlike(
                KernelFile.TextOf($"{device}/product_name") ?? (vendor == Amd ? "AMD GPU" : "Intel GPU"), gpus.ConvertAll(g => g.Name));
            var address = Path.GetFileName(new DirectoryInfo(device).LinkTarget ?? card);
            var sleeps = Sleeps(device);
            if (!sleeps && IsOffBus(device))
            {
                // A reset looks the same for a moment, so only the second reading counts.
                gpus.Add(new GpuReading(name) { Address = address, State = _offBus.Add(address) ? PartState.Good : PartState.Failed });
                continue;
            }

            _offBus.Remove(address);
            var gpu = sleeps ? new GpuReading(name) : vendor == Amd ? ReadAmd(name, device) : ReadIntel(name, card, elapsed);
            gpus.Add(gpu with { Address = address, State = PartState.Good });
        }

        gpus.ForEach(gpu => gpu.AddTo(into));
        _presence.AddMissing(into, gpus, tick);
    }

    // A device that fell off the bus keeps its files, but its PCI vendor id reads as ffff. So does that of an SR-IOV function.
    private static bool IsOffBus(string device)
    {
        try
        {
            if (!File.Exists($"{device}/config") || Path.Exists($"{device}/physfn"))
            {
                return false;
            }

            using var config = Native.OpenUnlocked($"{device}/config");
            Span<byte> vendor = stackalloc byte[2];
            return RandomAccess.Read(config, vendor, 0) == 2 && vendor is [0xff, 0xff];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // it was just removed, which the next reading shows, or this user may not read it
        }
    }

    private static GpuReading ReadAmd(string name, string device)
    {
        var used = SysFolder.Number($"{device}/mem_info_vram_used");
        var limit = SysFolder.Number($"{device}/mem_info_vram_total");

        // One without a maker of its memory has a part of the machine's, and takes more as it needs.
        if (KernelFile.TextOf($"{device}/mem_info_vram_vendor") is null or "unknown"
            && SysFolder.Number($"{device}/mem_info_gtt_used") is >= 0 and var more
            && SysFolder.Number($"{device}/mem_info_gtt_total") is >= 0 and var most && used >= 0 && limit >= 0)
        {
            (used, limit) = (used + more, limit + most);
        }

        var sensors = SysFolder.Folders($"{device}/hwmon", "hwmon*").FirstOrDefault();
        var power = SysFolder.Number($"{sensors}/power1_average");
        return new GpuReading(name)
        {
            Utilization = SysFolder.Number($"{device}/gpu_busy_percent") is >= 0 and var percent ? percent * 100 : MetricValue.Missing,
            Memory = (used, limit),
            Microwatts = power >= 0 ? power : SysFolder.Number($"{sensors}/power1_input"),
        };
    }

    // Its drivers count how long it rests, and the energy that it took.
    private GpuReading ReadIntel(string name, string card, TimeSpan elapsed)
    {
        string[] resting =
        [
            .. SysFolder.Folders($"{card}/gt", "gt*").Select(g => $"{g}/rc6_residency_ms"),
            .. SysFolder.Folders($"{card}/device", "tile*")
                .SelectMany(t => SysFolder.Folders(t, "gt*"))
                .Select(g => $"{g}/gtidle/idle_residency_ms"),
        ];
        var sensors = SysFolder.Folders($"{card}/device/hwmon", "hwmon*").FirstOrDefault();
        var busiest = resting
            .Select(file => Since(file, elapsed))
            .Where(ms => ms is not null)
            .Select(ms => 10_000 - Math.Clamp((long)(10_000 * ms!.Value / elapsed.TotalMilliseconds), 0, 10_000))
            .DefaultIfEmpty(MetricValue.Missing)
            .Max();
        var energy = Since($"{sensors}/energy1_input", elapsed); // µJ
        return new GpuReading(name)
        {
            Utilization = busiest,
            Microwatts = energy is { } used ? (long)(used / elapsed.TotalSeconds) : MetricValue.Missing,
        };
    }

    // How much a counter has grown; null without a look before.
    private long? Since(string file, TimeSpan elapsed)
    {
        var now = SysFolder.Number(file);
        var isKnown = _counters.TryGetValue(file, out var before);
        if (now == MetricValue.Missing)
        {
            _counters.Remove(file);
            return null;
        }

        _counters[file] = now;
        return isKnown && now >= before && elapsed > TimeSpan.Zero ? now - before : null;
    }
}
