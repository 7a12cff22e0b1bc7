namespace ClusterMonitor.Seed.Nodes.History;

/// <summary>A question that has no answer as it was asked.</summary>
internal sealed class QueryRefusedException(QueryRefused refusal) : Exception(refusal.Text)
{
    /// <summary>The answer for the asker.</summary>
    public QueryRefused Refusal { get; } = refusal;

    /// <summary>A refusal in words.</summary>
    public static QueryRefusedException Because(QueryRefusal reason, string text) => new(new QueryRefused { Reason = reason, Text = text });
}

/// <summary>
/// Finds the columns of a schema for a selector, and whether to sum them. Missing attributes get the usual
/// meaning: CPU is busy in total, a utilisation is the used part, I/O is the sum over devices. Pure.
/// </summary>
internal static class SeriesPlan
{
    private const string Cpu = "system.cpu.utilization";

    private static readonly string[] Additive =
    [
        "system.network.", "system.disk.io", "system.disk.operations", "system.disk.merged", "system.paging.operations",
        "system.paging.faults", "container.disk.io", "systemd.unit.disk.io",
    ];

    /// <summary>
    /// Attributes that name what a column belongs to. Such things come and go, so a selector has to choose one even if it is alone.
    /// </summary>
    private static readonly string[] Owners = ["container", "unit"];

    /// <summary>The columns whose sum answers the selector; none if this schema does not have it.</summary>
    /// <exception cref="QueryRefusedException">More than one set of attributes fits, and their sum would mean nothing.</exception>
    public static int[] Columns(MetricSchema schema, MetricSelector selector)
    {
        var fitting = Enumerable.Range(0, schema.Count)
            .Where(i => Fits(schema.Descriptors[i], selector) && !IsReplaced(schema, i))
            .ToList();
        return TryNarrow(schema, key => !selector.Attributes.ContainsKey(key), ref fitting)
            ? [.. fitting]
            : throw Ambiguous(schema, selector, fitting);
    }

    /// <summary>Whether some selector may add up several columns of this metric.</summary>
    public static bool CanBeSummed(MetricDescriptor metric) => metric.Name == Cpu || IsAdditive(metric);

    /// <summary>Narrows the columns that match a selector to those that answer it. Returns false if the selector is ambiguous.</summary>
    /// <param name="isOmitted">Whether the selector omits an attribute.</param>
    /// <param name="fitting">Replaced by the columns to add up, or by the candidates of an ambiguous selector.</param>
    public static bool TryNarrow(MetricSchema schema, Func<string, bool> isOmitted, ref List<int> fitting)
    {
        string? Of(int column, string key) => schema.Descriptors[column].Attribute(key);

        if (fitting is [var first, ..] && Owners.Any(owner => isOmitted(owner) && Of(first, owner) is not null))
        {
            return false;
        }

        if (fitting.Count <= 1)
        {
            return true;
        }

        if (schema.Descriptors[fitting[0]].Name == Cpu)
        {
            fitting = isOmitted("cpu") && fitting.Any(i => Of(i, "cpu") is null) ? [.. fitting.Where(i => Of(i, "cpu") is null)] : fitting;
            if (!isOmitted("state") || fitting.Select(i => Of(i, "cpu")).Distinct().Count() != 1)
            {
                return fitting.Count == 1;
            }

            fitting = [.. fitting.Where(i => Of(i, "state") is not ("idle" or "iowait"))];
            return true;
        }

        if (isOmitted("state") && fitting.Any(i => Of(i, "state") == "used"))
        {
            fitting = [.. fitting.Where(i => Of(i, "state") == "used")];
        }

        if (!IsAdditive(schema.Descriptors[fitting[0]]))
        {
            return fitting.Count == 1;
        }

        // Loopback is no traffic.
        var outside = isOmitted("device") ? fitting.Where(i => Of(i, "device") != "lo").ToList() : fitting;
        fitting = outside.Count > 0 ? outside : fitting;
        return true;
    }

    /// <summary>The unit of a metric's points.</summary>
    public static string Unit(MetricDescriptor metric) =>
        metric.Kind != MetricKind.Counter ? metric.Unit : metric.Unit == "s" ? "1" : metric.Unit + "/s";

