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

/// <param name="Action"><c>pause</c>, <c>resume</c>, <c>label</c> or <c>remove</c>.</param>
/// <param name="Labels">The labels to set. An empty value removes the label.</param>
/// <param name="Group">The group to set. An empty value removes the group.</param>
internal sealed record ChangeChecksRequest(string[]? Names, string? Action, Dictionary<string, string>? Labels, string? Group);

/// <param name="Changed">The names of the changed or removed checks.</param>
/// <param name="Errors">The reason for each check that could not be changed, by name.</param>
internal sealed record ChangedChecksDto(IEnumerable<string> Changed, Dictionary<string, string> Errors, IEnumerable<string> Warnings)
{
    public static ChangedChecksDto From(ConfigApplyResult result) => new(
        result.Changes.Select(change => change.Name),
        result.Errors.ToDictionary(error => error.Name, error => error.Refusal.Text),
        result.Warnings);
}
