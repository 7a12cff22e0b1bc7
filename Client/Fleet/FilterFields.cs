namespace ClusterMonitor.Client.Fleet;

/// <summary>Describes what the items of a filter can be selected by.</summary>
/// <param name="Noun">The singular noun for an item.</param>
/// <param name="States">The states as lists show them.</param>
/// <param name="Usage">The end of the error for an unknown field.</param>
/// <param name="GetLabelKeys">Returns the keys that an item has for <c>KEY=VALUE</c> terms.</param>
internal sealed record FilterFields<T>(string Noun, string[] States, string Usage, Func<T, IEnumerable<string>> GetLabelKeys)
{
    /// <summary>Gets the names that JSON output has for states, where they differ.</summary>
    public string[] StateAliases { get; init; } = ["expected-off"];

    /// <summary>Gets the fields that take a value after a colon, other than the state and the version.</summary>
    public string[] TextFields { get; init; } = [];

    /// <summary>Gets the fields that can be compared with a number.</summary>
    public Func<string, bool> IsComparable { get; init; } = static _ => false;
}
