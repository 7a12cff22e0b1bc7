namespace ClusterMonitor.Client.Configuration;

/// <summary>Converts the catalogs to the messages from which the browser and the dashboard build their forms.</summary>
internal static class EntryTypes
{
    /// <summary>Returns the types that the configuration store accepts for a kind, or none if the kind has no catalog.</summary>
    public static IEnumerable<ReceiverTypeInfo> Describe(string kind) => kind switch
    {
        "checks" => CheckCatalog.Types.Select(type => Describe(type.Key, type.Label, CheckSections.Arrange(type.Fields))),
        "rules" => RuleCatalog.Types.Select(type => Describe(type.Key, type.Label, type.Fields)),
        ScrapeTargetCatalog.Kind => [Describe(ScrapeTargetCatalog.UrlKey, "Prometheus endpoint", ScrapeTargetCatalog.Fields)],
        "receivers" => ChannelCatalog.Types
            .Where(type => !type.Value.AccessesSeedHost)
            .OrderBy(type => type.Key, StringComparer.Ordinal)
            .Select(type => Describe(
                type.Key,
                type.Value.Description,
                type.Value.Fields.Where(field => field.Key != ChannelCatalog.CaFileKey),
                type.Value.SupportsReports)),
        _ => [],
    };

    public static ReceiverTypeList ListReceivers() => new() { Items = { Describe("receivers") } };

    public static ReceiverFieldInfo Describe(FieldDefinition field) => new()
    {
        Key = field.Key,
        Description = field.Description,
        Required = !field.IsOptional,
        Secret = field.IsSecret,
        Label = field.Label,
        Hint = field.Hint,
        Type = field.Type.ToString().ToLowerInvariant(),
        Advanced = field.IsAdvanced,
        DefaultValue = field.Default,
        Choices =
        {
            field.Choices.Select(c => new ReceiverFieldChoice { Value = c.Value, Label = c.Label, Presets = { c.Presets } }),
        },
        Unit = field.Unit,
        DefaultDescription = field.DefaultDescription,
        WhenKey = field.Condition?.Key ?? "",
        WhenValues = { field.Condition?.Values ?? [] },
        Destination = field.IsDestination,
        Overridable = field.IsOverridable,
        Section = field.Section,
    };

    private static ReceiverTypeInfo Describe(
        string name, string label, IEnumerable<FieldDefinition> fields, bool supportsReports = false) =>
        new() { Name = name, Description = label, SupportsReports = supportsReports, Fields = { fields.Select(Describe) } };
}
