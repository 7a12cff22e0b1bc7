using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Answers with the health of all disks, a JSON object in each line (see <see cref="DiskHealth"/>), from smartctl(8). It doesn't wake those
/// that sleep. Without smartctl there are none.
/// </summary>
internal static class DisksTask
{
    private const string NvmeLog = "nvme_smart_health_information_log";

    private const int MaxParallel = 8;

    // Exit statuses, see smartctl(8). By default a sleeping disk gets 2, like one that does not respond; 3 is otherwise unused.
    private const int NoResponse = 2;
    private const int LowPower = 3;

    // Two attempts fit into the task's minute.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    // Attributes whose normalized value is the remaining life in percent, the most specific first (smartmontools, drivedb.h).
    private static readonly string[] LifeLeft =
    [
        "Percent_Lifetime_Remain", "SSD_Life_Left", "SSD_Life_Left_Perc", "Remaining_Lifetime_Perc", "Percent_Life_Remaining",
        "Perc_Rated_Life_Remain", "Life_Remaining_Percent", "PCT_Life_Remaining", "Lifetime_Left", "Wear_Leveling_Count",
        "Media_Wearout_Indicator",
    ];

    // Names under which attributes 197 and 198 count pending or uncorrectable sectors. Some SSDs use these ids for other things.
    private static readonly string[] BadSectors =
    [
        "Current_Pending_Sector", "Pending_Sector_Count", "Total_Pending_Sectors", "Total_Unc_Read_Failures", "Read_Failure_Blk_Ct",
        "Offline_Uncorrectable", "Offline_UErr_Media_Scan", "Total_Offl_Uncorrectabl", "Uncor_Read_Error_Ct", "Uncorrectable_Sector_Ct",
    ];

    // In the sysfs path of disks on USB, iSCSI, Fibre Channel, NVMe over Fabrics, virtio and Hyper-V.
    private static readonly string[] RemovableBuses = ["/usb", "/session", "/rport-", "/nvme-fabrics/", "/virtio", "vmbus"];

    private static readonly string[] VirtualModels = ["Elastic Block Stor", "nvme_card-pd", "MSFT NVMe", "Virtual", "QEMU", "VBOX"];

    public static async Task RunAsync(HelperRequest request)
    {
        if (MachineTool.Find(request.Root, "smartctl") is not { } smartctl)
        {
            return;
        }

        var (_, list) = await smartctl.RunAsync(["--json=c", "--scan"], Timeout, request.Stop).ConfigureAwait(false);

        // In parallel, so that a few hung disks do not use up the time of the others.
        using var slots = new SemaphoreSlim(MaxParallel);
        var disks = await Task.WhenAll(Devices(list).Select(async device =>
        {
            await slots.WaitAsync(request.Stop).ConfigureAwait(false);
            try
            {
                return await QueryAsync(smartctl, device.Name, device.Type, request).ConfigureAwait(false);
            }
            finally
            {
                slots.Release();
            }
        })).ConfigureAwait(false);
        foreach (var disk in disks.OfType<DiskHealth>())
        {
            await request.AnswerAsync(disk.ToJson()).ConfigureAwait(false);
        }
    }

    /// <summary>Reads smartctl's answer about one disk; null: it has no health to tell, as virtual ones.</summary>
    /// <exception cref="JsonException">It is no JSON.</exception>
    public static DiskHealth? Parse(string disk, string json, bool isRemovable = false)
    {
        using var parsed = JsonDocument.Parse(json);
        var root = parsed.RootElement;

        var isHealthy = Number(root, NvmeLog, "critical_warning") is { } warning
            ? IsHealthy(warning, Number(root, NvmeLog, "percentage_used"), Number(root, NvmeLog, "media_errors"))
            : Find(root, "smart_status", "passed")?.GetBoolean();
        if (isHealthy is null)
        {
            return WithoutHealth(disk, root, isRemovable) is { } facts ? facts with { IsRemovable = isRemovable } : null;
        }

        var attributes = Items(root, "ata_smart_attributes", "table");
        List<long> errors =
        [
            .. new[] { Number(root, NvmeLog, "media_errors"), Number(root, "scsi_grown_defect_list") }
                .Concat(attributes
                    .Where(a => Number(a, "id") is var id && (id == 5 || (id is 197 or 198 && BadSectors.Contains(Text(a, "name")))))
                    .Select(RawValue))
                .OfType<long>(),
        ];
        var model = Text(root, "model_name") ?? Text(root, "scsi_model_name") ?? "";
        return new DiskHealth(disk, isHealthy, PercentLeft(root, attributes), errors.Count > 0 ? errors.Sum() : null)
        {
            Serial = Text(root, "serial_number")?.Trim() is { Length: > 0 } serial ? serial : null,
            IsRemovable = isRemovable || VirtualModels.Any(m => model.Contains(m, StringComparison.OrdinalIgnoreCase)),
        };
    }

