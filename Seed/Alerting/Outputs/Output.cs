using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;

namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <summary>A named output from the configuration.</summary>
internal sealed record Output(string Name, IOutput Destination)
{
    private const string ConfigPath = "monitor.seed.outputs";
    private const string TypeKey = "type";

    /// <summary>Loads the outputs configured in <c>monitor.seed.outputs</c>.</summary>
    /// <exception cref="UserError">The configuration is invalid. The message includes the location and key of the error.</exception>
    public static ImmutableArray<Output> LoadAll(MonitorSettings settings, ChannelDependencies dependencies)
    {
        try
        {
            return [.. settings.GetObject("monitor.seed.outputs").Fields
                .Where(f => f.Value is not HoconScalar { IsNull: true })
                .Select(f => Load(f.Key, f.Value, isStored: false, dependencies))];
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e) { ExitCode = ExitCodes.Usage };
        }
    }

    /// <summary>
    /// Loads an output. Only admins can store outputs, so stored outputs use the same egress policy as receivers created by an admin.
    /// </summary>
    /// <exception cref="HoconException">The definition is invalid.</exception>
    public static Output Load(SharedEntry entry, ChannelDependencies dependencies) => Load(
        entry.Name,
        entry.Body,
        entry.IsStored,
        entry.IsStored ? dependencies with { ActiveEgressPolicy = EgressPolicy.AllowAll } : dependencies);

    private static Output Load(string name, HoconValue value, bool isStored, ChannelDependencies dependencies)
    {
        var block = value as HoconObject
            ?? throw new HoconException(
                value.Origin, $"{ConfigPath}.{name} must be an object, not {value.Kind}; use {name} {{ {TypeKey} = rabbitmq … }}");
        if (!NodeName.IsValid(name))
        {
            throw ConfigBlock.CreateInvalidNameError(block.Origin, $"invalid output name \"{name}\":", NodeName.ExpectedFormat);
        }

        var fields = new ReceiverConfigReader(
            name, block, $"{(isStored ? SharedKinds.Outputs : ConfigPath)}.{name}")
        { IsStored = isStored };
        var type = fields.GetString(TypeKey);
        if (!OutputCatalog.Factories.TryGetValue(type, out var factory))
        {
            throw fields.CreateError(
                TypeKey,
                $"has invalid value \"{type}\": must be one of {string.Join(", ", OutputCatalog.Factories.Keys)}"
                    + SpellingSuggester.FormatHint(type, OutputCatalog.Factories.Keys));
        }

        var output = new Output(name, factory(fields, dependencies));
        block.RejectSecretPlaceholders("outputs", name);
        fields.RejectUnknownKeys();
        return output;
    }
}
