namespace ClusterMonitor.Seed.Configuration;

/// <summary>Describes the receiver types and settings that the configuration store accepts.</summary>
internal static class StorableReceiverTypes
{
    public static ReceiverTypeList List() => new()
    {
        Items =
        {
            ChannelCatalog.Types
                .Where(type => !type.Value.AccessesSeedHost)
                .OrderBy(type => type.Key, StringComparer.Ordinal)
                .Select(type => new ReceiverTypeInfo
                {
                    Name = type.Key,
                    Description = type.Value.Description,
                    SupportsReports = type.Value.SupportsReports,
                    Fields = { type.Value.Fields.Where(field => field.Key != ChannelCatalog.CaFileKey).Select(Describe) },
                }),
        },
    };

    private static ReceiverFieldInfo Describe(ChannelField field) => new()
    {
        Key = field.Key,
        Description = field.Description,
        Required = !field.IsOptional,
        Secret = field.IsSecret,
        Label = field.Label,
        Hint = field.Hint,
        Type = field.Type switch
        {
            ChannelFieldType.Number => "number",
            ChannelFieldType.Boolean => "boolean",
            ChannelFieldType.Choice => "choice",
            ChannelFieldType.List => "list",
            ChannelFieldType.Map => "map",
            _ => "text",
        },
        Advanced = field.IsAdvanced,
        DefaultValue = field.Default,
        Choices = { field.Choices.Select(choice => new ReceiverFieldChoice { Value = choice.Value, Label = choice.Label }) },
    };
}
