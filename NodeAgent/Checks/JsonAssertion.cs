using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Evaluates one comparison against a streamed JSON response.</summary>
internal sealed class JsonAssertion(JsonComparison comparison)
{
    private readonly JsonValueExtractor _extractor =
        new(comparison.Path, readContainer: comparison.IsStructured || comparison.Function == "len");

    private string? _error;

    /// <summary>Gets the value at the path, or null if it was not found.</summary>
    public string? Value => _extractor.Value;

    public bool IsDone => _extractor.IsDone || _error is not null;

    private string DisplayPath => comparison.Path.Length > 0 ? comparison.Path : "$";

    public static JsonAssertion[] CreateAll(HttpOptions expected)
    {
        JsonComparison[] single = expected.JsonPath.Length == 0
            ? []
            : [new() { Path = expected.JsonPath, Operator = expected.JsonValue.Length > 0 ? "=" : "", Value = expected.JsonValue }];
        return [.. single.Concat(expected.JsonComparisons).Select(item => new JsonAssertion(item))];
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
        if (_error is not null)
        {
            throw CheckException.Failed(_error);
        }

        if (comparison is { Function: "has", Value: "false" })
        {
            ValidateAbsent();
            return;
        }

        var actual = GetActual();
        var (isMet, expectation) = comparison.Operator switch
        {
            "" => (true, ""),
            "=" => (IsEqual(actual), CheckReasonFormatter.Quote(comparison.Value)),
            "!=" => (!IsEqual(actual), "any other value"),
            var op => (CompareNumbers(ParseNumber(actual), op, ParseNumber(comparison.Value)), $"a number {op} {comparison.Value}"),
        };
        if (!isMet)
        {
            var subject = comparison.Function.Length > 0 ? $"{comparison.Function}({DisplayPath})" : DisplayPath;
            throw CheckException.Failed($"{subject} is {CheckReasonFormatter.Quote(actual)}; expected {expectation}");
        }
    }

    private void ValidateAbsent()
    {
        if (Value is not null && _extractor.TokenType != JsonTokenType.Null)
        {
            throw CheckException.Failed($"{DisplayPath} is {CheckReasonFormatter.Quote(Value)}; expected it to be absent");
        }

        // Plain text such as "404 page not found" starts with a valid JSON value.
        if (!_extractor.HasEnteredRoot)
        {
            throw CheckException.Failed("response body is not a JSON object or array");
        }
    }

    private string GetActual()
    {
        if (Value is not { } value)
        {
            var hint = comparison.Path.EndsWith(".length", StringComparison.Ordinal)
                ? $"; for the length of an array, use len({comparison.Path[..^".length".Length]})"
                : "";
            throw CheckException.Failed($"JSON path {DisplayPath} not found in the response body{hint}");
        }

        return comparison.Function switch
        {
            "has" => _extractor.TokenType == JsonTokenType.Null ? "false" : "true",
            "len" => GetLength(value).ToString(CultureInfo.InvariantCulture),
            _ => _extractor.Container?.Text ?? value,
        };
    }

    private int GetLength(string value)
    {
        if (_extractor.TokenType == JsonTokenType.String)
        {
            return value.EnumerateRunes().Count();
        }

        return _extractor.Container?.Count
            ?? throw CheckException.Failed($"{DisplayPath} is {CheckReasonFormatter.Quote(value)}; expected an array, object or string");
    }

    private bool IsEqual(string actual)
    {
        if (comparison.Function.Length > 0 || _extractor.TokenType is not (JsonTokenType.StartArray or JsonTokenType.StartObject))
        {
            return IsScalarEqual(actual);
        }

        if (comparison is { IsStructured: false, Value: ['[' or '{', ..] })
        {
            throw CheckException.Failed(
                $"cannot compare {DisplayPath} with {CheckReasonFormatter.Quote(comparison.Value)}; use JSON, such as [\"a\", 1]");
        }

        var options = new JsonDocumentOptions { MaxDepth = JsonValueExtractor.MaxDepth };
        return _extractor.Container is { IsTruncated: false }
            && JsonElement.DeepEquals(JsonElement.Parse(actual, options), JsonElement.Parse(comparison.Value));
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
    private bool IsScalarEqual(string actual) => actual == comparison.Value
        || (_extractor.TokenType == JsonTokenType.Number && ParseNumber(actual) == ParseNumber(comparison.Value)
            && decimal.TryParse(actual, NumberStyles.Float, CultureInfo.InvariantCulture, out var left)
            && decimal.TryParse(comparison.Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var right) && left == right);
}
