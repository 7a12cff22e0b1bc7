namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects AMD and Intel GPU metrics from /sys/class/drm/cardN (see the kernel's gpu/amdgpu and ABI/testing/sysfs-driver-intel-*).
/// Suspended GPUs are not queried, because a query would wake them.
/// </summary>
internal sealed class GpuCollector(string sysPath, HardwareInventory inventory) : LowFrequencyCollector("gpu", 5)
{
    private const string AmdVendorId = "0x1002";
    private const string IntelVendorId = "0x8086";

    private readonly Dictionary<string, long> _previousCounters = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unreachableGpuAddresses = new(StringComparer.Ordinal);
    private readonly GpuPresenceTracker _presenceTracker = new(sysPath, inventory, "gpu");

    /// <summary>Returns true if a device is in runtime suspend or is entering it.</summary>
    /// <param name="device">The device's sysfs directory.</param>
    public static bool IsSuspended(string device) =>
        KernelFile.ReadTextOrNull($"{device}/power/runtime_status") is "suspended" or "suspending";

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        var gpus = new List<GpuReading>();
        foreach (var card in Sysfs.GetDirectories($"{sysPath}/class/drm", "card*"))
        {
            if (Path.GetFileName(card).Contains('-', StringComparison.Ordinal))
            {
                continue; // Skip connectors such as card0-DP-1.
            }

            var device = $"{card}/device";
            var vendor = KernelFile.ReadTextOrNull($"{device}/vendor");
            if (vendor is not (AmdVendorId or IntelVendorId))
            {
                continue; // NVIDIA GPUs are read through NVML. Devices from other vendors are display-only.
            }

            var name = NameSanitizer.MakeUnique(
                KernelFile.ReadTextOrNull($"{device}/product_name") ?? (vendor == AmdVendorId ? "AMD GPU" : "Intel GPU"),
                gpus.ConvertAll(g => g.Name));
            var address = Path.GetFileName(new DirectoryInfo(device).LinkTarget ?? card);
            var isSuspended = IsSuspended(device);
            if (!isSuspended && HasFallenOffBus(device))
            {
                // A GPU that is being reset also appears to be off the bus, so report a failure only on the second consecutive reading.
                gpus.Add(
                    new GpuReading(name)
                    {
                        PciAddress = address,
                        State = _unreachableGpuAddresses.Add(address) ? HardwareState.Good : HardwareState.Failed,
                    });
                continue;
            }

            _unreachableGpuAddresses.Remove(address);
            var gpu = isSuspended ? new GpuReading(name) : vendor == AmdVendorId ? ReadAmd(name, device) : ReadIntel(name, card, elapsed);
            gpus.Add(gpu with { PciAddress = address, State = HardwareState.Good });
        }

        foreach (var gpu in gpus)
        {
            gpu.AddTo(readings);
        }

        _presenceTracker.AddMissingGpus(readings, gpus, tick);
    }

    // A device that has fallen off the PCI bus keeps its sysfs files, but its vendor ID reads as ffff. SR-IOV virtual functions also report
    // ffff.
    private static bool HasFallenOffBus(string device)
    {
        try
        {
            if (!File.Exists($"{device}/config") || Path.Exists($"{device}/physfn"))
            {
                return false;
            }

            using var config = NativeMethods.OpenUnlocked($"{device}/config");
            Span<byte> vendor = stackalloc byte[2];
            return RandomAccess.Read(config, vendor, 0) == 2 && vendor is [0xff, 0xff];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // The device was removed, or access is denied.
        }
    }

    private static GpuReading ReadAmd(string name, string device)
    {
        var used = Sysfs.ReadNumber($"{device}/mem_info_vram_used");
        var limit = Sysfs.ReadNumber($"{device}/mem_info_vram_total");

        // A GPU without a VRAM vendor is integrated and allocates additional system memory (GTT) on demand.
        if (KernelFile.ReadTextOrNull($"{device}/mem_info_vram_vendor") is null or "unknown"
            && Sysfs.ReadNumber($"{device}/mem_info_gtt_used") is >= 0 and var gttUsed
            && Sysfs.ReadNumber($"{device}/mem_info_gtt_total") is >= 0 and var gttTotal && used >= 0 && limit >= 0)
        {
            (used, limit) = (used + gttUsed, limit + gttTotal);
        }

        var hwmonPath = Sysfs.GetDirectories($"{device}/hwmon", "hwmon*").FirstOrDefault();
        var power = Sysfs.ReadNumber($"{hwmonPath}/power1_average");
        return new GpuReading(name)
        {
            Utilization = Sysfs.ReadNumber($"{device}/gpu_busy_percent") is >= 0 and var percent ? percent * 100 : MetricValue.Missing,
            Memory = (used, limit),
            PowerMicrowatts = power >= 0 ? power : Sysfs.ReadNumber($"{hwmonPath}/power1_input"),
        };
    }

    // Intel drivers expose only cumulative idle time and energy, so utilization and power are computed from deltas.
    private GpuReading ReadIntel(string name, string card, TimeSpan elapsed)
    {
        string[] idleResidencyFiles =
        [
            .. Sysfs.GetDirectories($"{card}/gt", "gt*").Select(g => $"{g}/rc6_residency_ms"),
            .. Sysfs.GetDirectories($"{card}/device", "tile*")
                .SelectMany(t => Sysfs.GetDirectories(t, "gt*"))
                .Select(g => $"{g}/gtidle/idle_residency_ms"),
        ];
        var hwmonPath = Sysfs.GetDirectories($"{card}/device/hwmon", "hwmon*").FirstOrDefault();
        var maxUtilization = idleResidencyFiles
            .Select(file => ReadCounterDelta(file, elapsed))
            .Where(ms => ms is not null)
            .Select(ms => 10_000 - Math.Clamp((long)(10_000 * ms!.Value / elapsed.TotalMilliseconds), 0, 10_000))
            .DefaultIfEmpty(MetricValue.Missing)
            .Max();
        var energy = ReadCounterDelta($"{hwmonPath}/energy1_input", elapsed); // In microjoules.
        return new GpuReading(name)
        {
            Utilization = maxUtilization,
            PowerMicrowatts = energy is { } used ? (long)(used / elapsed.TotalSeconds) : MetricValue.Missing,
        };
    }

    // Returns the increase since the previous reading, or null if there is no valid previous reading.
    private long? ReadCounterDelta(string file, TimeSpan elapsed)
    {
        var current = Sysfs.ReadNumber(file);
        var hasPrevious = _previousCounters.TryGetValue(file, out var previous);
        if (current == MetricValue.Missing)
        {
            _previousCounters.Remove(file);
            return null;
        }

        _previousCounters[file] = current;
        return hasPrevious && current >= previous && elapsed > TimeSpan.Zero ? current - previous : null;
    }
}
