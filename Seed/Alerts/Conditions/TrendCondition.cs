using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary><c>reaches = 100%, within = 24h, over = 6h</c>: a straight line through the past reaches a limit within a time.</summary>
/// <param name="Reaches">The limit, in the metric's unit.</param>
internal sealed record TrendCondition(string Metric, KeyedPatterns Attributes, double Reaches, long WithinMs, long OverMs)
    : ColumnCondition(Metric, Attributes, Sum: false)
{
    /// <summary>A trend over less than this share of <see cref="OverMs"/> is none.</summary>
    private const double LeastShare = 1 / 4.0;

    /// <summary>How much longer the time may be before a condition that was true ends: a line through noise moves.</summary>
    private const double Slack = 1.5;

    public override string DefaultText => $"{{node}}: {Metric} {{instance}} is {{value}}, {{trend}}";

    public override string ClearText => $"{{node}}: {Metric} {{instance}} is {{value}} and won't reach {{limit}} soon";

    public override double? Limit => Reaches;

    public override double Goal => Reaches;

    public override long? TrendOverMs => OverMs;

    public static TrendCondition Read(ConfigBlock fields)
    {
        var (metric, attributes, _) = ReadColumns(fields);
        var within = fields.Time("within", 24 * 3_600_000);
        var over = Math.Max(60_000, fields.Time("over", 6 * 3_600_000));
        return new TrendCondition(metric, attributes, fields.Quantity("reaches")!.Value, within, over);
    }

    public override Condition WithThreshold(double threshold, double? clear) => this with { Reaches = threshold };

    public override bool? Test(in ColumnReading reading)
    {
        if (!reading.TrendMoved && !reading.WasTrue)
        {
            return false;
        }

        var trend = reading.Trend!;
        return double.IsNaN(reading.Value) || trend.SpanMs < OverMs * LeastShare
            ? null
            : trend.SecondsTo(Reaches, reading.Value) <= WithinMs / 1000.0 * (reading.WasTrue ? Slack : 1);
    }
}
