using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Conditions;

/// <summary>
/// The <c>above</c> or <c>below</c> condition, which compares a gauge value or per-second counter rate with a threshold, using hysteresis.
/// </summary>
/// <param name="Threshold">The value beyond which the condition becomes true.</param>
/// <param name="ClearThreshold">The value at which the condition becomes false again.</param>
internal record ThresholdCondition(string Metric, KeyedPatterns Attributes, bool Sum, bool Above, double Threshold, double ClearThreshold)
    : SeriesCondition(Metric, Attributes, Sum)
{
    public const string AverageKey = "average";
    public const long MinAverageMs = 2_000;

    private const long MaxAverageMs = 86_400_000;

    /// <summary>The window of the moving average that is compared with the threshold, or 0 to compare each sample.</summary>
    public long AverageMs { get; init; }

    public override string DefaultText =>
        $"{SubjectTemplate} {(AverageMs > 0 ? "averaged {value} over {window}" : "is {value}")} (threshold {{limit}})";

    public override string DefaultResolvedText =>
        $"{SubjectTemplate} recovered to {{value}}{(AverageMs > 0 ? " ({window} average)" : "")}";

    public override double? ThresholdValue => Threshold;

    public static ThresholdCondition Read(ConfigBlock fields)
    {
        var (metric, attributes, sum) = ReadSeriesSelector(fields);
        var above = fields.Contains("above");
        var threshold = fields.ReadQuantity(above ? "above" : "below")!.Value;
        return new ThresholdCondition(metric, attributes, sum, above, threshold, ReadClearThreshold(fields, above, threshold))
        {
            AverageMs = ReadAverageMs(fields) ?? 0,
            SkipsReadOnly = fields.GetBoolean(SkipReadOnlyKey, defaultValue: false),
        };
    }

    /// <summary>Returns the window, 0 if averaging is turned off, or null if the key is not set.</summary>
    public static long? ReadAverageMs(ConfigBlock fields)
    {
        fields.RejectMissingUnit(AverageKey, TimeSpan.FromSeconds(2), TimeSpan.FromDays(1));
        return fields.GetValue<long>(AverageKey, TryParseAverage, "a duration from 2s to 1d, such as 5m, or off");
    }

    public static double ReadClearThreshold(ConfigBlock fields, bool above, double threshold)
    {
        var clear = fields.ReadQuantity("clear") ?? threshold;
        if (above ? clear > threshold : clear < threshold)
        {
            var side = above ? "at or below" : "at or above";
            throw fields.CreateError(
                "clear", $"must be {side} the threshold; otherwise the same value would both fire and resolve the alert");
        }

        return clear;
    }

    public override Condition WithThreshold(double threshold, double? clear) =>
        this with { Threshold = threshold, ClearThreshold = clear ?? GetClearThreshold(threshold) };

    /// <summary>
    /// Returns the value of <see cref="ClearThreshold"/> for a different threshold. The hysteresis margin is preserved, except that it is
    /// scaled down for smaller thresholds. Otherwise, the clear threshold could cross zero and the alert would never resolve.
    /// </summary>
    public double GetClearThreshold(double threshold) => GetClearThreshold(Threshold, ClearThreshold, threshold);

    /// <inheritdoc cref="GetClearThreshold(double)"/>
    public static double GetClearThreshold(double threshold, double clear, double newThreshold)
    {
        var scale = Math.Abs(newThreshold) < Math.Abs(threshold) ? Math.Abs(newThreshold / threshold) : 1;
        return newThreshold + ((clear - threshold) * scale);
    }

    public override bool? Evaluate(in SeriesReading reading) => Evaluate(reading.Value, reading.WasTrue);

    /// <summary>Returns the result of the condition for a value, or null if the value is NaN.</summary>
    public bool? Evaluate(double value, bool wasTrue)
    {
        var activeThreshold = wasTrue ? ClearThreshold : Threshold;
        return double.IsNaN(value) ? null : Above ? value > activeThreshold : value < activeThreshold;
    }

    private static bool TryParseAverage(string text, out long windowMs)
    {
        var isDuration = HoconUnits.TryDuration(text, out var duration);
        windowMs = isDuration ? (long)duration.TotalMilliseconds : 0;
        return isDuration ? windowMs is 0 or (>= MinAverageMs and <= MaxAverageMs) : text is "off" or "false" or "no";
    }
}
