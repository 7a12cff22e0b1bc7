using static ClusterMonitor.Seed.PromQL.QueryResultType;

namespace ClusterMonitor.Seed.PromQL.Evaluation;

internal sealed record FunctionSignature(QueryResultType Result, params QueryResultType[] Parameters)
{
    public bool IsLastOptional { get; init; }

    public bool IsLastRepeated { get; init; }
}

/// <summary>The signatures of the stable functions and aggregation operators of Prometheus 3.</summary>
internal static class FunctionCatalog
{
    private const QueryResultType Text = QueryResultType.String;

    public static IReadOnlyDictionary<string, FunctionSignature> Functions { get; } = CreateFunctions();

    /// <summary>Gets the parameters of each aggregation operator.</summary>
    public static IReadOnlyDictionary<string, QueryResultType[]> Aggregations { get; } = new Dictionary<string, QueryResultType[]>
    {
        ["sum"] = [Vector],
        ["avg"] = [Vector],
        ["min"] = [Vector],
        ["max"] = [Vector],
        ["count"] = [Vector],
        ["group"] = [Vector],
        ["stddev"] = [Vector],
        ["stdvar"] = [Vector],
        ["topk"] = [Scalar, Vector],
        ["bottomk"] = [Scalar, Vector],
        ["quantile"] = [Scalar, Vector],
        ["count_values"] = [Text, Vector],
    };

    /// <summary>Gets the functions, operators and modifiers that Prometheus hides behind a feature flag.</summary>
    public static IReadOnlySet<string> Experimental { get; } = new HashSet<string>
    {
        "double_exponential_smoothing", "end", "fill", "fill_left", "fill_right", "histogram_quantiles", "info", "limit_ratio", "limitk",
        "mad_over_time", "max_of", "min_of", "range", "sort_by_label", "sort_by_label_desc", "start", "start_timestamp", "step",
        "ts_of_first_over_time", "ts_of_last_over_time", "ts_of_max_over_time", "ts_of_min_over_time",
    };

    private static Dictionary<string, FunctionSignature> CreateFunctions()
    {
        var functions = RangeFunctions.All.Keys.ToDictionary(name => name, _ => new FunctionSignature(Vector, Matrix));
        Add(new(Vector, Vector), [.. InstantFunctions.Math.Keys, .. InstantFunctions.NativeHistogramFunctions]);
        Add(new(Vector, Vector), "absent", "sort", "sort_desc", "timestamp");
        Add(new(Vector, Vector) { IsLastOptional = true }, [.. InstantFunctions.Calendar.Keys]);
        Add(new(Vector, Scalar, Matrix), "quantile_over_time");
        Add(new(Vector, Matrix, Scalar), "predict_linear");
        Add(new(Vector, Vector, Scalar) { IsLastOptional = true }, "round");
        Add(new(Vector, Vector, Scalar), "clamp_min", "clamp_max");
        Add(new(Vector, Vector, Scalar, Scalar), "clamp");
        Add(new(Vector, Scalar, Vector), "histogram_quantile");
        Add(new(Vector, Scalar, Scalar, Vector), "histogram_fraction");
        Add(new(Vector, Vector, Text, Text, Text, Text), "label_replace");
        Add(new(Vector, Vector, Text, Text, Text) { IsLastOptional = true, IsLastRepeated = true }, "label_join");
        Add(new(Vector, Scalar), "vector");
        Add(new(Scalar, Vector), "scalar");
        Add(new(Scalar), "pi", "time");
        return functions;

        void Add(FunctionSignature signature, params string[] names)
        {
            foreach (var name in names)
            {
                functions[name] = signature;
            }
        }
    }
}
