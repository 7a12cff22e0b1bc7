using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary><c>absent = on</c>: no column that fits has a value, though the node reports.</summary>
internal sealed record AbsenceCondition(string Metric, KeyedPatterns Attributes) : ColumnCondition(Metric, Attributes, Sum: true)
{
    public override string DefaultText => $"{{node}} reports no {Subject}";

    public override string ClearText => $"{{node}} reports {Subject} again";

    public override bool IsAboutAbsence => true;

    /// <summary>The metric with the attributes that the rule selects. Braces are doubled, as this is part of a text template.</summary>
    private string Subject => (Attributes.Keys.Any() ? $"{Metric} ({Attributes})" : Metric)
        .Replace("{", "{{", StringComparison.Ordinal)
        .Replace("}", "}}", StringComparison.Ordinal);

    public static AbsenceCondition Read(ConfigBlock fields)
    {
        var (metric, attributes, _) = ReadColumns(fields);
        return fields.Flag("absent", ifAbsent: false)
            ? new AbsenceCondition(metric, attributes)
            : throw fields.Problem("absent", "must be on, or not be there");
    }

    public override bool? Test(in ColumnReading reading) => !reading.IsThere;
}
