namespace ClusterMonitor.Seed.History.Query;

/// <summary>The exception that is thrown when a query is invalid or cannot be executed.</summary>
internal sealed class QueryRefusedException(QueryRefused refusal) : Exception(refusal.Text)
{
    /// <summary>The error response to send to the client.</summary>
    public QueryRefused Refusal { get; } = refusal;

    public static QueryRefusedException Create(QueryRefusal reason, string text) => new(new QueryRefused { Reason = reason, Text = text });
}

/// <summary>
/// Resolves a metric selector to the schema columns to sum. Omitted attributes use conventional defaults: the states in
/// <see cref="MetricStates"/>, and the sum over all devices for I/O.
/// </summary>
internal static class SelectorResolver
{
    private static readonly string[] AdditiveMetricPrefixes =
    [
        "system.network.", "system.disk.io", "system.disk.operations", "system.disk.merged", "system.paging.operations",
        "system.paging.faults", "container.disk.io", "container.network.io", "systemd.unit.disk.io",
    ];

    /// <summary>
    /// Attributes that identify a transient resource. A selector must specify them even if only one such resource currently exists.
    /// </summary>
    private static readonly string[] TransientResourceAttributes = ["container", "unit", "application"];

    /// <summary>Returns the columns to sum for a selector, or an empty array if the schema has no match.</summary>
    /// <exception cref="QueryRefusedException">Multiple series match and cannot be summed meaningfully.</exception>
    public static int[] ResolveColumns(MetricSchema schema, MetricSelector selector) =>
        TryResolveColumns(schema, selector, out var columns) ? columns : throw CreateAmbiguityException(schema, selector, columns);

    /// <summary>Returns false if multiple series match and cannot be summed meaningfully.</summary>
    /// <param name="columns">The columns to sum, or the candidates if the selector is ambiguous.</param>
    /// <exception cref="QueryRefusedException">The selector omits a required attribute.</exception>
    public static bool TryResolveColumns(MetricSchema schema, MetricSelector selector, out int[] columns)
    {
        var matches = FindMatches(schema, selector).ToList();
        if (OmitsResource(schema, IsOmitted, matches))
        {
            throw CreateAmbiguityException(schema, selector, [.. matches]);
        }

        var isResolved = TryApplyAttributeDefaults(schema, IsOmitted, ref matches);
        columns = [.. matches];
        return isResolved;

        bool IsOmitted(string key) => !selector.Attributes.ContainsKey(key);
    }

    /// <summary>Returns true if rollups store sums of the metric's columns. This is part of the storage format.</summary>
    public static bool CanBeSummed(MetricDescriptor metric) => metric.Name == MetricStates.CpuMetric || IsAdditive(metric);

    /// <summary>Applies the defaults for omitted attributes to the matching columns. Returns false if the selector is ambiguous.</summary>
    /// <param name="isOmitted">Returns true if the selector omits the specified attribute.</param>
    /// <param name="matches">On return, the columns to sum, or the candidates if the selector is ambiguous.</param>
    public static bool TryApplyAttributeDefaults(MetricSchema schema, Func<string, bool> isOmitted, ref List<int> matches)
    {
        string? GetAttribute(int column, string key) => schema.Descriptors[column].Attribute(key);

        if (OmitsResource(schema, isOmitted, matches))
        {
            return false;
        }

        if (matches.Count <= 1)
        {
            return true;
        }

        if (schema.Descriptors[matches[0]].Name == MetricStates.CpuMetric)
        {
            if (isOmitted("cpu") && matches.Any(i => GetAttribute(i, "cpu") is null))
            {
                matches = [.. matches.Where(i => GetAttribute(i, "cpu") is null)];
            }

            if (!isOmitted("state") || matches.Select(i => GetAttribute(i, "cpu")).Distinct().Count() != 1)
            {
                return matches.Count == 1;
            }

            matches = [.. matches.Where(i => MetricStates.IsDefault(schema.Descriptors[i]))];
            return true;
        }

        if (isOmitted("state") && MetricStates.HasDefault(schema.Descriptors[matches[0]].Name))
        {
            var defaults = matches.FindAll(i => MetricStates.IsDefault(schema.Descriptors[i]));
            if (defaults.Count > 0)
            {
                matches = defaults;
            }

            return matches.DistinctBy(i => GetAttribute(i, "state")).Count() == matches.Count;
        }

        // Custom metrics can follow the same convention.
        if (isOmitted("state") && matches.Any(i => GetAttribute(i, "state") == "used"))
        {
            matches = [.. matches.Where(i => GetAttribute(i, "state") == "used")];
        }

        if (!IsAdditive(schema.Descriptors[matches[0]]))
        {
            return matches.Count == 1;
        }

        // Exclude loopback traffic from totals.
        var nonLoopback = isOmitted("device") ? matches.Where(i => GetAttribute(i, "device") != "lo").ToList() : matches;
        if (nonLoopback.Count > 0)
        {
            matches = nonLoopback;
        }

        return true;
    }

    /// <summary>Returns the unit of the query result. Counters are reported as per-second rates.</summary>
    public static string GetDisplayUnit(MetricDescriptor metric) =>
        metric.Kind != MetricKind.Counter ? metric.Unit : metric.Unit == "s" ? "1" : metric.Unit + "/s";

