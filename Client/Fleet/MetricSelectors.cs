namespace ClusterMonitor.Client.Fleet;

/// <summary>Parses and formats metric selectors such as <c>system.disk.io{device=sda}</c>.</summary>
internal static class MetricSelectors
{
    /// <summary>Parses a metric selector. Attributes in braces take precedence over <paramref name="attributes"/>.</summary>
    /// <exception cref="UsageError">An attribute is not in KEY=VALUE format, or the name contains a wildcard.</exception>
    public static MetricSelector Parse(string metric, IEnumerable<string> attributes)
    {
        var name = metric;
        var source = "--attr";
        if (metric.EndsWith('}') && metric.IndexOf('{', StringComparison.Ordinal) is var braceIndex and > 0)
        {
            name = metric[..braceIndex];
            source = "an attribute of " + metric[..braceIndex];
            attributes = metric[(braceIndex + 1)..^1].Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        }

        if (name.AsSpan().ContainsAny("*?"))
        {
            throw new UsageError(
                $"invalid metric \"{name}\": wildcards are only supported in node names; "
                    + $"use the full metric name as printed by `clustermonitor agent sample`");
        }

        var selector = new MetricSelector { Metric = name };
        foreach (var text in attributes)
        {
            if (!LabelParser.TryParse(text, out var attribute, out var error))
            {
                throw new UsageError($"invalid value \"{text}\" for {source}: {error}");
            }

            selector.Attributes[attribute.Key] = attribute.Value;
        }

        return selector;
    }

    /// <summary>
    /// Parses a metric selector whose name can be a shorthand such as <c>cpu</c>. Empty braces, as in <c>load{}</c>, select a custom metric
    /// that has the name of a shorthand.
    /// </summary>
    public static MetricSelector ParseWithShorthands(string metric, IEnumerable<string> attributes)
    {
        var selector = Parse(metric, attributes);
        if (!metric.EndsWith("{}", StringComparison.Ordinal) && SummaryColumn.Find(selector.Metric) is { } column)
        {
            selector.Metric = column.Metric;
            if (column.Attribute is var (key, value))
            {
                selector.Attributes.TryAdd(key, value);
            }
        }

        return selector;
    }

    /// <summary>Formats the attributes of a selector, for example <c>device=eth0 direction=receive</c>.</summary>
    public static string FormatAttributes(MetricSelector? selector) => FormatPairs(selector?.Attributes ?? []);

    /// <summary>Formats labels or attributes sorted by key, for example <c>rack=a5 role=web</c>.</summary>
    public static string FormatPairs(IEnumerable<KeyValuePair<string, string>> map) =>
        string.Join(' ', map.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"{a.Key}={a.Value}"));
}
