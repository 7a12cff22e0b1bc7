using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Outputs;

/// <summary>An output as the operator named it.</summary>
internal sealed record Output(string Name, IOutput Kind)
{
    private const string Key = "monitor.seed.outputs";
    private const string TypeKey = "type";

    /// <summary>Reads <c>monitor.seed.outputs { NAME { type = …, … } … }</c>.</summary>
    /// <exception cref="UserError">Names file, line, column and key, what is wrong, and what to write instead.</exception>
    public static ImmutableArray<Output> ReadAll(MonitorSettings settings, ChannelDependencies needs)
    {
        try
        {
            return [.. settings.Group("monitor.seed.outputs").Fields
                .Where(f => f.Value is not HoconScalar { IsNull: true })
                .Select(f => ReadOne(f.Key, f.Value, needs))];
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e) { ExitCode = ExitCodes.Usage };
        }
    }

    private static Output ReadOne(string name, HoconValue value, ChannelDependencies needs)
    {
        var block = value as HoconObject
            ?? throw new HoconException(value.Origin, $"{Key}.{name} is {value.Kind}; write {name} {{ {TypeKey} = rabbitmq … }}");
        if (!NodeName.IsValid(name))
        {
            throw new HoconException(block.Origin, $"\"{name}\" can't name an output: a name is {NodeName.Hint}");
        }

        var fields = new ReceiverFields(name, block, $"{Key}.{name}");
        var type = fields.Text(TypeKey);
        if (!OutputCatalog.Types.TryGetValue(type, out var read))
        {
            throw fields.Wrong(
                TypeKey, $"one of {string.Join(", ", OutputCatalog.Types.Keys)}{DidYouMean.Hint(type, OutputCatalog.Types.Keys)}");
        }

        var output = new Output(name, read(fields, needs));
        fields.NoOthers();
        return output;
    }
}
