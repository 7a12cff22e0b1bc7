using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.PromQL.Evaluation;

internal delegate int CalendarField(DateTimeOffset time);

/// <summary>Evaluates the functions that take instant vectors, scalars and strings.</summary>
internal sealed partial class InstantFunctions(CallExpression call, TimeGrid grid, StepAllocator allocator)
{
    /// <summary>Limits the memory that nested calls can use, because each of them can multiply the length of a label.</summary>
    private const int MaxLabelLength = 16_384;

    private static readonly long MinUnixSeconds = DateTimeOffset.MinValue.ToUnixTimeSeconds();
    private static readonly long MaxUnixSeconds = DateTimeOffset.MaxValue.ToUnixTimeSeconds();

    public static IReadOnlyDictionary<string, Func<double, double>> Math { get; } = new Dictionary<string, Func<double, double>>
    {
        ["abs"] = double.Abs,
        ["ceil"] = double.Ceiling,
        ["floor"] = double.Floor,
        ["sgn"] = static x => x > 0 ? 1 : x < 0 ? -1 : x,
        ["exp"] = double.Exp,
        ["sqrt"] = double.Sqrt,
        ["ln"] = double.Log,
        ["log2"] = double.Log2,
        ["log10"] = double.Log10,
        ["deg"] = double.RadiansToDegrees,
        ["rad"] = double.DegreesToRadians,
        ["sin"] = double.Sin,
        ["cos"] = double.Cos,
        ["tan"] = double.Tan,
        ["asin"] = double.Asin,
        ["acos"] = double.Acos,
        ["atan"] = double.Atan,
        ["sinh"] = double.Sinh,
        ["cosh"] = double.Cosh,
        ["tanh"] = double.Tanh,
        ["asinh"] = double.Asinh,
        ["acosh"] = double.Acosh,
        ["atanh"] = double.Atanh,
    };

    public static IReadOnlyDictionary<string, CalendarField> Calendar { get; } = new Dictionary<string, CalendarField>
    {
        ["minute"] = static time => time.Minute,
        ["hour"] = static time => time.Hour,
        ["day_of_week"] = static time => (int)time.DayOfWeek,
        ["day_of_month"] = static time => time.Day,
        ["day_of_year"] = static time => time.DayOfYear,
        ["days_in_month"] = static time => DateTime.DaysInMonth(time.Year, time.Month),
        ["month"] = static time => time.Month,
        ["year"] = static time => time.Year,
    };

    /// <summary>Gets the functions that ignore float samples. Dashboards use them with a fallback to classic histograms.</summary>
    public static IReadOnlyList<string> NativeHistogramFunctions { get; } =
        ["histogram_avg", "histogram_count", "histogram_sum", "histogram_stddev", "histogram_stdvar"];

    /// <param name="vector">The vector argument, or null if there is none.</param>
    /// <param name="scalars">The scalar arguments.</param>
    public List<StepSeries> Evaluate(List<StepSeries>? vector, double[][] scalars)
    {
        var input = vector ?? (call.Name == "vector" ? CreateSingle(scalars[0]) : CreateTimes());
        if (Math.TryGetValue(call.Name, out var function))
        {
            return Map(input, (value, _) => function(value));
        }

        if (Calendar.TryGetValue(call.Name, out var getField))
        {
            return Map(input, (seconds, _) => seconds >= MinUnixSeconds && seconds <= MaxUnixSeconds
                ? getField(DateTimeOffset.FromUnixTimeSeconds((long)seconds))
                : double.NaN);
        }

        return call.Name switch
        {
            "time" or "vector" => input,
            "pi" => Map(input, static (_, _) => double.Pi),
            CallExpression.Negation => Map(input, static (value, _) => -value),
            "timestamp" => Map(input, (_, step) => grid[step] / 1000.0),
            "round" => Map(input, (value, step) => Round(value, scalars is [var nearest] ? nearest[step] : 1)),
            "clamp_min" => Map(input, (value, step) => double.Max(value, scalars[0][step])),
            "clamp_max" => Map(input, (value, step) => double.Min(value, scalars[0][step])),
            "clamp" => Map(input, (value, step) => scalars[1][step] < scalars[0][step]
                ? StepSeries.Missing
                : double.Max(scalars[0][step], double.Min(scalars[1][step], value))),
            "scalar" => ToScalar(input),
            "absent" or "absent_over_time" => FindAbsence(input),
            "sort" or "sort_desc" => Sort(input, call.Name == "sort" ? 1 : -1),
            "label_replace" => ReplaceLabel(input),
            "label_join" => SetLabel(
                input, labels => JoinLimited(GetText(2), call.Children.Skip(3).Select(source => labels[((StringLiteral)source).Value]))),
            "histogram_quantile" or "histogram_fraction" => ClassicHistogram.Evaluate(input, scalars, allocator),
            _ => IgnoreFloats(),
        };
    }

