namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>A likely mistake in a value of a rules file or a stored rule.</summary>
/// <param name="Text">The message, which starts with the path of the value.</param>
/// <param name="Detail">The message without the path.</param>
internal sealed record RuleWarning(HoconOrigin Origin, string Text, string Detail)
{
    /// <summary>Gets whether the value is refused as input. A rule that already has it stays in effect, with a seed problem.</summary>
    public bool IsError { get; init; }

    public static RuleWarning ForKey(HoconValue value, string path, string detail) => new(value.Origin, $"{path}: {detail}", detail);

    /// <param name="problem">The text that follows the value, such as "but the metric never exceeds 100%".</param>
    public static RuleWarning ForValue(HoconScalar value, string path, string problem) =>
        new(value.Origin, $"{path} is {value.Text}, {problem}", $"the value is {value.Text}, {problem}");

    /// <summary>Creates a warning that depends on the nodes, and therefore has no position in a file.</summary>
    /// <param name="key">The key within the rule, or an empty string for the whole rule.</param>
    public static FieldWarning ForRule(string name, string key, string detail) => new()
    {
        Text = $"rules.{HoconPath.Render(key.Length > 0 ? [name, key] : [name])}: {detail}",
        Field = key,
        Detail = detail,
    };

    public override string ToString() => $"{Origin}: {Text}";
}
