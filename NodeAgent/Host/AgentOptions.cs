using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.NodeAgent.Host;

/// <param name="Settings">The complete settings, from which the Akka configuration is built.</param>
internal sealed record AgentOptions(
    IReadOnlyList<HostPort> Seeds,
    string Name,
    ImmutableSortedDictionary<string, string> Labels,
    DataFolder Data,
    MonitorSettings Settings)
{
    public const int DefaultSeedPort = 4053;

    /// <summary>Returns one warning for each obsolete setting that is configured but ignored.</summary>
    public static IEnumerable<string> GetObsoleteSettingWarnings(MonitorSettings settings)
    {
        string[] obsoleteKeys =
        [
            .. settings.GetOptionalString("monitor.agent.host") is null ? [] : new[] { "monitor.agent.host (--host)" },
            .. settings.GetPort("monitor.agent.port") == 0 ? [] : new[] { "monitor.agent.port (--port)" },
        ];
        return obsoleteKeys.Select(
            key => $"Setting {key} is ignored because agents only make outbound connections; remove it from the configuration");
    }

    /// <summary>Merges the configured labels with those saved at join time. Configured labels take precedence.</summary>
    public static ImmutableSortedDictionary<string, string> GetLabels(
        MonitorSettings settings, ImmutableSortedDictionary<string, string>? savedLabels = null)
    {
        var configuredLabels = settings.GetDictionary("monitor.agent.labels").ToImmutableSortedDictionary(StringComparer.Ordinal);
        var labels = (savedLabels ?? configuredLabels).SetItems(configuredLabels);
        return Hosting.Settings.LabelParser.Validate(labels) is { } error
            ? throw new UserError($"monitor.agent.labels (--label): {error}") { ExitCode = ExitCodes.Usage }
            : labels;
    }

    /// <summary>Reads the options from the settings, falling back to the values saved at join time.</summary>
    public static AgentOptions FromSettings(MonitorSettings settings, string hostName)
    {
        var data = new DataFolder(settings.GetString("monitor.data"));
        var name = settings.GetNodeName("monitor.name", AgentIdentity.ResolveContainerName(data, hostName));
        if (settings.GetOptionalString("monitor.name") is null && SavedJoinSettings.Read(data, name) is null)
        {
            name = SavedJoinSettings.FindSingleAgentName(data) ?? name;
        }

        var joined = SavedJoinSettings.Read(data, name);
        var seeds = settings.GetEndpoints("monitor.agent.seeds", DefaultSeedPort);
        if (seeds.Count == 0)
        {
            seeds = joined?.Seeds ?? [];
        }

        if (seeds.Count == 0)
        {
            throw new UsageError(
                "no seed configured; specify --seed HOST:PORT if the seed runs on this host, or run `clustermonitor join-token create` "
                    + "on the seed host to get a join command");
        }

        return new AgentOptions(seeds, name, GetLabels(settings, joined?.Labels), data, settings);
    }

    public static AgentOptions CreateForJoin(MonitorSettings settings, string hostName, HostPort seed)
    {
        var data = new DataFolder(settings.GetString("monitor.data"));
        var name = settings.GetNodeName("monitor.name", AgentIdentity.ResolveContainerName(data, hostName));
        return new AgentOptions([seed], name, GetLabels(settings), data, settings);
    }
}