    /// <summary>Refuses selectors that no schema knows.</summary>
    /// <exception cref="QueryRefusedException">The metric, or a metric with these attributes, is unknown.</exception>
    public static MetricDescriptor FirstFitting(IReadOnlyCollection<MetricSchema> schemas, MetricSelector selector)
    {
        var all = schemas.SelectMany(s => s.Descriptors.Where((_, column) => !IsReplaced(s, column))).ToList();
        if (all.FirstOrDefault(d => Fits(d, selector)) is { } found)
        {
            return found;
        }

        var named = all.Where(d => d.Name == selector.Metric).Distinct().ToList();
        if (named.Count > 0)
        {
            var refusal = Refusal(QueryRefusal.UnknownMetric, $"no {selector.Metric} with {Words(selector)} on this node", named);
            throw new QueryRefusedException(refusal);
        }

        var near = schemas.SelectMany(s => s.Descriptors.Where((_, column) => !s.Rates.IsRate(column)))
            .Select(d => d.Name).Distinct().Where(n => IsNear(n, selector.Metric)).Order(StringComparer.Ordinal).Take(5).ToList();
        var hint = near.Count > 0 ? $"; it has {string.Join(", ", near)}" : "";
        throw QueryRefusedException.Because(QueryRefusal.UnknownMetric, $"this node has no metric '{Shown(selector.Metric)}'{hint}");
    }

    private static QueryRefusedException Ambiguous(MetricSchema schema, MetricSelector selector, List<int> fitting)
    {
        var text = fitting.Count == 1
            ? $"{selector.Metric} needs its attribute: choose it with --attr"
            : $"{selector.Metric} has {fitting.Count} sets of attributes that fit, and their sum means nothing: choose one with --attr";
        return new QueryRefusedException(Refusal(QueryRefusal.Ambiguous, text, fitting.Select(i => schema.Descriptors[i])));
    }

    private static QueryRefused Refusal(QueryRefusal reason, string text, IEnumerable<MetricDescriptor> choices)
    {
        var refusal = new QueryRefused { Reason = reason, Text = text };
        foreach (var choice in choices.Take(200))
        {
            var selector = new MetricSelector { Metric = choice.Name };
            foreach (var (key, value) in choice.Attributes)
            {
                selector.Attributes[key] = value;
            }

            refusal.Choices.Add(selector);
        }

        return refusal;
    }

    // When a custom metric gets another type or unit, older agents keep its old column for an hour, directly before the new one.
    private static bool IsReplaced(MetricSchema schema, int column) => column + 1 < schema.Count
        && schema.Descriptors[column].Name == schema.Descriptors[column + 1].Name
        && schema.Descriptors[column].Attributes.AsSpan().SequenceEqual(schema.Descriptors[column + 1].Attributes.AsSpan());

    // The root of Windows is its system drive, so that a question about "/" has an answer from every machine.
    private static bool IsRoot(string key, string wanted, string? mountpoint) =>
        key == "mountpoint" && wanted == "/" && mountpoint == @"C:\";

    private static bool Fits(MetricDescriptor metric, MetricSelector selector)
    {
        if (metric.Name != selector.Metric)
        {
            return false;
        }

        foreach (var (key, value) in selector.Attributes)
        {
            if (metric.Attribute(key) is var own && own != value && !IsRoot(key, value, own))
            {
                return false;
            }
        }

        return true;
    }

    // The time a disk was busy is a share of each disk's own second, so it does not add up.
    private static bool IsAdditive(MetricDescriptor metric) =>
        metric.Kind == MetricKind.Counter && metric.Name != "system.disk.io_time"
            && Additive.Any(p => metric.Name.StartsWith(p, StringComparison.Ordinal));

    private static bool IsNear(string name, string asked)
    {
        var parts = asked.Split('.', StringSplitOptions.RemoveEmptyEntries);
        return parts.Length > 0 && parts.Any(p => p.Length > 2 && p != "system" && name.Contains(p, StringComparison.OrdinalIgnoreCase));
    }

    private static string Words(MetricSelector selector) =>
        string.Join(", ", selector.Attributes.Select(a => $"{Shown(a.Key)}={Shown(a.Value)}"));

    private static string Shown(string text)
    {
        var plain = new string([.. text.Take(80).Select(c => char.IsControl(c) ? '?' : c)]);
        return text.Length > 80 ? plain + "…" : plain;
    }
}
