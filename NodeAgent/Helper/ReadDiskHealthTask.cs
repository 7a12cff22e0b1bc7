using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Writes the smartctl(8) health of each disk as JSON lines (see <see cref="DiskHealth"/>). Disks in standby are not woken. The response is
/// empty if smartctl is not installed.
/// </summary>
internal static class ReadDiskHealthTask
{
    private const string NvmeHealthLogKey = "nvme_smart_health_information_log";

    private const int MaxConcurrency = 8;

    // smartctl(8) exit codes. By default, smartctl returns 2 for both standby and unresponsive disks. To distinguish them, it is told to
    // return the otherwise unused code 3 for standby.
    private const int NoResponseExitCode = 2;
    private const int LowPowerExitCode = 3;

    // Allows two attempts within the one-minute task timeout.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    // Attributes whose normalized value is the remaining life in percent, most specific first. See drivedb.h in smartmontools.
    private static readonly string[] RemainingLifeAttributes =
    [
        "Percent_Lifetime_Remain", "SSD_Life_Left", "SSD_Life_Left_Perc", "Remaining_Lifetime_Perc", "Percent_Life_Remaining",
        "Perc_Rated_Life_Remain", "Life_Remaining_Percent", "PCT_Life_Remaining", "Lifetime_Left", "Wear_Leveling_Count",
        "Media_Wearout_Indicator",
    ];

    // The names under which attributes 197 and 198 count pending or uncorrectable sectors. Some SSDs use these IDs for other purposes.
    private static readonly string[] BadSectorAttributes =
    [
        "Current_Pending_Sector", "Pending_Sector_Count", "Total_Pending_Sectors", "Total_Unc_Read_Failures", "Read_Failure_Blk_Ct",
        "Offline_Uncorrectable", "Offline_UErr_Media_Scan", "Total_Offl_Uncorrectabl", "Uncor_Read_Error_Ct", "Uncorrectable_Sector_Ct",
    ];

    // Substrings of the sysfs path that identify USB, iSCSI, Fibre Channel, NVMe over Fabrics, virtio and Hyper-V disks.
    private static readonly string[] RemovableBuses = ["/usb", "/session", "/rport-", "/nvme-fabrics/", "/virtio", "vmbus"];

    private static readonly string[] VirtualModels = ["Elastic Block Stor", "nvme_card-pd", "MSFT NVMe", "Virtual", "QEMU", "VBOX"];

    public static async Task RunAsync(HelperRequest request)
    {
        if (SystemTool.Find(request.Root, "smartctl") is not { } smartctl)
        {
            return;
        }

        var (_, scanOutput) = await smartctl.RunAsync(["--json=c", "--scan"], Timeout, request.CancellationToken).ConfigureAwait(false);

        // Query disks concurrently so that a few hung disks do not cause the whole task to time out.
        using var semaphore = new SemaphoreSlim(MaxConcurrency);
        var disks = await Task.WhenAll(ParseDevices(scanOutput).Select(async device =>
        {
            await semaphore.WaitAsync(request.CancellationToken).ConfigureAwait(false);
            try
            {
                return await QueryAsync(smartctl, device.Name, device.Type, request).ConfigureAwait(false);
            }
            finally
            {
                semaphore.Release();
            }
        })).ConfigureAwait(false);
        foreach (var disk in disks.OfType<DiskHealth>())
        {
            await request.WriteLineAsync(disk.ToJson()).ConfigureAwait(false);
        }
    }

    /// <summary>Parses the smartctl output for one disk. Returns null if the disk does not report health, as with virtual disks.</summary>
    /// <exception cref="JsonException">The output is not valid JSON.</exception>
    public static DiskHealth? Parse(string disk, string json, bool isRemovable = false)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;

        var isHealthy = GetInt64(root, NvmeHealthLogKey, "critical_warning") is { } warning
            ? IsNvmeHealthy(warning, GetInt64(root, NvmeHealthLogKey, "percentage_used"), GetInt64(root, NvmeHealthLogKey, "media_errors"))
            : FindProperty(root, "smart_status", "passed")?.GetBoolean();
        if (isHealthy is null)
        {
            return ParseFromExitStatus(disk, root, isRemovable) is { } health ? health with { IsRemovable = isRemovable } : null;
        }