    private static double Round(double value, double nearest) => double.Floor((value * (1 / nearest)) + 0.5) / (1 / nearest);

    private static List<StepSeries> CreateSingle(double[] values) => [new StepSeries(LabelSet.Empty, values, false)];

    private static string JoinLimited(string separator, IEnumerable<string> parts)
    {
        var result = new StringBuilder();
        foreach (var (index, part) in parts.Index())
        {
            if (result.Append(index > 0 ? separator : "").Append(part).Length > MaxLabelLength)
            {
                throw new PromQLException(QueryErrorKind.Execution, $"a label value would be longer than {MaxLabelLength:N0} characters");
            }
        }

        return result.ToString();
    }

    /// <summary>Matches the references in a replacement, with the syntax of Go's Regexp.Expand.</summary>
    [GeneratedRegex(@"(\$\$|\$\{\w+\}|\$\w+)", RegexOptions.ECMAScript)]
    private static partial Regex ReferenceRegex();

    private List<StepSeries> Map(List<StepSeries> input, Func<double, int, double> function) => input.ConvertAll(series =>
    {
        allocator.Context.CancellationToken.ThrowIfCancellationRequested();
        return series.Map(function);
    });

    private string GetText(int argument) => ((StringLiteral)call.Children[argument]).Value;

    private List<StepSeries> CreateTimes() => Map(CreateSingle(allocator.Allocate(grid.Count, 0)), (_, step) => grid[step] / 1000.0);

    private List<StepSeries> IgnoreFloats()
    {
        allocator.Context.Warn($"{call.Name} has no result because native histograms are not stored; use the _count and _sum series");
        return [];
    }

    private List<StepSeries> ToScalar(List<StepSeries> input) => Map(CreateSingle(allocator.Allocate(grid.Count, 0)), (_, step) =>
        input.Select(series => series.Values[step]).Where(StepSeries.IsPresent).Take(2).ToArray() is [var only] ? only : double.NaN);

    /// <summary>Returns 1 for the steps without any series. The labels come from the equality matchers of the selector.</summary>
    private List<StepSeries> FindAbsence(List<StepSeries> input)
    {
        var matchers = (call.Children[0] as SelectorExpression)?.Matchers ?? [];
        var labels = matchers.Where(matcher => matcher.Name != LabelSet.NameLabel).GroupBy(matcher => matcher.Name)
            .Where(group => group.Last().Operator == MatchOperator.Equal && group.Count(m => m.Operator == MatchOperator.Equal) == 1)
            .Select(group => KeyValuePair.Create(group.Key, group.Last().Value));
        return Map(
            [new StepSeries(LabelSet.Create(labels), allocator.Allocate(grid.Count, 1), false)],
            (_, step) => input.Exists(series => StepSeries.IsPresent(series.Values[step])) ? StepSeries.Missing : 1);
    }

    private List<StepSeries> Sort(List<StepSeries> input, int sign)
    {
        if (grid.Count != 1)
        {
            allocator.Context.Warn($"{call.Name} has no effect in a range query, whose series are ordered by their labels");
            return input;
        }

        return [.. input.OrderBy(series => double.IsNaN(series.Values[0])).ThenBy(series => series.Values[0] * sign)];
    }

    private List<StepSeries> ReplaceLabel(List<StepSeries> input)
    {
        var regex = new Re2Pattern(GetText(4));
        var template = ReferenceRegex().Split(GetText(2));
        return SetLabel(input, labels => regex.Match(labels[GetText(3)], allocator.Context.CancellationToken) is { } groups
            ? JoinLimited("", template.Select((part, i) => i % 2 == 0 ? part : Expand(part, groups)))
            : null);

        string Expand(string reference, string[] groups)
        {
            var name = reference.Trim('$', '{', '}');
            var index = int.TryParse(name, CultureInfo.InvariantCulture, out var number) ? number : regex.GroupNames.IndexOf(name);
            return reference == "$$" ? "$" : groups.ElementAtOrDefault(index) ?? "";
        }
    }

    /// <param name="getValue">Returns the new value of the destination label, or null to leave a series unchanged.</param>
    private List<StepSeries> SetLabel(List<StepSeries> input, Func<LabelSet, string?> getValue)
    {
        var name = GetText(1);
        if (name.Length == 0 || name.Contains('\uFFFD', StringComparison.Ordinal))
        {
            throw new PromQLException(QueryErrorKind.Execution, $"invalid destination label name in {call.Name}");
        }

        return StepSeries.MergeDuplicates(input.Select(series =>
        {
            var value = getValue(series.Labels);

            // Four characters take as much memory as a sample.
            allocator.Context.AddSamples((value?.Length ?? 0) / 4);
            return value is null
                ? series
                : series with { Labels = series.Labels.With(name, value), DropsName = series.DropsName && name != LabelSet.NameLabel };
        }));
    }
}
