using ClusterMonitor.Seed.Alerts.Notify.Channels;

namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>All receivers of the operator's file. Immutable: a reload makes another.</summary>
internal sealed record ReceiverSet(ImmutableSortedDictionary<string, Receiver> ByName)
{
    public const string TypeKey = "type";

    public static ReceiverSet Empty { get; } = new(ImmutableSortedDictionary.Create<string, Receiver>(StringComparer.Ordinal));

    /// <summary>Key of a block that the rules' reader reads: when to be quiet is decided before a notification is made.</summary>
    public const string QuietKey = "quiet";

    /// <summary>Key of a block about reports, and of the time zone for them and quiet hours; read there too.</summary>
    public const string ReportKey = "report";

    public const string ZoneKey = "zone";

    /// <summary>
    /// Key of a receiver that an operator sent over a link. It goes only where checks may, and nobody reads what its server answers: or
    /// the operator would see what only the seed's machine may.
    /// </summary>
    public const string RestrictedKey = "restricted";

    /// <summary>Reads <c>receivers { NAME { type = …, … } … }</c>.</summary>
    /// <exception cref="HoconException">Names file, line, column and key, what is wrong, and what to write instead.</exception>
    public static ReceiverSet Read(HoconValue? receivers, ChannelDependencies needs) =>
        new((receivers as HoconObject ?? HoconObject.Empty).Fields
            .Where(f => f.Value is not HoconScalar { IsNull: true }) // so a file that is layered over another takes a receiver away
            .ToImmutableSortedDictionary(f => f.Key, f => ReadOne(f.Key, f.Value, needs), StringComparer.Ordinal));

    private static Receiver ReadOne(string name, HoconValue value, ChannelDependencies needs)
    {
        var block = value as HoconObject
            ?? throw new HoconException(value.Origin, $"receivers.{name} is {value.Kind}; write {name} {{ {TypeKey} = email … }}");
        if (!NodeName.IsValid(name))
        {
            throw new HoconException(block.Origin, $"\"{name}\" can't name a receiver: a name is {NodeName.Hint}");
        }

        var fields = new ReceiverFields(name, block) { UnsavedSecrets = needs.UnsavedSecrets };
        var type = fields.Text(TypeKey);
        if (!ChannelCatalog.Types.TryGetValue(type, out var channelType))
        {
            throw fields.Wrong(
                TypeKey, $"one of {string.Join(", ", ChannelCatalog.Types.Keys)}{DidYouMean.Hint(type, ChannelCatalog.Types.Keys)}");
        }

        var patience = fields.Duration("timeout", TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10));
        var isRestricted = fields.Flag(RestrictedKey, ifAbsent: false);
        var channel = channelType.Read(fields, isRestricted ? needs with { Limit = needs.Reach } : needs);
        _ = fields.Has(QuietKey) | fields.Has(ZoneKey); // read by RuleSetReader
        if (fields.Has(ReportKey) && channel is not EmailChannel)
        {
            throw fields.Problem(ReportKey, "is for receivers of type email: others take no reports");
        }

        fields.NoOthers();
        var definition = string.Join('\n', fields.SecretFiles.Select(f => $"{f}: {FileStamp.Of(f)}").Prepend(block.ToHocon()));
        return new Receiver(name, definition, channel, channel.KeepsTime ? Timeout.InfiniteTimeSpan : patience)
        {
            SecretFiles = fields.SecretFiles,
            IsRestricted = isRestricted,
        };
    }
}
