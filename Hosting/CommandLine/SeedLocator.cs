namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Specifies how a command finds the seed when options and environment variables do not identify it.</summary>
public enum SeedLookup
{
    /// <summary>Uses <c>./data</c> and no config file.</summary>
    None,

    /// <summary>Uses <c>./data</c> and the config file recorded in it. For commands that can create a data directory.</summary>
    RecordedConfig,

    /// <summary>Finds the data directory of a seed on this host, and uses the config file recorded in it.</summary>
    Local,

    /// <summary>Uses the saved login, or finds the data directory of a seed on this host. The command accepts <c>--seed</c>.</summary>
    Client,
}

/// <summary>Loads the settings of a command and fills in the data directory and config file that the user did not specify.</summary>
public static class SeedLocator
{
    public const string DataKey = "monitor.data";
    public const string AddressKey = "monitor.dashboard.seed";

    /// <summary>
    /// The environment variable in which the launcher of a package passes the service's config file. Unlike <c>MONITOR_CONFIG</c>, it does
    /// not take precedence over a login.
    /// </summary>
    public const string ServiceConfigVariable = "CLUSTERMONITOR_SERVICE_CONFIG";

    internal static MonitorSettings LoadSettings(ProgramContext context, HoconObject options, SeedLookup lookup)
    {
        var settings = SettingsLoader.Load(context.Environment, options);
        var hasConfig = !settings.IsDefault(SettingsLoader.ConfigKey);
        var state = UserStateFolder.Locate(context.Environment.GetValueOrDefault);
        var login = lookup == SeedLookup.Client && state is not null && File.Exists(state.Login.JoinedDashboardFile) ? state.Login : null;
        if (login is not null && !hasConfig && settings.IsDefault(DataKey) && !SelectsAnotherSeed(settings, login))
        {
            return WithData(settings, login.Path);
        }

        if (!hasConfig && context.Environment.GetValueOrDefault(ServiceConfigVariable) is { Length: > 0 } serviceConfig)
        {
            return SettingsLoader.Load(context.Environment, WithValue(options, SettingsLoader.ConfigKey, serviceConfig));
        }

        if (lookup == SeedLookup.None)
        {
            return settings;
        }

        var lastSeed = lookup == SeedLookup.RecordedConfig ? null : state?.LastSeed.Read();
        string?[] candidates = [settings.GetString(DataKey), lastSeed, login?.Path];
        if (settings.IsDefault(DataKey) && candidates.FirstOrDefault(HasSeedData) is { } path)
        {
            settings = WithData(settings, path);
        }

        // Client commands do not need the seed's config, and must keep working while it is being edited.
        if (hasConfig || lookup == SeedLookup.Client)
        {
            return settings;
        }

        // The owner of the directory controls the recorded config path, so do not read that file as root.
        using var account = ServiceAccountScope.Enter(new DataFolder(settings.GetString(DataKey)));
        return LoadRecordedConfig(context, options, settings);
    }

    private static MonitorSettings LoadRecordedConfig(ProgramContext context, HoconObject options, MonitorSettings settings)
    {
        var folder = new DataFolder(settings.GetString(DataKey));
        if (folder.RecordedConfig.Read() is not { } config)
        {
            return settings;
        }

        if (PathProbe.GetKind(config) == PathKind.Missing)
        {
            context.WriteError($"ignoring the config file that the seed last ran with: {config} does not exist");
            return settings;
        }

        // A relative data directory in the config file would otherwise be resolved against the current working directory.
        var pinned = WithValue(options, DataKey, folder.Path);
        return SettingsLoader.Load(context.Environment, WithValue(pinned, SettingsLoader.ConfigKey, config));
    }

    private static bool SelectsAnotherSeed(MonitorSettings settings, DataFolder login) =>
        !settings.IsDefault(AddressKey)
        && HostPort.TryParse(File.ReadAllText(login.JoinedDashboardFile).Trim(), null, out var address, out _)
        && settings.GetEndpoint(AddressKey, address.Port) != address;

    private static bool HasSeedData(string? path) =>
        path is not null && new DataFolder(path) is var folder
        && (Directory.Exists(folder.SeedDirectory) || Directory.Exists(folder.DashboardDirectory));

    private static MonitorSettings WithData(MonitorSettings settings, string path) => settings.WithDefault(DataKey, path, path);

    private static HoconObject WithValue(HoconObject options, string key, string path) =>
        SettingsLoader.CreateTree(key, SettingsLoader.CreateValue(key, [path], new HoconOrigin("the local seed", 0, 0))).Over(options);
}