    /// <summary>Returns the first metric in any of the schemas that matches the selector, or null if there is none.</summary>
    public static MetricDescriptor? FindFirstMatch(IEnumerable<MetricSchema> schemas, MetricSelector selector) =>
        schemas.SelectMany(schema => FindMatches(schema, selector), (schema, column) => schema.Descriptors[column]).FirstOrDefault();

    /// <summary>Creates the error for a metric that exists, but not with the attributes of the selector.</summary>
    public static QueryRefusedException CreateNotFoundException(IEnumerable<MetricSchema> schemas, MetricSelector selector)
    {
        var nameOnly = new MetricSelector { Metric = selector.Metric };
        var choices = schemas.SelectMany(schema => FindMatches(schema, nameOnly), (schema, column) => schema.Descriptors[column])
            .Distinct();
        return new QueryRefusedException(CreateError(
            QueryRefusal.UnknownMetric, $"no {selector.Metric} series with {FormatAttributes(selector)} found on this node", choices));
    }

    /// <exception cref="QueryRefusedException">None of the schemas has a metric with the selector's name.</exception>
    public static void EnsureMetricExists(IEnumerable<MetricSchema> schemas, MetricSelector selector)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var schema in schemas)
        {
            if (schema.Descriptors.Any(d => d.Name == selector.Metric))
            {
                return;
            }

            names.UnionWith(schema.Descriptors.Where((_, column) => !schema.IsHidden(column)).Select(d => d.Name));
        }

        var shorthands = SummaryColumn.All.SelectMany(column => new[] { column.FilterWord, column.Title });
        var shorthandMetric = SummaryColumn.Find(SpellingSuggester.FindClosest(selector.Metric, shorthands) ?? selector.Metric)?.Metric;
        var suggestions = names.Where(n => n == shorthandMetric || IsSimilar(n, selector.Metric))
            .OrderBy(n => n != shorthandMetric).ThenBy(n => n, StringComparer.Ordinal).Take(5).ToList();
        var hint = suggestions.Count > 0 ? $"; similar metrics: {string.Join(", ", suggestions)}" : "";
        throw QueryRefusedException.Create(
            QueryRefusal.UnknownMetric, $"metric '{Sanitize(selector.Metric)}' not found{hint}");
    }

    public static QueryRefusedException CreateAmbiguityException(MetricSchema schema, MetricSelector selector, int[] matches)
    {
        var text = matches.Length == 1
            ? $"{selector.Metric} requires an attribute; specify it with --attr"
            : $"{selector.Metric} matches {matches.Length} series that cannot be summed; select one with --attr";
        return new QueryRefusedException(CreateError(QueryRefusal.Ambiguous, text, matches.Select(i => schema.Descriptors[i])));
    }

    private static IEnumerable<int> FindMatches(MetricSchema schema, MetricSelector selector) =>
        Enumerable.Range(0, schema.Count).Where(i => Matches(schema.Descriptors[i], selector) && !IsSupersededByNextColumn(schema, i));

    private static bool OmitsResource(MetricSchema schema, Func<string, bool> isOmitted, List<int> matches) =>
        matches is [var first, ..]
        && TransientResourceAttributes.Any(key => isOmitted(key) && schema.Descriptors[first].Attribute(key) is not null);

    private static QueryRefused CreateError(QueryRefusal reason, string text, IEnumerable<MetricDescriptor> choices)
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

    // When the type or unit of a custom metric changes, history from earlier releases has the old column for another hour. The old
    // column immediately precedes its replacement.
    private static bool IsSupersededByNextColumn(MetricSchema schema, int column) => column + 1 < schema.Count
        && schema.Descriptors[column].Name == schema.Descriptors[column + 1].Name
        && schema.Descriptors[column].HasSameAttributes(schema.Descriptors[column + 1]);

    // Treat the Windows system drive as the root so that a query for "/" works on every platform.
    private static bool IsWindowsRoot(string key, string requestedValue, string? mountpoint) =>
        key == "mountpoint" && requestedValue == "/" && mountpoint == @"C:\";

    private static bool Matches(MetricDescriptor metric, MetricSelector selector)
    {
        if (metric.Name != selector.Metric)
        {
            return false;
        }

        foreach (var (key, value) in selector.Attributes)
        {
            if (metric.Attribute(key) is var actualValue && actualValue != value && !IsWindowsRoot(key, value, actualValue))
            {
                return false;
            }
        }

        return true;
    }

    // Disk busy time is a fraction of elapsed time per disk, so it cannot be summed across disks.
    private static bool IsAdditive(MetricDescriptor metric) =>
        metric.Kind == MetricKind.Counter && metric.Name != "system.disk.io_time"
            && AdditiveMetricPrefixes.Any(p => metric.Name.StartsWith(p, StringComparison.Ordinal));

    private static bool IsSimilar(string name, string requestedName)
    {
        var parts = requestedName.Split('.', StringSplitOptions.RemoveEmptyEntries);
        return parts.Length > 0 && parts.Any(p => p.Length > 2 && p != "system" && name.Contains(p, StringComparison.OrdinalIgnoreCase));
    }

    private static string FormatAttributes(MetricSelector selector) =>
        string.Join(", ", selector.Attributes.Select(a => $"{Sanitize(a.Key)}={Sanitize(a.Value)}"));

    private static string Sanitize(string text)
    {
        var sanitized = new string([.. text.Take(80).Select(c => char.IsControl(c) ? '?' : c)]);
        return text.Length > 80 ? sanitized + "…" : sanitized;
    }
}
