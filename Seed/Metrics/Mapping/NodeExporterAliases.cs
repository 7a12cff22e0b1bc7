namespace ClusterMonitor.Seed.Metrics.Mapping;

/// <summary>Provides host metrics under the names and labels of node_exporter, so that existing rules and dashboards find them.</summary>
internal static class NodeExporterAliases
{
    private static readonly Dictionary<string, AliasFactory> Aliases = new(StringComparer.Ordinal)
    {
        ["node_cpu_seconds_total"] = CreateCpuSeconds,
        ["node_load1"] = Rename("system.cpu.load_average.1m"),
        ["node_memory_MemTotal_bytes"] = Rename("system.memory.limit"),
        ["node_network_receive_bytes_total"] = Rename("system.network.io", ("direction", "receive")),
    };

    private delegate IEnumerable<MappedSeries> AliasFactory(string name, MetricSchema schema);

    public static IEnumerable<string> Names => Aliases.Keys;

    public static bool Contains(string name) => Aliases.ContainsKey(name);

    public static IEnumerable<MappedSeries> CreateSeries(string name, MetricSchema schema) =>
        Aliases.TryGetValue(name, out var create) ? create(name, schema) : [];

    /// <param name="filter">An attribute that the columns must have. It is not included in the labels.</param>
    private static AliasFactory Rename(string metric, (string Key, string Value)? filter = null) => (name, schema) =>
        from column in FindColumns(schema, metric)
        where filter is not { } required || column.Item.Attribute(required.Key) == required.Value
        let labels = SeriesNames.CreateLabels(name, column.Item.Attributes.Where(a => a.Key != filter?.Key))
        select MappedSeries.FromColumn(labels, schema, column.Index);

    /// <summary>
    /// CPU time is not stored, but its rate is the utilization. The total is always 0, which still allows queries to count the cores.
    /// </summary>
    private static IEnumerable<MappedSeries> CreateCpuSeconds(string name, MetricSchema schema) =>
        from column in FindColumns(schema, "system.cpu.utilization")
        let cpu = column.Item.Attribute("cpu")
        where cpu is not null
        select new MappedSeries(
            SeriesNames.CreateLabels(name, [new("cpu", cpu), new("mode", column.Item.Attribute("state") ?? "")]),
            new ColumnFormula([ColumnTerm.Value(schema, column.Index, weight: 0)]),
            new ColumnFormula([ColumnTerm.Value(schema, column.Index)]));

    private static IEnumerable<(int Index, MetricDescriptor Item)> FindColumns(MetricSchema schema, string metric) =>
        schema.Descriptors.Index().Where(column => column.Item.Name == metric);
}
