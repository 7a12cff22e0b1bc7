using System.Text.Json;
using System.Text.RegularExpressions;
using static ClusterMonitor.Seed.Alerting.Checks.Definitions.ExpectationReader;

namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <summary>Reads the <c>json</c> key: one or more blocks with a path, operator and value, or strings such as <c>load &lt; 5</c>.</summary>
internal static partial class JsonComparisonReader
{
    /// <summary>The agent parses the response once for each comparison.</summary>
    private const int MaxComparisons = 20;

    private const int MaxComparisonLength = 2_000;
    private const string Key = "json";
    private const string FunctionExamples = "\"len(items) > 0\" or \"has(error) = false\"";

    public static void Read(ConfigBlock fields, HttpOptions http)
    {
        List<JsonComparison> comparisons = fields.IsBlock(Key) ? [ReadBlock(fields.GetSection(Key)!)]
            : fields.IsBlockList(Key) ? [.. fields.GetSections(Key).Select(ReadBlock)]
            : [.. fields.GetStrings(Key).Select(text => Parse(fields, text))];
        if (comparisons.Count > MaxComparisons)
        {
            throw fields.CreateError(Key, $"has too many comparisons: {comparisons.Count} (max {MaxComparisons})");
        }

        // Agents of all versions support a single test for existence or equality.
        if (comparisons is [{ Operator: "" } or { Operator: "=", Value.Length: > 0, Function: "", IsStructured: false }])
        {
            http.JsonPath = comparisons[0].Path;
            http.JsonValue = comparisons[0].Value;
        }
        else
        {
            http.JsonComparisons.Add(comparisons);
        }
    }

    /// <summary>Reads the single block of a version check.</summary>
    public static void ReadVersionPath(ConfigBlock fields, HttpOptions http)
    {
        if (fields.GetSection(Key) is { } json)
        {
            http.JsonValue = ReadText(json, "value");
            http.JsonPath = ReadPath(json);
        }
    }

    private static JsonComparison ReadBlock(ConfigBlock json)
    {
        var value = ReadText(json, "value");
        var op = json.Contains("op") ? json.GetChoice("op", "=", "=", "==", "!=", "<", "<=", ">", ">=") : value.Length > 0 ? "=" : "";
        var path = ReadPath(json);
        return op.Length > 0 && !json.Contains("value")
            ? throw json.CreateMissingKeyError("value")
            : Create(path, op, value) ?? throw CreateValueError(json, path, op);
    }

    private static HoconException CreateValueError(ConfigBlock json, string path, string op) => FunctionRegex().IsMatch(path)
        ? json.CreateError($"invalid comparison for {path}; expected a form such as {FunctionExamples}")
        : json.CreateInvalidValueError("value", $"a number to be compared with {op}");

    /// <summary>Must be called after all other keys have been read, so that a misspelled key is reported before a missing path.</summary>
    private static string ReadPath(ConfigBlock json)
    {
        var path = ReadText(json, "path");
        json.RejectUnknownKeys();
        return path.Length > 0
            ? RemoveRoot(path)
            : throw json.CreateMissingKeyError("path", "a JSON path such as status or \"items.0.name\"");
    }

    private static JsonComparison Parse(ConfigBlock fields, string text)
    {
        if (text.Length > MaxComparisonLength)
        {
            throw fields.CreateError(Key, $"has a comparison that is too long: {text.Length} characters (max {MaxComparisonLength})");
        }

        var match = ComparisonRegex().Match(text.Trim());
        return match.Success && Unquote(match.Groups["value"].Value) is { } value
            && Create(RemoveRoot(match.Groups["path"].Value), match.Groups["op"].Value, value) is { } comparison
            ? comparison
            : throw fields.CreateError(
                Key,
                $"has invalid comparison \"{text}\"; expected a path, optionally followed by = or != and a value, "
                    + $"or by <, <=, > or >= and a number, such as \"status = ok\", {FunctionExamples}");
    }

    /// <summary>Removes the root identifier with which JSONPath expressions start (RFC 9535, section 2.2).</summary>
    private static string RemoveRoot(string path) => path switch
    {
        ['$', '.', not '.', ..] => path[2..],
        ['$', '[', ..] => path[1..],
        _ => path,
    };

    /// <summary>Returns null if the value is invalid for the operator or function.</summary>
    private static JsonComparison? Create(string path, string op, string value)
    {
        if (op is ['<' or '>', ..]
            && !(double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)))
        {
            return null;
        }

        var comparison = new JsonComparison { Path = path, Operator = op == "==" ? "=" : op, Value = value };
        comparison.IsStructured = IsArrayOrObject(value);
        if (FunctionRegex().Match(path) is { Success: true } call)
        {
            comparison.Function = call.Groups["name"].Value;
            comparison.Path = RemoveRoot(call.Groups["path"].Value);
        }

        // In other comparisons, "$" is a property name.
        if (comparison.Path == "$" && (comparison.IsStructured || comparison.Function == "len"))
        {
            comparison.Path = "";
        }

        switch (comparison.Function)
        {
            case "":
                return comparison;
            case "len" when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var length):
                comparison.Value = length.ToString(CultureInfo.InvariantCulture);
                return comparison;
            case "has" when op.Length == 0 || value is "true" or "false":
                comparison.Operator = "=";
                comparison.Value = (value == "false") == (op == "!=") ? "true" : "false";
                return comparison;
            default:
                return null;
        }
    }

    private static bool IsArrayOrObject(string text)
    {
        try
        {
            return text is ['[' or '{', ..] && JsonElement.Parse(text).ValueKind is JsonValueKind.Array or JsonValueKind.Object;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Returns null if the text starts with a quote but is not a JSON string.</summary>
    private static string? Unquote(string text)
    {
        try
        {
            return text.StartsWith('"') ? JsonElement.Parse(text).GetString() : text;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Spaces and operators in a path must be quoted, so that a misspelled operator does not become part of the path.</summary>
    [GeneratedRegex("""\A(?<path>(?>\['[^']*'\]|"[^"]*"|[^\s=!<>])+)(\s*(?<op>(?>[=!<>]=|[=<>]))\s*(?<value>[^\s=<>].*))?\z""")]
    private static partial Regex ComparisonRegex();

    [GeneratedRegex(@"\A(?<name>len|has)\((?<path>.+)\)\z")]
    private static partial Regex FunctionRegex();
}
