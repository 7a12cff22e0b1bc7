using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Alerts.Replaying;

/// <summary>
/// An absence shows only beside other data: a point for each step in which the node reported anything, NaN where
/// the columns had no value, 0 where they had; where a step has both, the minimum has one and the maximum the other.
/// </summary>
internal static class Absences
{
    public static SpanReader Of(NodeHistoryReader past, Func<MetricSchema, int[]> columns, CancellationToken cancel)
    {
        var gauge = past.Schemas.SelectMany(s => s.Descriptors).FirstOrDefault(d => d.Kind == MetricKind.Gauge);
        return (from, to, step) =>
        {
            if (gauge is null)
            {
                return [];
            }

            var any = past.Read(
                [new SeriesSelection(schema => schema.IndexOf(gauge) is >= 0 and var column ? [column] : [], gauge)], from, to, step, cancel)[0];
            var there = past.Schemas.FirstOrDefault(s => columns(s).Length > 0) is { } schema
                ? past.Read([new SeriesSelection(columns, schema.Descriptors[columns(schema)[0]])], from, to, step, cancel)[0].ToDictionary(
                    p => p.TimeMs, p => p.Count)
                : [];
            return [.. any.Select(p => Point(p, there.GetValueOrDefault(p.TimeMs)))];
        };
    }

    // Of a counter's first reading there is no rate, and yet it is there.
    private static HistoryPoint Point(in HistoryPoint any, int there) => any with
    {
        Min = there >= any.Count - 1 && there > 0 ? 0 : double.NaN,
        Max = there > 0 ? 0 : double.NaN,
        Mean = there > 0 ? 0 : double.NaN,
    };
}
