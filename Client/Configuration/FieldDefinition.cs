using System.Collections.Immutable;

namespace ClusterMonitor.Client.Configuration;

internal enum FieldType
{
    Text,
    Number,
    Boolean,
    Choice,

    /// <summary>A string or a list of strings.</summary>
    List,

    /// <summary>A block of names and values.</summary>
    Map,

    Duration,

    /// <summary>Name patterns and <c>LABEL=PATTERN</c> terms.</summary>
    Selector,

    /// <summary>Either a list of name patterns or a block of labels.</summary>
    Locations,

    /// <summary>A nested structure, which forms preserve but do not show.</summary>
    Block,

    /// <summary>Text that can contain line breaks.</summary>
    Multiline,

    /// <summary>One or more JSON comparisons, each either <c>PATH OP VALUE</c> or a block with these three parts.</summary>
    Comparisons,
}

internal sealed record FieldChoice(string Value, string Label)
{
    /// <summary>The values that the choice fills in, by field key.</summary>
    public Dictionary<string, string> Presets { get; init; } = [];

    public static implicit operator FieldChoice((string Value, string Label) choice) => new(choice.Value, choice.Label);
}

/// <summary>Describes a setting of a receiver, check or rule. Used to generate forms and command-line options.</summary>
/// <param name="Key">The dotted path of the value. A key that starts with <c>$</c> only controls other fields and is not stored.</param>
/// <param name="Hint">A sentence fragment that explains the value, or an empty string.</param>
internal sealed record FieldDefinition(string Key, string Label, string Hint = "")
{
    public FieldType Type { get; init; }

    public bool IsOptional { get; init; }

    /// <summary>Whether the value is write-only.</summary>
    public bool IsSecret { get; init; }

    /// <summary>
    /// Whether this is an advanced setting. Advanced settings are collapsed in forms, and commands do not prompt for them.
    /// </summary>
    public bool IsAdvanced { get; init; }

    /// <summary>The heading under which forms show an advanced setting, or an empty string.</summary>
    public string Section { get; init; } = "";

    /// <summary>The value to use if the key is not set, or an empty string if there is no default.</summary>
    public string Default { get; init; } = "";

    public ImmutableArray<FieldChoice> Choices { get; init; } = [];

    /// <summary>Describes what applies if the key is not set and there is no <see cref="Default"/>.</summary>
    public string DefaultDescription { get; init; } = "";

    /// <summary>The unit of a bare number. Forms append it to a duration, which would otherwise be read as milliseconds.</summary>
    public string Unit { get; init; } = "";

    /// <summary>The key of another field and the values for which this field applies, or null if it always applies.</summary>
    public (string Key, ImmutableArray<string> Values)? Condition { get; init; }

    /// <summary>Whether the value determines where secrets are sent. If it changes, all secrets must be entered again.</summary>
    public bool IsDestination { get; init; }

    /// <summary>Whether a rule can override the value for individual nodes.</summary>
    public bool IsOverridable { get; init; }

    /// <summary>The first segment of <see cref="Key"/>.</summary>
    public string RootKey => Key.Split('.')[0];

    /// <summary>The label, hint and allowed values on one line, for text interfaces.</summary>
    public string Description => Label
        + (Hint.Length > 0 ? $" ({Hint})" : "")
        + (Type == FieldType.Boolean ? ": on or off" : "")
        + (Choices.IsEmpty ? "" : $": {string.Join(", ", Choices.Select(choice => choice.Value))}")
        + (Default.Length > 0 ? $". Default: {Default}" : "");

    public static FieldDefinition Optional(string key, string label, string hint = "") => new(key, label, hint) { IsOptional = true };

    public static FieldDefinition Advanced(string key, string label, string hint = "") =>
        Optional(key, label, hint) with { IsAdvanced = true };

    public static FieldDefinition Secret(string key, string label, string hint = "") => new(key, label, hint) { IsSecret = true };

    public static FieldDefinition Number(string key, string label, string defaultValue, string hint = "") =>
        Advanced(key, label, hint) with { Type = FieldType.Number, Default = defaultValue };

    public static FieldDefinition Switch(string key, string label, string defaultValue) =>
        Advanced(key, label) with { Type = FieldType.Boolean, Default = defaultValue };

    public static FieldDefinition Duration(string key, string label, string defaultValue, string hint) =>
        Advanced(key, label, hint) with { Type = FieldType.Duration, Default = defaultValue };

    /// <param name="choices">The allowed values, starting with the default.</param>
    public static FieldDefinition Choice(string key, string label, params ImmutableArray<FieldChoice> choices) =>
        Optional(key, label) with { Type = FieldType.Choice, Choices = choices, Default = choices[0].Value };

    public FieldDefinition When(string key, params ImmutableArray<string> values) => this with { Condition = (key, values) };
}
