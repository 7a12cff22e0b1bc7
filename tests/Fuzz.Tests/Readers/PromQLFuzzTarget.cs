using System.Text;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Fuzz.Tests.Readers;

/// <summary>Parses and evaluates expressions. Invalid input must always result in a <see cref="PromQLException"/>.</summary>
internal sealed class PromQLFuzzTarget : IFuzzTarget
{
    private static readonly string[] Expressions =
    [
        "sum by (le) (rate(x{a!=\"b\", le=~'1|2'}[5m] offset -1m)) / on (le) group_left (a) max without (a) (x @ 100)",
        "histogram_quantile(0.9, x) > bool 0x1f or topk(scalar(x), -x ^ 2) unless count_values(\"v\", round(x, 1e-3))",
        "quantile_over_time(0.5, clamp(x, 0, Inf)[1h30m:20s] @ end()) % predict_linear({\"x\"}[300], time()) # comment",
        "label_join(label_replace(sort(x), \"b\", \"$1\\u00e9\\x41\", \"a\", `(.*)`), \"c\", \"-\", \"a\") and absent(year(timestamp(x)))",
    ];

    private static readonly SeriesSet Data = new(
    [
        .. new[] { "1", "2", "+Inf" }.Select(bound => new Series(
            LabelSet.Create([new(LabelSet.NameLabel, "x"), new("a", "c"), new("le", bound)]),
            new long[] { 0, 60_000, 120_000, 180_000, 240_000 },
            new[] { 1, bound.Length, Series.StaleMarker, double.NaN, 1e308 })),
    ]);

    public string Name => "promql";

    public IEnumerable<byte[]> GetValidInputs() => Expressions.Select(Encoding.UTF8.GetBytes);

    public void Read(byte[] bytes)
    {
        var query = PromQLQuery.Parse(Encoding.UTF8.GetString(bytes));
        var range = bytes.Length % 2 == 0 ? QueryRange.At(130_000) : new QueryRange(0, 300_000, 45_000);
        var context = new QueryContext(new PromQLLimits { MaxSamples = 100_000 }, CancellationToken.None);
        query.Evaluate(range, [.. query.GetSelectors(range).Select(_ => Data)], context);
    }

    public bool IsExpectedException(Exception e) => e is PromQLException;

    /// <summary>The limit is fixed because a subquery can expand the input up to the query's own limits.</summary>
    public long GetMaxAllocatedBytes(int length) => 256L << 20;
}
