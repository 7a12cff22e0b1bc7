using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms.Settings;

internal static class SettingsKinds
{
    public static readonly ConfigKind Routes = new("routes", "route");
    public static readonly ConfigKind Maintenance = new("maintenance", "schedule");
    public static readonly ConfigKind Users = new("users", "user");
}
