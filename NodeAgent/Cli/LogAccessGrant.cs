using ClusterMonitor.NodeAgent.Helper.Actions;
using Hocon;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>Implements <c>agent join --allow-logs</c>, which appends a permission to the config file that the helper reads.</summary>
/// <param name="Text">The text to append. Empty if the logs are already allowed.</param>
internal sealed record LogAccessGrant(string Path, string Text)
{
    private static readonly string[] Sources = ["*", "kernel", "journald", "container:*", "file:/var/log/*", "file:/var/log/*/*"];

    /// <summary>Validates the change without applying it, so that a failure does not use up the join token.</summary>
    /// <exception cref="UserError">There is no config file, or it cannot be changed.</exception>
    public static LogAccessGrant Prepare(MonitorSettings settings)
    {
        if (!OperatingSystem.IsLinux() || settings.GetOptionalString(SettingsLoader.ConfigKey) is not { } path)
        {
            throw new UserError(
                "--allow-logs requires the agent.conf of the Linux agent service; run this command with sudo or specify --config");
        }

        var actions = settings.GetObject(ActionPermissions.ConfigKey);
        try
        {
            var allowed = new ConfigBlock(actions, ActionPermissions.ConfigKey).GetStrings(ActionNames.Log);
            if (Sources.All(allowed.Contains))
            {
                return new LogAccessGrant(path, "");
            }

            var list = string.Join(", ", allowed.Union(Sources).Select(source => new HoconScalar(source, quoted: true, default).ToHocon()));
            var text = "\n# Logs that operators can search and use in alert rules. Added by `clustermonitor agent join --allow-logs`.\n"
                + $"{ActionPermissions.LogConfigKey} = [{list}]\n";
            using var reader = new StreamReader(File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite));
            var firstLine = reader.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries)
                .FirstOrDefault(line => line is not ([] or ['#', ..] or ['/', '/', ..]));
            return firstLine is ['{', ..]
                ? throw new UserError(
                    $"--allow-logs cannot append to {path} because its contents are enclosed in braces; "
                        + $"set {ActionPermissions.LogConfigKey} manually")
                : new LogAccessGrant(path, text);
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"--allow-logs cannot write to {path} ({e.Message}); run this command with sudo", e);
        }
    }

    /// <exception cref="UserError">The file cannot be written.</exception>
    public void Apply()
    {
        try
        {
            File.AppendAllText(Path, Text);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(Path, "write", e);
        }
    }
}
