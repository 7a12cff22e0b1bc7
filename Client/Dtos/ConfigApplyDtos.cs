using System.Text.Json.Serialization;

namespace ClusterMonitor.Client.Dtos;

/// <param name="Unchanged">The number of entries that already had the requested content.</param>
internal sealed record ConfigApplyResultDto(IEnumerable<AppliedChangeDto> Changes, int Unchanged, bool DryRun, IEnumerable<string> Warnings)
{
    public static ConfigApplyResultDto From(ConfigApplyResult result, bool isDryRun) =>
        new(result.Changes.Select(AppliedChangeDto.From), result.UnchangedCount, isDryRun, result.Warnings);
}

/// <param name="Change"><c>created</c>, <c>changed</c> or <c>deleted</c>.</param>
/// <param name="Keys">The differences of a changed entry.</param>
internal sealed record AppliedChangeDto(string Kind, string Name, string Change, IEnumerable<KeyChangeDto> Keys)
{
    /// <summary>Gets a generated secret, such as a new token. It is returned only once.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Secret { get; init; }

    public static AppliedChangeDto From(AppliedChange change) =>
        new(change.Kind, change.Name, GetName(change.Type), change.Keys.Select(KeyChangeDto.From))
        {
            Secret = Json.NullIfEmpty(change.GeneratedSecret),
        };

    public static string GetName(AppliedChangeType type) => type switch
    {
        AppliedChangeType.Created => "created",
        AppliedChangeType.Deleted => "deleted",
        _ => "changed",
    };
}

/// <param name="Before">The previous value in HOCON, without secrets, or null if the key is new.</param>
/// <param name="After">The new value, or null if the key is removed.</param>
internal sealed record KeyChangeDto(string Key, string? Before, string? After)
{
    public static KeyChangeDto From(ConfigKeyChange change) =>
        new(change.Key, change.HasBefore ? change.Before : null, change.HasAfter ? change.After : null);
}
