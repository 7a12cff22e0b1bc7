using System.Collections.Concurrent;
using System.Runtime.Versioning;
using TimeZoneConverter;

namespace ClusterMonitor.Client;

/// <summary>
/// Provides the time zones of Windows under their IANA names, which are the ones that are stored and sent to other hosts. .NET converts
/// the names only with ICU, which the programs do not load.
/// </summary>
[SupportedOSPlatform("windows")]
internal static class WindowsTimeZones
{
    private static readonly ConcurrentDictionary<string, TimeZoneInfo> Cache = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Gets the local time zone. It keeps its Windows name if it has no IANA name.</summary>
    public static TimeZoneInfo Local { get; } =
        TZConvert.TryWindowsToIana(TimeZoneInfo.Local.Id, out var name) ? Rename(TimeZoneInfo.Local, name) : TimeZoneInfo.Local;

    /// <summary>Returns the zone, or null if the name is unknown. Windows names are rejected, as they are on Linux.</summary>
    public static TimeZoneInfo? Find(string name)
    {
        if (!TZConvert.TryIanaToWindows(name, out var windowsName) || !TimeZoneInfo.TryFindSystemTimeZoneById(windowsName, out var zone))
        {
            return name == Local.Id ? Local : null;
        }

        return Cache.GetOrAdd(name, _ => Rename(zone, name));
    }

    private static TimeZoneInfo Rename(TimeZoneInfo zone, string name) =>
        TimeZoneInfo.CreateCustomTimeZone(name, zone.BaseUtcOffset, name, zone.StandardName, zone.DaylightName, zone.GetAdjustmentRules());
}
