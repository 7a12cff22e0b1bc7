using System.Drawing;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Configuration.Import;

internal static partial class GrafanaThresholds
{
    /// <summary>Adds the maximum and the thresholds of a Grafana panel to a panel of a board.</summary>
    /// <param name="divisor">The number by which the values are divided to convert their unit.</param>
    /// <returns>False if the colors of the steps do not translate to a warning and a critical threshold.</returns>
    public static bool TryAdd(JsonObject result, JsonElement defaults, double divisor, bool hasThresholds)
    {
        var max = defaults.At("max").Number();
        var min = defaults.At("min").Number() ?? 0;

        // Before Grafana 6.6, the thresholds were a list of steps.
        var thresholds = defaults.At("thresholds");
        List<JsonElement> steps = hasThresholds ? [.. thresholds.At("steps").Items(), .. thresholds.Items()] : [];
        var levels = steps.ConvertAll(GetLevel);
        Set("max", max);
        if (levels.TrueForAll(level => level == 0) || levels.Distinct().Count() == 1)
        {
            return true;
        }

        var isLowerWorse = levels[0] > levels[^1];
        var isRelative = thresholds.At("mode").Text() == "percentage";
        if (!levels.SequenceEqual(isLowerWorse ? levels.OrderDescending() : levels.Order()) || (isRelative && max is null))
        {
            return false;
        }

        // A step colors its own value and those above (getActiveThreshold in Grafana's thresholds.ts). Where low values are bad, the
        // threshold is therefore just below the next step, so that a step at 1 leaves up = 1 unmarked.
        foreach (var index in Enumerable.Range(1, steps.Count - 1).Where(index => levels[index] != levels[index - 1]))
        {
            var value = steps[index].At("value").Number();
            if (isRelative)
            {
                value = min + ((max - min) * value / 100);
            }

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
                var (number, suffix) = scaled > 1 && (string?)result["unit"] == "percent" ? (scaled * 100, "%") : (scaled, "");
                result[key] = number.ToString("0.###############", CultureInfo.InvariantCulture) + suffix;
            }
        }
    }

    /// <summary>Returns 2 for red, 1 for yellow or orange, and otherwise 0.</summary>
    private static int GetLevel(JsonElement step)
    {
        var text = step.At("color").Text().ToUpperInvariant();
        if (ParseColor(text) is not { } color)
        {
            return text.EndsWith("RED", StringComparison.Ordinal) ? 2
                : text.EndsWith("YELLOW", StringComparison.Ordinal) || text.EndsWith("ORANGE", StringComparison.Ordinal) ? 1
                : 0;
        }

        // The hue is in degrees, and is 0 for gray. The reds of Grafana's palettes are between 350 and 10.
        return color.GetSaturation() < 0.3 ? 0 : color.GetHue() switch
        {
            >= 340 or < 15 => 2,
            <= 65 => 1,
            _ => 0,
        };
    }

    private static Color? ParseColor(string text)
    {
        var match = RgbColor().Match(text);
        var parts = match.Groups["hex"].Captures.Select(part => Convert.ToInt32(part.Value.PadRight(2, part.Value[0]), 16))
            .Concat(match.Groups["decimal"].Captures.Select(part => Math.Min(255, int.Parse(part.Value, CultureInfo.InvariantCulture))));
        return parts.ToList() is [var red, var green, var blue] ? Color.FromArgb(red, green, blue) : null;
    }

    [GeneratedRegex(@"\A(?:#(?<hex>[0-9A-F]{2}){3}|#(?<hex>[0-9A-F]){3}|RGBA?\((?: *(?<decimal>[0-9]{1,3}) *[,)]){3})")]
    private static partial Regex RgbColor();
}
