using ClusterMonitor.Hosting.Enrollment;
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
    /// <summary>Gets the helper tasks that are turned off in a file that the helper itself does not read, such as seed.conf.</summary>
    public IReadOnlyCollection<string> DisabledHelperTasks { get; init; } = [];

    public const int DefaultSeedPort = 4053;
    public const string TokenKey = "monitor.agent.token";

    /// <summary>The token to join with, or null if the agent cannot join by itself.</summary>
    public Secret? Token { get; init; }

    /// <summary>The fingerprint of this host, or null if clone detection is disabled.</summary>
    public HostFingerprint? Fingerprint { get; init; }

    /// <summary>The host name at startup, or null if the node name is configured.</summary>
    public string? HostName { get; init; }

    /// <summary>The name of the node that this host was cloned from, or null unless the host is about to join as a new node.</summary>
    public string? ClonedFrom { get; init; }

    /// <summary>The labels saved by the join command, which apply in addition to the configured labels.</summary>
    public ImmutableSortedDictionary<string, string> SavedLabels { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public SeedAddressSource SeedAddressSource => this switch
    {
        { Seeds.Count: 0 } => SeedAddressSource.Embedded,
        _ when Settings.GetSeedAddresses("monitor.agent.seeds", DefaultSeedPort).Count > 0 => SeedAddressSource.Configured,
        _ => SeedAddressSource.Joined,
    };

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
        var startupHostName = settings.GetOptionalString("monitor.name") is null ? hostName : null;
        hostName = AgentIdentity.ResolveContainerName(data, hostName);
        var defaultName = settings.GetNodeName("monitor.name", hostName);
        var name = defaultName;
        if (settings.GetOptionalString("monitor.name") is null && SavedJoinSettings.Read(data, name) is null)
        {
            name = SavedJoinSettings.FindSingleAgentName(data) ?? name;
        }

        var joined = SavedJoinSettings.Read(data, name);
        var seeds = settings.GetSeedAddresses("monitor.agent.seeds", DefaultSeedPort);
        if (seeds.Count == 0)
        {
            seeds = joined?.Seeds ?? [];
        }

        if (seeds.Count == 0)
        {
            throw new UsageError(
                "no seed configured; specify --seed HOST:PORT if the seed runs on this host, or run "
                    + "`clustermonitor node add --address HOST` on the seed host to get a join command");
        }

        var options = new AgentOptions(seeds, name, GetLabels(settings, joined?.Labels), data, settings)
        {
            HostName = startupHostName,
            Token = GetToken(settings, data.GetAgentDirectory(name)),
            Fingerprint = DetectFingerprint(settings, hostName),
        };
        return (options with { SavedLabels = joined?.Labels ?? options.SavedLabels }).ResolveClone(defaultName).LabelHostName(defaultName);
    }

    public static AgentOptions CreateForJoin(MonitorSettings settings, string hostName, HostPort seed, JoinToken token)
    {
        var data = new DataFolder(settings.GetString("monitor.data"));
        hostName = AgentIdentity.ResolveContainerName(data, hostName);
        var name = settings.GetNodeName("monitor.name", hostName);
        var labels = GetLabels(settings);
        var options = new AgentOptions([seed], name, labels, data, settings)
        {
            Token = Secret.FromValue("--token", token.ToSecretString()),
            Fingerprint = DetectFingerprint(settings, hostName),
            SavedLabels = labels,
        };
        return options.ResolveClone(name);
    }

    /// <summary>Returns the configured token, or else the fleet token saved by the join command, if any.</summary>
    public static Secret? GetToken(MonitorSettings settings, string agentDirectory)
    {
        if (settings.GetOptionalString(TokenKey) is not { } text)
        {
            var path = Path.GetFullPath(Path.Combine(agentDirectory, AgentEnroller.TokenFileName));
            return File.Exists(path) ? Secret.TryParse($"file:{path}") : null;
        }

        if (Secret.HasReferencePrefix(text) || Path.IsPathRooted(text))
        {
            return Secret.TryParse(text)
                ?? throw new UserError($"{TokenKey}: expected a join token, env:NAME or file:/PATH") { ExitCode = ExitCodes.Usage };
        }

        return JoinToken.TryParse(text, out _, out var error)
            ? Secret.FromValue(TokenKey, text)
            : throw new UserError($"{TokenKey}: {error}") { ExitCode = ExitCodes.Usage };
    }

    /// <summary>Prevents a join under a temporary name. DHCP or a provisioning script can set the host name after startup.</summary>
    /// <exception cref="HostNameChangedException">The options must be read again.</exception>
    /// <exception cref="UserError">The host name is not set yet.</exception>
    public void VerifyHostName(string currentHostName)
    {
        if (HostName is null)
        {
            return;
        }

        if (HostName != currentHostName)
        {
            throw new HostNameChangedException($"the host name changed from {HostName} to {currentHostName}");
        }

        if (Name == "localhost")
        {
            throw new UserError("cannot join as localhost; set the host name or monitor.name");
        }
    }

    /// <summary>Returns the name of a changed value that suggests a clone but does not prove it, or null if there is none.</summary>
    public string? FindAmbiguousChange()
    {
        var directory = Data.GetAgentDirectory(Name);
        if (HostFingerprint.Read(directory) is { } saved)
        {
            return Fingerprint?.FindAmbiguousChange(saved);
        }

        var joined = new FileInfo(Path.Combine(directory, SavedJoinSettings.FileName));
        return joined.Exists
            ? Fingerprint?.FindChangeSinceJoin(Settings.GetString("monitor.agent.root"), Name, joined.LastWriteTimeUtc)
            : null;
    }

    private static HostFingerprint? DetectFingerprint(MonitorSettings settings, string hostName) =>
        settings.GetBoolean("monitor.agent.detect-clones")
            ? HostFingerprint.Detect(hostName, settings.GetString("monitor.agent.root"))
            : null;

    /// <summary>Shows on the seed that a host was renamed after it had joined by itself, for example by a boot script.</summary>
    private AgentOptions LabelHostName(string currentName)
    {
        const string Label = "hostname";
        if (Token is null || Name == currentName || Labels.ContainsKey(Label))
        {
            return this;
        }

        var labels = Labels.Add(Label, currentName);
        return Hosting.Settings.LabelParser.Validate(labels) is null ? this with { Labels = labels } : this;
    }

    /// <summary>Switches to a new node named <paramref name="newName"/> if the agent directory was copied from another host.</summary>
    /// <exception cref="UserError">This host is a clone that cannot join as a new node.</exception>
    private AgentOptions ResolveClone(string newName)
    {
        var directory = Data.GetAgentDirectory(Name);
        if (Fingerprint is null || HostFingerprint.Read(directory) is not { } original)
        {
            return this;
        }

        // Images often keep their machine ID, so a renamed host may be a clone unless its MAC addresses match.
        var isClone = Fingerprint.IsDifferentMachine(original);
        var isRenamed = NodeName.FromHostName(original.HostName) == Name && Fingerprint.HasDifferentHostName(original)
            && Fingerprint.MatchMacAddresses(original) is not true;
        if (Token is not null && newName != Name && (isClone || isRenamed))
        {
            return this with { Name = newName, ClonedFrom = Name };
        }

        if (isClone)
        {
            // The service is not restarted after a usage error, but a clone with a token can join as soon as its host name is set.
            var exitCode = Token is not null && HostName is not null ? ExitCodes.Failure : ExitCodes.Usage;
            throw new UserError(
                $"this host appears to be a clone of {Name}: its machine ID or hardware identifiers have changed. "
                    + $"Give it a unique name, delete {directory} and join again. If it is the same host, delete only "
                    + Path.Combine(directory, HostFingerprint.FileName))
            { ExitCode = exitCode };
        }

        return this;
    }
}
