using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Conditions;

/// <summary>
/// <c>above = 90%, clear = 85%</c>, or <c>below</c>: a gauge's value or a counter's rate per second is past a limit, until it is back
/// at another one.
/// </summary>
/// <param name="Threshold">It becomes true past this value.</param>
/// <param name="Clear">It ends when the value is back at this one.</param>
internal record ThresholdCondition(string Metric, KeyedPatterns Attributes, bool Sum, bool Above, double Threshold, double Clear)
    : ColumnCondition(Metric, Attributes, Sum)
{
    public override string DefaultText => $"{{node}}: {Metric} {{instance}} is {{value}} (limit {{limit}})";

    public override string ClearText => $"{{node}}: {Metric} {{instance}} is back at {{value}}";

    public override double? Limit => Threshold;

    public static ThresholdCondition Read(ConfigBlock fields)
    {
        var (metric, attributes, sum) = ReadColumns(fields);
        var above = fields.Has("above");
        var threshold = fields.Quantity(above ? "above" : "below")!.Value;
        return new ThresholdCondition(metric, attributes, sum, above, threshold, ReadClear(fields, above, threshold));
    }

    public static double ReadClear(ConfigBlock fields, bool above, double threshold)
    {
        var clear = fields.Quantity("clear") ?? threshold;
        return above == (clear <= threshold) || clear == threshold
            ? clear
            : throw fields.Problem(
                "clear", $"must be {(above ? "below" : "above")} the limit, or the alert would end and start at the same value");
    }

    public override Condition WithThreshold(double threshold, double? clear) =>
        this with { Threshold = threshold, Clear = clear ?? ClearFor(threshold) };

    /// <summary>
    /// The value of <see cref="Clear"/> for another threshold. The margin stays the same, but shrinks in proportion with a smaller
    /// threshold: otherwise it could pass zero, and the alert would never end.
    /// </summary>
    public double ClearFor(double threshold)
    {
        var scale = Math.Abs(threshold) < Math.Abs(Threshold) ? Math.Abs(threshold / Threshold) : 1;
        return threshold + ((Clear - Threshold) * scale);
    }

    public override bool? Test(in ColumnReading reading) => Test(reading.Value, reading.WasTrue);

    /// <summary>Whether a value makes it true; null: there is no value.</summary>
    public bool? Test(double value, bool wasTrue)
    {
        var limit = wasTrue ? Clear : Threshold;
        return double.IsNaN(value) ? null : Above ? value > limit : value < limit;
    }
}