    private static async Task<DiskHealth?> QueryAsync(MachineTool smartctl, string path, string type, HelperRequest request)
    {
        string[] device = type.Contains(',', StringComparison.Ordinal) ? ["-d", type, path] : [path];
        var disk = Path.GetFileName(path) + (device.Length > 1 ? $" {type}" : "");
        var isRemovable = IsRemovable(request.Root, Path.GetFileName(path));
        try
        {
            // The retry leaves out the power mode check, which some controllers fail for a healthy disk.
            var facts = await AttemptAsync("-n", $"standby,{LowPower}").ConfigureAwait(false);
            return facts is null or { IsUnresponsive: true } && !isRemovable ? await AttemptAsync().ConfigureAwait(false) : facts;
        }
        catch (OperationCanceledException) when (!request.Stop.IsCancellationRequested)
        {
            // Some USB bridges hang on SMART commands although the disk works.
            request.Log($"smartctl timed out for {disk}");
            return isRemovable ? null : DiskHealth.Unresponsive(disk);
        }
        catch (JsonException e)
        {
            request.Log($"smartctl printed invalid JSON for {disk}: {e.Message}");
            return null;
        }

        async Task<DiskHealth?> AttemptAsync(params string[] options)
        {
            string[] arguments = ["--json=c", .. options, "-i", "-H", "-A", "-l", "devstat", .. device];
            return Parse(disk, (await smartctl.RunAsync(arguments, Timeout, request.Stop).ConfigureAwait(false)).Output, isRemovable);
        }
    }

    private static DiskHealth? WithoutHealth(string disk, JsonElement root, bool isRemovable)
    {
        // smartctl calls any failure of the power mode command SLEEP. USB bridges fail it while the disk is spun down.
        var hasFailedCheck = Items(root, "smartctl", "messages")
            .Exists(m => Text(m, "string")?.Contains("SLEEP mode", StringComparison.Ordinal) ?? false);
        return Number(root, "smartctl", "exit_status") switch
        {
            LowPower => hasFailedCheck && !isRemovable ? DiskHealth.Unresponsive(disk) : new DiskHealth(disk, null, null, null),

            // Empty card readers and volumes of RAID controllers get this status too. They are SCSI devices, or are not opened.
            NoResponse when Text(root, "device", "protocol") is "ATA" or "NVMe" => DiskHealth.Unresponsive(disk),
            _ => null,
        };
    }