        var attributes = GetArray(root, "ata_smart_attributes", "table");
        List<long> errors =
        [
            .. new[] { GetInt64(root, NvmeHealthLogKey, "media_errors"), GetInt64(root, "scsi_grown_defect_list") }
                .Concat(attributes
                    .Where(a => GetInt64(a, "id") is var id
                        && (id == 5 || (id is 197 or 198 && BadSectorAttributes.Contains(GetString(a, "name")))))
                    .Select(GetRawValue))
                .OfType<long>(),
        ];
        var model = GetString(root, "model_name") ?? GetString(root, "scsi_model_name") ?? "";
        return new DiskHealth(disk, isHealthy, GetRemainingLifePercent(root, attributes), errors.Count > 0 ? errors.Sum() : null)
        {
            SerialNumber = GetString(root, "serial_number")?.Trim() is { Length: > 0 } serial ? serial : null,
            IsRemovable = isRemovable || VirtualModels.Any(m => model.Contains(m, StringComparison.OrdinalIgnoreCase)),
        };
    }

    private static async Task<DiskHealth?> QueryAsync(SystemTool smartctl, string path, string type, HelperRequest request)
    {
        string[] device = type.Contains(',', StringComparison.Ordinal) ? ["-d", type, path] : [path];
        var disk = Path.GetFileName(path) + (device.Length > 1 ? $" {type}" : "");
        var isRemovable = IsRemovable(request.Root, Path.GetFileName(path));
        try
        {
            // The retry omits the power mode check, which fails on some controllers even if the disk is healthy.
            var health = await AttemptAsync("-n", $"standby,{LowPowerExitCode}").ConfigureAwait(false);
            return health is null or { IsUnresponsive: true } && !isRemovable ? await AttemptAsync().ConfigureAwait(false) : health;
        }
        catch (OperationCanceledException) when (!request.CancellationToken.IsCancellationRequested)
        {
            // Some USB bridges hang on SMART commands even though the disk is healthy.
            request.Log($"Timed out waiting for smartctl on {disk}");
            return isRemovable ? null : DiskHealth.CreateUnresponsive(disk);
        }
        catch (JsonException e)
        {
            request.Log($"Received invalid JSON from smartctl for {disk}: {e.Message}");
            return isRemovable ? null : new DiskHealth(disk, null, null, null) { HasInvalidOutput = true };
        }

        async Task<DiskHealth?> AttemptAsync(params string[] options)
        {
            string[] arguments = ["--json=c", .. options, "-i", "-H", "-A", "-l", "devstat", .. device];
            return Parse(
                disk, (await smartctl.RunAsync(arguments, Timeout, request.CancellationToken).ConfigureAwait(false)).Output, isRemovable);
        }
    }

    private static DiskHealth? ParseFromExitStatus(string disk, JsonElement root, bool isRemovable)
    {
        // smartctl reports any failure of the power mode command as SLEEP. The command fails on USB bridges while the disk is spun down.
        var powerModeCheckFailed = GetArray(root, "smartctl", "messages")
            .Exists(m => GetString(m, "string")?.Contains("SLEEP mode", StringComparison.Ordinal) ?? false);
        return GetInt64(root, "smartctl", "exit_status") switch
        {
            LowPowerExitCode =>
                powerModeCheckFailed && !isRemovable ? DiskHealth.CreateUnresponsive(disk) : new DiskHealth(disk, null, null, null),

            // Empty card readers and RAID controller volumes also produce this exit code, but they either use SCSI or cannot be opened.
            NoResponseExitCode when GetString(root, "device", "protocol") is "ATA" or "NVMe" => DiskHealth.CreateUnresponsive(disk),
            _ => null,
        };
    }

    private static long? GetRemainingLifePercent(JsonElement root, List<JsonElement> attributes)
    {
        // Page 7, offset 8 of the ATA device statistics is the Percentage Used Endurance Indicator.
        var statistic = GetArray(root, "ata_device_statistics", "pages")
            .Where(page => GetInt64(page, "number") == 7)
            .SelectMany(page => GetArray(page, "table"))
            .Where(entry => GetInt64(entry, "offset") == 8)
            .Select(entry => GetInt64(entry, "value"))
            .FirstOrDefault();

        // If the Percentage Used statistic is missing, smartctl 7.5 derives endurance_used from a normalized attribute and ignores the
        // vendor quirks handled below.
        var used = GetInt64(root, NvmeHealthLogKey, "percentage_used") ?? statistic
            ?? GetInt64(root, "scsi_percentage_used_endurance_indicator")
                ?? (attributes.Count == 0 ? GetInt64(root, "endurance_used", "current_percent") : null);
        if (used is { } percentUsed)
        {
            return Math.Max(0, 100 - percentUsed);
        }

        var isUnknownModel = FindProperty(root, "in_smartctl_database")?.ValueKind == JsonValueKind.False;

        // The Kingston A400 with firmware 03070009 belongs to the Phison family but reports the remaining life only in the normalized
        // value.
        var isPhison = (GetString(root, "model_family")?.StartsWith("Phison", StringComparison.Ordinal) ?? false)
            && GetString(root, "firmware_version") != "03070009";
        var isSbfk = GetString(root, "firmware_version")?.StartsWith("SBFK", StringComparison.Ordinal) ?? false;
        return RemainingLifeAttributes
            .SelectMany(name => attributes.Where(a => GetString(a, "name") == name))
            .Select(a => (GetString(a, "name"), GetInt64(a, "value")) switch
            {
                // On WD drives, this attribute has ID 230 and counts up. For models that are not in the smartctl database, the name is
                // unreliable because it is just the default name for ID 233.
                ("Media_Wearout_Indicator", _) when GetInt64(a, "id") != 233 || isUnknownModel => null,

                // Wear_Leveling_Count is the default name of ID 177. SandForce controllers use that ID for a different purpose and report
                // 0.
                ("Wear_Leveling_Count", 0) when isUnknownModel => null,

                // On Phison controllers, the normalized value counts up or stays at 100, depending on the firmware.
                ("SSD_Life_Left", _) when isPhison && GetRawValue(a) is > 0 and <= 100 and var raw => raw,

                // SBFK firmware always populates the raw value, so 0 means worn out. Other firmware can leave the raw value unused.
                ("SSD_Life_Left", _) when isPhison && isSbfk && GetRawValue(a) == 0 => 0,

                // Some firmware keeps the normalized value constant and reports the remaining life in the raw value.
                ("Remaining_Lifetime_Perc", 0 or 100) when GetRawValue(a) is > 0 and <= 100 and var raw => raw,
                (_, var value) => value <= 100 ? value : null,
            })
            .FirstOrDefault(remaining => remaining is not null);
    }

    private static bool IsRemovable(string root, string name)
    {
        var sysfsPath = name.StartsWith("nvme", StringComparison.Ordinal) ? $"{root}/sys/class/nvme/{name}" : $"{root}/sys/block/{name}";
        var path = new DirectoryInfo(sysfsPath).LinkTarget ?? "";
        return RemovableBuses.Any(bus => path.Contains(bus, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>
    /// Evaluates the NVMe critical warning bits. Temperature warnings are ignored because they are transient. The reliability warning is
    /// ignored if the disk has exceeded its rated endurance but has no errors, because some models always set it at that point.
    /// </summary>
    private static bool IsNvmeHealthy(long warnings, long? percentUsed, long? errors)
    {
        const long TemperatureWarning = 2;
        const long ReliabilityWarning = 4;
        return (warnings & ~(percentUsed >= 100 && errors == 0 ? TemperatureWarning | ReliabilityWarning : TemperatureWarning)) == 0;
    }

    private static IEnumerable<(string Name, string Type)> ParseDevices(string json)
    {
        using var document = JsonDocument.Parse(json);
        return FindProperty(document.RootElement, "devices")?.EnumerateArray()
            .Select(d => (FindProperty(d, "name")?.GetString() ?? "", FindProperty(d, "type")?.GetString() ?? ""))
            .Where(d => d.Item1.StartsWith("/dev/", StringComparison.Ordinal))
            .ToList() ?? [];
    }

    // Some vendors append additional numbers to the raw value, as in "8 (0 3)".
    private static long? GetRawValue(JsonElement attribute) =>
        long.TryParse(GetString(attribute, "raw", "string")?.Split(' ')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private static string? GetString(JsonElement element, params ReadOnlySpan<string> path) =>
        FindProperty(element, path) is { ValueKind: JsonValueKind.String } value ? value.GetString() : null;

    private static List<JsonElement> GetArray(JsonElement element, params ReadOnlySpan<string> path) =>
        FindProperty(element, path) is { ValueKind: JsonValueKind.Array } array ? [.. array.EnumerateArray()] : [];

    private static long? GetInt64(JsonElement element, params ReadOnlySpan<string> path) =>
        FindProperty(element, path) is { ValueKind: JsonValueKind.Number } value && value.TryGetInt64(out var number) ? number : null;

    private static JsonElement? FindProperty(JsonElement element, params ReadOnlySpan<string> path)
    {
        foreach (var key in path)
        {
            if (element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(key, out element))
            {
                return null;
            }
        }

        return element;
    }
}
