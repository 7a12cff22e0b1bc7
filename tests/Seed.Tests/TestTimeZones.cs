using ClusterMonitor.Seed.Alerting;

namespace ClusterMonitor.Seed.Tests;

internal static class TestTimeZones
{
    /// <summary>Finds a zone by its IANA name, which <see cref="TimeZoneInfo"/> does not know on Windows.</summary>
    public static TimeZoneInfo Find(string name) =>
        TimeZoneLookup.TryFind(name, out var zone) ? zone : throw new TimeZoneNotFoundException(name);
}
