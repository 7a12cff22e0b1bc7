using ClusterMonitor.NodeAgent.Helper.Actions;
using ClusterMonitor.NodeAgent.Helper.DiskScans;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The settings from agent.conf that apply to the helper.</summary>
/// <param name="AllowedTasks">The names of the enabled tasks.</param>
/// <param name="Root">The mount point of the host root file system, without a trailing slash.</param>
/// <param name="ReadPermissions">
/// Parses the allowed actions on demand, so that an error in that section does not affect other tasks.
/// </param>
internal sealed record HelperConfig(IReadOnlyCollection<string> AllowedTasks, string Root, Func<ActionPermissions> ReadPermissions)
{
    /// <summary>Loads the config file and its includes. The files grant root access, so they must be writable only by root.</summary>
    /// <param name="loadSettings">Loads the settings and invokes the given callback with each file path before reading the file.</param>
    /// <exception cref="UserError">A file is invalid or is writable by a user other than root.</exception>
    public static HelperConfig Load(Func<Action<string>, MonitorSettings> loadSettings)
    {
        var settings = loadSettings(path =>
        {
            if (TrustedPathValidator.Validate(path) is { } trustError)
            {
                throw new UserError($"refusing to load {path}, which must be writable only by root: {trustError}");
            }
        });
        var tasks = HelperCatalog.GetAllowedTasks(settings);
        return new HelperConfig(
            settings.GetBoolean(DiskScan.EnabledKey) ? tasks : tasks.Remove(DiskScan.TaskName),
            settings.GetString("monitor.agent.root").TrimEnd('/'),
            () => ActionPermissions.FromSettings(settings));
    }
}
