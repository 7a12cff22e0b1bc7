using System.Collections.Immutable;

namespace ClusterMonitor.Client.Configuration;

internal enum ChannelFieldType
{
    Text,
    Number,
    Boolean,
    Choice,

    /// <summary>A string or a list of strings.</summary>
    List,

    /// <summary>A block of names and values.</summary>
    Map,
}

/// <summary>Describes a channel setting. Used to generate the command-line options and the receiver forms.</summary>
/// <param name="Hint">A sentence fragment that explains the value, or an empty string.</param>
internal sealed record ChannelField(string Key, string Label, string Hint = "")
{
    public ChannelFieldType Type { get; init; }

    public bool IsOptional { get; init; }

    /// <summary>Whether the value is write-only.</summary>
    public bool IsSecret { get; init; }

    /// <summary>
    /// Whether this is an advanced setting. Advanced settings are collapsed in forms, and commands do not prompt for them.
    /// </summary>
    public bool IsAdvanced { get; init; }

    /// <summary>The value to use if the key is not set, or an empty string if there is no default.</summary>
    public string Default { get; init; } = "";

    public ImmutableArray<(string Value, string Label)> Choices { get; init; } = [];

    /// <summary>The label, hint and allowed values on one line, for text interfaces.</summary>
    public string Description => Label
        + (Hint.Length > 0 ? $" ({Hint})" : "")
        + (Type == ChannelFieldType.Boolean ? ": on or off" : "")
        + (Choices.IsEmpty ? "" : $": {string.Join(", ", Choices.Select(choice => choice.Value))}")
        + (Default.Length > 0 ? $". Default: {Default}" : "");
}
