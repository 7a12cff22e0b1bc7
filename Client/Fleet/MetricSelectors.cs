namespace ClusterMonitor.Client;

/// <summary>Metrics as people write them: <c>system.disk.io{device=sda}</c>.</summary>
internal static class MetricSelectors
{
    /// <summary>A metric with its attributes: those in braces behind its name, or else those of the options.</summary>
    /// <exception cref="UsageError">An attribute is not KEY=VALUE, or the name is a pattern.</exception>
    public static MetricSelector Parse(string metric, IEnumerable<string> attributes)
    {
        var name = metric;
        var from = "--attr";
        if (metric.EndsWith('}') && metric.IndexOf('{', StringComparison.Ordinal) is var brace and > 0)
        {
            name = metric[..brace];
            from = "an attribute of " + metric[..brace];
            attributes = metric[(brace + 1)..^1].Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        }

        if (name.AsSpan().ContainsAny("*?"))
        {
            throw new UsageError(
                $"\"{name}\" is no metric: * works only in names of nodes; name each metric in full, as `NodeAgent sample` prints them");
        }

        var selector = new MetricSelector { Metric = name };
        foreach (var text in attributes)
        {
            if (!Labels.TryParse(text, out var attribute, out var problem))
            {
                throw new UsageError($"{from} is \"{text}\"; it {problem}");
            }

            selector.Attributes[attribute.Key] = attribute.Value;
        }

        return selector;
    }

    /// <summary><c>device=eth0 direction=receive</c>.</summary>
    public static string Attributes(MetricSelector? selector) => Pairs(selector?.Attributes ?? []);

    /// <summary>Labels or attributes as one text: <c>rack=a5 role=web</c>.</summary>
    public static string Pairs(IEnumerable<KeyValuePair<string, string>> map) =>
        string.Join(' ', map.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"{a.Key}={a.Value}"));
}
