namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Provides helpers for reading numbered sysfs directories, such as hwmon0, and their attributes. Missing directories are treated as empty.
/// </summary>
internal static class Sysfs
{
    /// <summary>Returns the matching subdirectories in numeric order, so that hwmon2 precedes hwmon10.</summary>
    public static IEnumerable<string> GetDirectories(string parent, string pattern) =>
        Directory.Exists(parent)
            ? Directory.GetDirectories(parent, pattern).OrderBy(ParseIndex).ThenBy(f => f, StringComparer.Ordinal)
            : [];

    /// <summary>Returns the directory with the attributes of each sensor chip. Drivers such as applesmc use hwmonN/device.</summary>
    public static IEnumerable<string> GetSensorChips(string sysPath) => GetDirectories($"{sysPath}/class/hwmon", "hwmon*")
        .Select(chip => !File.Exists($"{chip}/name") && File.Exists($"{chip}/device/name") ? $"{chip}/device" : chip);

    /// <summary>
    /// Returns the name of a sensor chip's driver. For an NVMe disk, returns the name of its controller, such as nvme0, because the order
    /// of the chips changes at each boot.
    /// </summary>
    public static string GetSensorChipName(string chip)
    {
        var driver = KernelFile.ReadTextOrNull($"{chip}/name") ?? Path.GetFileName(chip);
        if (driver != "nvme")
        {
            return driver;
        }

        // In early versions of the driver, the chip's device is the PCI function instead of the controller.
        var controller = GetDirectories($"{chip}/device/nvme", "nvme*").FirstOrDefault() ?? new FileInfo($"{chip}/device").LinkTarget;
        return Path.GetFileName(controller) is { } name && name.StartsWith(driver, StringComparison.Ordinal) ? name : driver;
    }

    public static int ParseIndex(string path) =>
        int.TryParse(
            new string([.. Path.GetFileName(path).Where(char.IsAsciiDigit)]), NumberStyles.None, CultureInfo.InvariantCulture, out var n)
            ? n
            : 0;

    /// <summary>Returns whether a link such as /sys/class/net/NAME points to a device on a USB bus.</summary>
    public static bool IsUsbDevice(string link) => new FileInfo(link).LinkTarget?.Contains("/usb", StringComparison.Ordinal) ?? false;

    /// <summary>Returns the number at the start of a file, or <see cref="MetricValue.Missing"/> if there is none.</summary>
    public static long ReadNumber(string path)
    {
        var text = KernelFile.ReadTextOrNull(path) ?? "";
        var end = text.AsSpan().IndexOfAnyExceptInRange('0', '9');
        return long.TryParse(end < 0 ? text : text.AsSpan(0, end), NumberStyles.None, CultureInfo.InvariantCulture, out var value)
            ? value
            : MetricValue.Missing;
    }
}
