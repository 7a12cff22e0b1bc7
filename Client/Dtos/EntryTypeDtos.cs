using System.Text.Json.Serialization;

namespace ClusterMonitor.Client.Dtos;

internal sealed record ReceiverTypeDto(string Name, string Description, bool SupportsReports, IEnumerable<FieldDto> Fields)
{
    public static ReceiverTypeDto From(ReceiverTypeInfo type) =>
        new(type.Name, type.Description, type.SupportsReports, type.Fields.Select(FieldDto.From));
}

/// <param name="Name">The key that selects the type of a check or rule.</param>
internal sealed record EntryTypeDto(string Name, string Description, IEnumerable<FieldDto> Fields)
{
    public static EntryTypeDto From(ReceiverTypeInfo type) => new(type.Name, type.Description, type.Fields.Select(FieldDto.From));
}

/// <summary>A serialized <see cref="Configuration.FieldDefinition"/>. Properties that receivers do not use are omitted if unset.</summary>
/// <param name="Type">The name of a <see cref="Configuration.FieldType"/> in lowercase.</param>
/// <param name="Default">The value to use if the key is not set.</param>
internal sealed record FieldDto(
    string Key,
    string Label,
    string? Hint,
    string Type,
    bool Required,
    bool Secret,
    bool Advanced,
    string? Default,
    IEnumerable<FieldChoiceDto> Choices)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Unit { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DefaultDescription { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FieldConditionDto? When { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Destination { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Overridable { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Section { get; init; }

    public static FieldDto From(ReceiverFieldInfo field) => new(
        field.Key,
        field.Label,
        Json.NullIfEmpty(field.Hint),
        field.Type,
        field.Required,
        field.Secret,
        field.Advanced,
        Json.NullIfEmpty(field.DefaultValue),
        field.Choices.Select(c => new FieldChoiceDto(c.Value, c.Label) { Presets = c.Presets.Count > 0 ? c.Presets : null }))
    {
        Unit = Json.NullIfEmpty(field.Unit),
        DefaultDescription = Json.NullIfEmpty(field.DefaultDescription),
        When = field.WhenKey.Length > 0 ? new FieldConditionDto(field.WhenKey, field.WhenValues) : null,
        Destination = field.Destination,
        Overridable = field.Overridable,
        Section = Json.NullIfEmpty(field.Section),
    };
}

internal sealed record FieldChoiceDto(string Value, string Label)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Presets { get; init; }
}

internal sealed record FieldConditionDto(string Key, IEnumerable<string> Values);

/// <param name="Text">The suggested field value, or an empty string if there is no suggestion.</param>
internal sealed record SuggestionDto(string Text);
