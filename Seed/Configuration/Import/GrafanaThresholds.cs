using System.Text.Json;
using System.Text.Json.Nodes;

namespace ClusterMonitor.Seed.Configuration.Import;

internal static class GrafanaThresholds
{
    /// <summary>Adds the maximum and the thresholds of a Grafana panel to a panel of a board.</summary>
    /// <param name="divisor">The number by which the values are divided to convert their unit.</param>
    /// <returns>False if the colors of the steps do not translate to a warning and a critical threshold.</returns>
    public static bool TryAdd(JsonObject result, JsonElement defaults, double divisor, bool hasThresholds)
    {
        var max = defaults.At("max").Number();
        var min = defaults.At("min").Number() ?? 0;
        var steps = hasThresholds ? defaults.At("thresholds", "steps").Items() : [];
        var levels = steps.ConvertAll(GetLevel);
        Set("max", max);
        if (levels.TrueForAll(level => level == 0) || levels.Distinct().Count() == 1)
        {
            return true;
        }

        var isLowerWorse = levels[0] > levels[^1];
        var isRelative = defaults.At("thresholds", "mode").Text() == "percentage";
        if (!levels.SequenceEqual(isLowerWorse ? levels.OrderDescending() : levels.Order()) || (isRelative && max is null))
        {
            return false;
        }

        // A step colors its own value and those above (getActiveThreshold in Grafana's thresholds.ts). Where low values are bad, the
        // threshold is therefore just below the next step, so that a step at 1 leaves up = 1 unmarked.
        foreach (var index in Enumerable.Range(1, steps.Count - 1).Where(index => levels[index] != levels[index - 1]))
        {
            var value = steps[index].At("value").Number();
            value = isRelative ? min + ((max - min) * value / 100) : value;
            Set(
                Math.Max(levels[index], levels[index - 1]) == 2 ? "critical" : "warning",
                isLowerWorse ? value - (1e-9 * Math.Max(divisor, Math.Abs(value ?? 0))) : value);
        }

        if (isLowerWorse)
        {
            result["below"] = true;
        }

        return true;

        void Set(string key, double? value)
        {
            if (value / divisor is { } scaled && double.IsFinite(scaled))
            {
                result[key] = scaled.ToString("0.###############", CultureInfo.InvariantCulture);
            }
        }
    }

    /// <summary>Returns 2 for red, 1 for yellow or orange, and otherwise 0. Includes the default colors of older versions.</summary>
    private static int GetLevel(JsonElement step) => step.At("color").Text().ToUpperInvariant() switch
    {
        "#D44A3A" or "#E24D42" or "#F2495C" or "#C4162A" or "#E02F44" or "#BF1B00" => 2,
        "#EAB839" or "#EF843C" or "#FF9830" or "#FADE2A" => 1,
        var color when color.EndsWith("RED", StringComparison.Ordinal) || color.StartsWith("RGBA(245,", StringComparison.Ordinal) => 2,
        var color when color.EndsWith("YELLOW", StringComparison.Ordinal) || color.EndsWith("ORANGE", StringComparison.Ordinal)
            || color.StartsWith("RGBA(237,", StringComparison.Ordinal) => 1,
        _ => 0,
    };
}
