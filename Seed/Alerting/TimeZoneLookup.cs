using System.Diagnostics.CodeAnalysis;
using ClusterMonitor.Client;

namespace ClusterMonitor.Seed.Alerting;

/// <summary>Finds time zones by the IANA names that browsers use.</summary>
internal static class TimeZoneLookup
{
    /// <summary>
    /// Maps the legacy names that Chromium lists to the current ones. Debian 13 and Ubuntu 24.04 ship the legacy names only in the optional
    /// tzdata-legacy package.
    /// </summary>
    public static IReadOnlyDictionary<string, string> CurrentNames { get; } = new Dictionary<string, string>
    {
        ["Africa/Asmera"] = "Africa/Asmara",
        ["America/Buenos_Aires"] = "America/Argentina/Buenos_Aires",
        ["America/Catamarca"] = "America/Argentina/Catamarca",
        ["America/Coral_Harbour"] = "America/Atikokan",
        ["America/Cordoba"] = "America/Argentina/Cordoba",
        ["America/Godthab"] = "America/Nuuk",
        ["America/Indianapolis"] = "America/Indiana/Indianapolis",
        ["America/Jujuy"] = "America/Argentina/Jujuy",
        ["America/Louisville"] = "America/Kentucky/Louisville",
        ["America/Mendoza"] = "America/Argentina/Mendoza",
        ["Asia/Calcutta"] = "Asia/Kolkata",
        ["Asia/Katmandu"] = "Asia/Kathmandu",
        ["Asia/Rangoon"] = "Asia/Yangon",
        ["Asia/Saigon"] = "Asia/Ho_Chi_Minh",
        ["Atlantic/Faeroe"] = "Atlantic/Faroe",
        ["Europe/Kiev"] = "Europe/Kyiv",
        ["Pacific/Enderbury"] = "Pacific/Kanton",
        ["Pacific/Ponape"] = "Pacific/Pohnpei",
        ["Pacific/Truk"] = "Pacific/Chuuk",
    };

    public static bool TryFind(string name, [NotNullWhen(true)] out TimeZoneInfo? zone)
    {
        if (OperatingSystem.IsWindows())
        {
            zone = WindowsTimeZones.Find(name);
            return zone is not null;
        }

        return TimeZoneInfo.TryFindSystemTimeZoneById(name, out zone)
            || (CurrentNames.TryGetValue(name, out var currentName) && TimeZoneInfo.TryFindSystemTimeZoneById(currentName, out zone));
    }
}
