using System.Security.Cryptography;
using ClusterMonitor.Seed.Alerting.Maintenance;
using ClusterMonitor.Seed.ControlPlane.Store;
using static ClusterMonitor.Seed.ControlPlane.SharedConfig.HoconBuilder;

namespace ClusterMonitor.Seed.Configuration.Kinds;

/// <summary>An announced window of a maintenance schedule that will not take place. It is stored so that feeds can report it.</summary>
internal sealed record CanceledWindow(PlannedMaintenance Window, long CanceledMs)
{
    public const string Kind = "canceled-windows";

    /// <summary>Measured from the planned end. Covers feed readers that poll rarely.</summary>
    private const long RetentionMs = 7 * TimeSpan.MillisecondsPerDay;

    /// <summary>Identifies a window without spelling out the name of its schedule, which is usually derived from node names.</summary>
    public static string GetKey(PlannedMaintenance window) =>
        $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(window.Name)), 0, 8)}-{window.FromMs / 1000}";

    public static IEnumerable<CanceledWindow> ReadAll(ConfigSnapshot snapshot) => snapshot.GetAll(Kind).Values.Select(Read);

    /// <summary>Records that a change cancels the next window, or withdraws that record if the window is planned again.</summary>
    /// <param name="before">The schedule before the change, or null if it is new.</param>
    /// <param name="after">The schedule after the change, or null if it is deleted.</param>
    public static IEnumerable<ConfigChange> GetChanges(
        MaintenanceSchedule? before, MaintenanceSchedule? after, ConfigSnapshot snapshot, long nowMs)
    {
        var announced = before?.ToProto(nowMs, subjects: []);
        var planned = after?.ToProto(nowMs, subjects: []);
        if (announced is { Announcement.Length: > 0 } && announced.FromMs > nowMs && announced.FromMs != planned?.FromMs)
        {
            yield return new CanceledWindow(announced, nowMs).ToChange();
        }

        if (planned is not null && snapshot.Find(Kind, GetKey(planned)) is { } reinstated)
        {
            yield return new ConfigChange(Kind, reinstated.Name, null, reinstated.ExpiresMs);
        }
    }

    private static CanceledWindow Read(ConfigEntry entry)
    {
        var block = new ConfigBlock(entry.ParseBody(), Kind);
        var window = new PlannedMaintenance
        {
            Name = block.GetString("schedule"),
            Announcement = block.GetString("public"),
            FromMs = GetTime("from-ms"),
            ToMs = GetTime("to-ms"),
            IsLimitedToPages = block.Contains(MaintenancePages.Key),
            Pages = { block.GetStrings(MaintenancePages.Key) },
        };
        return new CanceledWindow(window, GetTime("canceled-ms"));

        long GetTime(string key) => long.Parse(block.GetString(key), CultureInfo.InvariantCulture);
    }

    private ConfigChange ToChange()
    {
        var body = CreateObject(
            ("schedule", CreateString(Window.Name)),
            ("public", CreateString(Window.Announcement)),
            ("from-ms", CreateNumber(Window.FromMs)),
            ("to-ms", CreateNumber(Window.ToMs)),
            ("canceled-ms", CreateNumber(CanceledMs)),
            (MaintenancePages.Key, Window.IsLimitedToPages ? CreateArray(Window.Pages.Select(CreateString)) : null));
        return new ConfigChange(Kind, GetKey(Window), body.ToHocon(), Window.ToMs + RetentionMs);
    }
}