    private static long? PercentLeft(JsonElement root, List<JsonElement> attributes)
    {
        // Percentage Used Endurance Indicator of the ATA device statistics.
        var statistic = Items(root, "ata_device_statistics", "pages")
            .Where(page => Number(page, "number") == 7)
            .SelectMany(page => Items(page, "table"))
            .Where(entry => Number(entry, "offset") == 8)
            .Select(entry => Number(entry, "value"))
            .FirstOrDefault();

        // Without that statistic, smartctl 7.5 derives endurance_used from a normalized attribute, with none of the exceptions below.
        var used = Number(root, NvmeLog, "percentage_used") ?? statistic ?? Number(root, "scsi_percentage_used_endurance_indicator")
            ?? (attributes.Count == 0 ? Number(root, "endurance_used", "current_percent") : null);
        if (used is { } share)
        {
            return Math.Max(0, 100 - share);
        }

        var isUnknownModel = Find(root, "in_smartctl_database")?.ValueKind == JsonValueKind.False;

        // The Kingston A400 with firmware 03070009 is in this family too, but only its normalized value is the remaining life.
        var isPhison = (Text(root, "model_family")?.StartsWith("Phison", StringComparison.Ordinal) ?? false)
            && Text(root, "firmware_version") != "03070009";
        var isSbfk = Text(root, "firmware_version")?.StartsWith("SBFK", StringComparison.Ordinal) ?? false;
        return LifeLeft
            .SelectMany(name => attributes.Where(a => Text(a, "name") == name))
            .Select(a => (Text(a, "name"), Number(a, "value")) switch
            {
                // As id 230 (WD) it counts up. For a model that smartctl does not know, the name is only the default for id 233.
                ("Media_Wearout_Indicator", _) when Number(a, "id") != 233 || isUnknownModel => null,

                // Also a default name. SandForce controllers use id 177 for something else, and keep it at 0.
                ("Wear_Leveling_Count", 0) when isUnknownModel => null,

                // Depending on the firmware, the normalized value counts up or stays at 100.
                ("SSD_Life_Left", _) when isPhison && RawValue(a) is > 0 and <= 100 and var raw => raw,

                // SBFK firmware always fills in the raw value, so 0 means worn out. Other firmware may leave it unused.
                ("SSD_Life_Left", _) when isPhison && isSbfk && RawValue(a) == 0 => 0,

                // Some firmware keeps this normalized value constant.
                ("Remaining_Lifetime_Perc", 0 or 100) when RawValue(a) is > 0 and <= 100 and var raw => raw,
                (_, var value) => value <= 100 ? value : null,
            })
            .FirstOrDefault(left => left is not null);
    }

    private static bool IsRemovable(string root, string name)
    {
        var folder = name.StartsWith("nvme", StringComparison.Ordinal) ? $"{root}/sys/class/nvme/{name}" : $"{root}/sys/block/{name}";
        var path = new DirectoryInfo(folder).LinkTarget ?? "";
        return RemovableBuses.Any(bus => path.Contains(bus, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>
    /// Whether the warnings of an NVMe disk mean less than a failure: heat passes, and some disks call themselves unreliable as soon as
    /// they have written what their warranty covers.
    /// </summary>
    private static bool IsHealthy(long warnings, long? percentUsed, long? errors)
    {
        const long Heat = 2;
        const long Unreliable = 4;
        return (warnings & ~(percentUsed >= 100 && errors == 0 ? Heat | Unreliable : Heat)) == 0;
    }

    private static IEnumerable<(string Name, string Type)> Devices(string json)
    {
        using var parsed = JsonDocument.Parse(json);
        return Find(parsed.RootElement, "devices")?.EnumerateArray()
            .Select(d => (Find(d, "name")?.GetString() ?? "", Find(d, "type")?.GetString() ?? ""))
            .Where(d => d.Item1.StartsWith("/dev/", StringComparison.Ordinal))
            .ToList() ?? [];
    }

    // Makers pack more numbers behind the first: "8 (0 3)".
    private static long? RawValue(JsonElement attribute) =>
        long.TryParse(Text(attribute, "raw", "string")?.Split(' ')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private static string? Text(JsonElement of, params ReadOnlySpan<string> path) =>
        Find(of, path) is { ValueKind: JsonValueKind.String } value ? value.GetString() : null;

    private static List<JsonElement> Items(JsonElement of, params ReadOnlySpan<string> path) =>
        Find(of, path) is { ValueKind: JsonValueKind.Array } array ? [.. array.EnumerateArray()] : [];

    private static long? Number(JsonElement of, params ReadOnlySpan<string> path) =>
        Find(of, path) is { ValueKind: JsonValueKind.Number } value && value.TryGetInt64(out var number) ? number : null;

    private static JsonElement? Find(JsonElement of, params ReadOnlySpan<string> path)
    {
        foreach (var key in path)
        {
            if (of.ValueKind != JsonValueKind.Object || !of.TryGetProperty(key, out of))
            {
                return null;
            }
        }

        return of;
    }
}
