using System.Collections.Frozen;

namespace ClusterMonitor.Client.Catalog;

/// <summary>
/// An entry of the catalog of built-in metrics, which rule validation, sentences, charts, notifications and the reference all use. Texts
/// with placeholders are expanded by <see cref="MetricTemplate"/>.
/// </summary>
/// <param name="Description">What the metric measures, without its unit.</param>
/// <param name="Unit">The unit of the value that rules evaluate. Counters are evaluated as rates.</param>
internal sealed record KnownMetric(string Name, string Description, string Unit, params string[] Attributes)
{
    public double MinValue { get; init; }
    public double MaxValue { get; init; } = double.PositiveInfinity;

    /// <summary>Gets whether the value is either 0 or 1.</summary>
    public bool IsFlag { get; private init; }

    /// <summary>Gets the display name of a series, such as <c>space used [on {mountpoint}]</c>. Defaults to the description.</summary>
    public string? Label { get; init; }

    /// <summary>Gets how a threshold reads, such as <c>a file system is {value} full</c>. Defaults to the description.</summary>
    public string? Sentence { get; init; }

    /// <summary>Gets what a value above zero means, such as <c>a job is late</c>.</summary>
    public string? WhenPositive { get; init; }

    /// <summary>Gets what a value of zero means, such as <c>an application is down</c>.</summary>
    public string? WhenZero { get; init; }

    /// <summary>Gets how attribute values read in a sentence. Other values are used as they are.</summary>
    public IReadOnlyDictionary<string, string> States { get; init; } = FrozenDictionary<string, string>.Empty;

    public static FrozenDictionary<string, KnownMetric> All { get; } =
        ((KnownMetric[])[.. HostMetricCatalog.Create(), .. ApplicationMetricCatalog.Create(), .. MonitorMetricCatalog.Create()])
        .ToFrozenDictionary(metric => metric.Name, StringComparer.Ordinal);

    /// <summary>Gets the description for use inside a sentence. Names such as TCP and PostgreSQL keep their capitalization.</summary>
    public string NounPhrase =>
        Description.Split(' ')[0].Skip(1).Any(char.IsUpper) ? Description : char.ToLowerInvariant(Description[0]) + Description[1..];

    /// <summary>Returns the unit to pass to <see cref="Quantity"/>. Flags and ratios are both reported with the unit 1.</summary>
    public static string GetFormatUnit(string? name, string unit) =>
        unit == "1" && name is not null && All.GetValueOrDefault(name) is { IsFlag: true } ? Quantity.FlagUnit : unit;

    public static KnownMetric CreateRatio(string name, string description, params string[] attributes) =>
        new(name, description, "1", attributes) { MaxValue = 1 };

    /// <param name="meaning">What the value 1 means, such as <c>a file system is read-only</c>.</param>
    public static KnownMetric CreateFlag(string name, string meaning, params string[] attributes) =>
        CreateRatio(name, $"1 if {meaning}", attributes) with { IsFlag = true, WhenPositive = meaning };
}
