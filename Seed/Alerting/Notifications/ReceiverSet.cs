namespace ClusterMonitor.Seed.Alerting.Notifications;

/// <summary>An immutable set of receivers.</summary>
internal sealed record ReceiverSet(ImmutableSortedDictionary<string, Receiver> ByName)
{
    public const string TypeKey = "type";

    public static ReceiverSet Empty { get; } = new(ImmutableSortedDictionary.Create<string, Receiver>(StringComparer.Ordinal));

    /// <summary>The key that enables or pauses a receiver. A paused receiver is still validated and can be tested.</summary>
    public const string EnabledKey = "enabled";

    /// <summary>
    /// The key of the quiet hours block. The rule reader parses this block because quiet hours apply before a notification is created.
    /// </summary>
    public const string QuietHoursKey = "quiet";

    /// <summary>The key of the report schedule block, which is parsed by the rule reader.</summary>
    public const string ReportKey = "report";

    public const string TimeZoneKey = "zone";

    /// <summary>
    /// Marks a receiver that an operator created. Such a receiver is subject to the check egress policy and its server responses are
    /// hidden, which prevents server-side request forgery.
    /// </summary>
    public const string RestrictedKey = "restricted";

    /// <summary>Parses the <c>receivers</c> block.</summary>
    /// <exception cref="HoconException">A receiver is invalid. The message includes the location, the key and a suggested fix.</exception>
    public static ReceiverSet Read(HoconValue? receivers, ChannelDependencies dependencies) =>
        new((receivers as HoconObject ?? HoconObject.Empty).Fields
            .Where(f => f.Value is not HoconScalar { IsNull: true }) // A null value removes an inherited receiver.
            .ToImmutableSortedDictionary(
                f => f.Key, f => ReadReceiver(f.Key, f.Value, dependencies, isStored: false), StringComparer.Ordinal));

    /// <summary>
    /// Parses a receiver from the configuration store. Stored receivers cannot access the seed host's programs, files, environment or cloud
    /// metadata.
    /// </summary>
    /// <exception cref="HoconException">The receiver is invalid.</exception>
    public static Receiver ReadStored(string name, HoconObject block, ChannelDependencies dependencies) =>
        ReadReceiver(name, block, dependencies with { ActiveEgressPolicy = EgressPolicy.AllowAll }, isStored: true);

    /// <exception cref="HoconException">The value is not a Boolean.</exception>
    public static bool IsEnabled(string name, HoconObject block) =>
        new ConfigBlock(block, $"receivers.{name}").GetBoolean(EnabledKey, defaultValue: true);

    private static Receiver ReadReceiver(string name, HoconValue value, ChannelDependencies dependencies, bool isStored)
    {
        var block = value as HoconObject
            ?? throw new HoconException(
                value.Origin, $"receivers.{name} must be an object, not {value.Kind}; use {name} {{ {TypeKey} = email … }}");
        if (!NodeName.IsValid(name))
        {
            throw ConfigBlock.CreateInvalidNameError(block.Origin, $"invalid receiver name \"{name}\":", NodeName.ExpectedFormat);
        }

        var fields = new ReceiverConfigReader(name, block) { IsStored = isStored };
        var type = fields.GetString(TypeKey);
        if (!ChannelCatalog.Types.TryGetValue(type, out var channelType))
        {
            throw fields.CreateError(
                TypeKey,
                $"has invalid value \"{type}\": must be one of {string.Join(", ", ChannelCatalog.Types.Keys)}"
                    + SpellingSuggester.FormatHint(type, ChannelCatalog.Types.Keys));
        }

        if (isStored && channelType.AccessesSeedHost)
        {
            throw fields.CreateError(TypeKey, $"\"{type}\" accesses the seed host and is only allowed in the rules file");
        }

        var timeout = fields.GetDuration("timeout", TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10));
        _ = fields.GetBoolean(EnabledKey, defaultValue: true); // Only validated here. RuleSet omits paused receivers.
        var isRestricted = fields.GetBoolean(RestrictedKey, defaultValue: false);
        var channel = ChannelFactory.Create(
            type, fields, isRestricted ? dependencies with { ActiveEgressPolicy = dependencies.RestrictedEgressPolicy } : dependencies);
        _ = fields.Contains(QuietHoursKey); // Marks the key as used. It is parsed by RuleSetReader.
        var zone = fields.Contains(TimeZoneKey) ? FindZone(block) : null;
        if (fields.Contains(ReportKey) && !channelType.SupportsReports)
        {
            throw fields.CreateError(ReportKey, "is only supported for email receivers");
        }

        fields.RejectUnknownKeys();
        block.RejectSecretPlaceholders("receivers", name);
        var definition = string.Join('\n', fields.SecretFiles.Select(f => $"{f}: {GuardedFile.GetStamp(f)}").Prepend(block.ToHocon()));
        return new Receiver(name, definition, channel, channel.HandlesTimeouts ? Timeout.InfiniteTimeSpan : timeout)
        {
            SecretFiles = fields.SecretFiles,
            IsRestricted = isRestricted,
            Zone = zone ?? TimeZoneInfo.Utc,
        };
    }

    /// <summary>Ignores an invalid zone, because earlier releases accepted one on a receiver without quiet hours or a report.</summary>
    private static TimeZoneInfo? FindZone(HoconObject block) =>
        block.Find([TimeZoneKey]) is HoconScalar name && TimeZoneLookup.TryFind(name.Text, out var zone) ? zone : null;
}
