using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Evaluates one comparison against a streamed JSON response.</summary>
internal sealed class JsonAssertion(JsonComparison comparison, string? charset)
{
    private readonly JsonValueExtractor _extractor = new(comparison.Path, charset);
    private string? _error;

    /// <summary>Gets the value at the path, or null if it was not found.</summary>
    public string? Value => _extractor.Value;

    public bool IsDone => _extractor.IsDone || _error is not null;

    public static JsonAssertion[] CreateAll(HttpExpected expected, string? charset)
    {
        JsonComparison[] single = expected.JsonPath.Length == 0
            ? []
            : [new() { Path = expected.JsonPath, Operator = expected.JsonValue.Length > 0 ? "=" : "", Value = expected.JsonValue }];
        return [.. single.Concat(expected.JsonComparisons).Select(item => new JsonAssertion(item, charset))];
    }

    public void ProcessChunk(ReadOnlySpan<byte> chunk, bool isFinal)
    {
        try
        {
            if (!IsDone)
            {
                _extractor.ProcessChunk(chunk, isFinal);
            }
        }
        catch (JsonException e)
        {
            _error = chunk.TrimStart(" \t\r\n"u8).StartsWith("<"u8)
                ? $"response body is not JSON; "
                    + $"it starts with {CheckReasonFormatter.Quote(Encoding.UTF8.GetString(chunk).Trim().Split('\n')[0].Trim())}"
                : $"invalid JSON in response body: {e.Message}";
        }
    }

    /// <exception cref="CheckException">The path was not found, or the comparison is false.</exception>
    public void Validate()
    {
        var actual = Value ?? throw CheckException.Failed(_error ?? $"JSON path {comparison.Path} not found in the response body");
        var (isMet, expectation) = comparison.Operator switch
        {
            "" => (true, ""),
            "=" => (IsEqual(actual), CheckReasonFormatter.Quote(comparison.Value)),
            "!=" => (!IsEqual(actual), "any other value"),
            var op => (CompareNumbers(ParseNumber(actual), op, ParseNumber(comparison.Value)), $"a number {op} {comparison.Value}"),
        };
        if (!isMet)
        {
            throw CheckException.Failed($"{comparison.Path} is {CheckReasonFormatter.Quote(actual)}; expected {expectation}");
        }
    }

    private static bool CompareNumbers(double left, string op, double right) => op switch
    {
        "<" => left < right,
        "<=" => left <= right,
        ">" => left > right,
        ">=" => left >= right,
        _ => throw CheckException.Skipped($"unknown JSON operator {CheckReasonFormatter.Quote(op)}; upgrade the agent"),
    };

    /// <summary>Returns NaN for other text, so that every comparison with it is false.</summary>
    private static double ParseNumber(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : double.NaN;

    /// <summary>Compares numbers as both double and decimal: a double rounds large integers, and a decimal underflows to zero.</summary>
    private bool IsEqual(string actual) => actual == comparison.Value
        || (_extractor.IsNumber && ParseNumber(actual) == ParseNumber(comparison.Value)
            && decimal.TryParse(actual, NumberStyles.Float, CultureInfo.InvariantCulture, out var left)
            && decimal.TryParse(comparison.Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var right) && left == right);
}
