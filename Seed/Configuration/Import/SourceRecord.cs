using System.Text.Json;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>
/// A database row, JSON object or YAML mapping of another product. Tracks the keys that were read, so that the report can name the others.
/// Keys ignore case and underscores, because Uptime Kuma spells them differently in its database and its export.
/// </summary>
internal sealed class SourceRecord
{
    private readonly Dictionary<string, (string Key, YamlValue Value)> _fields = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _readKeys = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<(string Key, SourceRecord Record)> _sections = [];
    private readonly bool _hasVariables;

    /// <param name="hasVariables">Whether the product expands <c>$NAME</c> and <c>$$</c> in values.</param>
    public SourceRecord(YamlValue? value, bool hasVariables = false)
    {
        Value = value ?? new YamlValue(0);
        _hasVariables = hasVariables;
        foreach (var (key, field) in (Value.Fields ?? []).Where(field => field.Value.Text != ""))
        {
            _fields[Normalize(key)] = (key, field);
        }
    }

    public YamlValue Value { get; }

    /// <summary>Gets the keys that have a value other than false but were not read.</summary>
    public IEnumerable<string> UnreadKeys => _fields
        .Where(entry => !_readKeys.Contains(entry.Key) && entry.Value.Value.Text != "false")
        .Select(entry => entry.Value.Key)
        .Concat(_sections.SelectMany(section => section.Record.UnreadKeys.Select(key => $"{section.Key}.{key}")))
        .Distinct();

    /// <summary>Gets a scalar, or an empty string if the key is not set.</summary>
    public string this[string key] => Find(key) is { } value ? GetText(key, value) : "";

    /// <summary>Creates the error that skips the current entry.</summary>
    public static ConfigError Unsupported(string reason) => new(QueryRefusal.Unspecified, reason);

    public static YamlValue FromJson(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => new YamlValue(0)
        {
            Fields = json.EnumerateObject().Reverse().DistinctBy(field => field.Name).Reverse()
                .ToDictionary(field => field.Name, field => FromJson(field.Value), StringComparer.Ordinal),
        },
        JsonValueKind.Array => new YamlValue(0) { Items = [.. json.EnumerateArray().Select(FromJson)] },
        JsonValueKind.String or JsonValueKind.Null or JsonValueKind.Undefined => new YamlValue(0) { Text = json.Text() },
        _ => new YamlValue(0) { Text = json.GetRawText() },
    };

    public bool Has(string key) => Find(key) is not null;

    public void Ignore(params string[] keys) => _readKeys.UnionWith(keys.Select(Normalize));

    /// <summary>Returns a scalar without validating it, for names and IDs that are needed before an entry can be skipped.</summary>
    public string GetRaw(string key) => Find(key)?.Text ?? "";

    public string? GetOptional(string key) => this[key] is { Length: > 0 } text ? text : null;

    public bool IsTrue(string key, bool defaultValue = false) => this[key].ToLowerInvariant() switch
    {
        "" => defaultValue,
        "1" or "true" or "yes" or "y" or "on" => true,
        "0" or "false" or "no" or "n" or "off" => false,
        _ => throw Unsupported($"{key} must be true or false"),
    };

    public double GetNumber(string key, double defaultValue = 0)
    {
        if (!Has(key))
        {
            return defaultValue;
        }

        if (double.TryParse(this[key], CultureInfo.InvariantCulture, out var number) && number is >= 0 and <= int.MaxValue)
        {
            return number;
        }

        throw Unsupported($"{key} must be a non-negative number");
    }

    public SourceRecord GetSection(string key)
    {
        var section = new SourceRecord(GetStructure(key, value => value.Fields is not null, "an object"), _hasVariables);
        _sections.Add((key, section));
        return section;
    }

    public List<SourceRecord> GetRecords(string key) => [.. GetItems(key).Select(item => new SourceRecord(item, _hasVariables))];

    public List<string> GetStrings(string key) => [.. GetItems(key).Select(item => GetText(key, item))];

    public List<(string Key, string Value)> GetPairs(string key) =>
    [
        .. (GetStructure(key, value => value.Fields is not null, "an object")?.Fields ?? [])
            .Select(field => (Unescape(key, field.Key), GetText(key, field.Value))),
    ];

    private static string Normalize(string key) => key.Replace("_", "", StringComparison.Ordinal);

    private YamlValue? Find(string key)
    {
        _readKeys.Add(key = Normalize(key));
        return _fields.GetValueOrDefault(key).Value;
    }

    private List<YamlValue> GetItems(string key) => GetStructure(key, value => value.Items is not null, "a list")?.Items ?? [];

    /// <summary>A database column holds a list or an object as JSON text.</summary>
    private YamlValue? GetStructure(string key, Func<YamlValue, bool> isExpected, string expected)
    {
        try
        {
            var value = Find(key);
            if (value is { Text: not null })
            {
                value = FromJson(ImportBudget.ForCurrentHeap().ParseJson(key, GetText(key, value)));
            }

            if (value is null or { Text: "" })
            {
                return null;
            }

            if (isExpected(value))
            {
                return value;
            }

            throw Unsupported($"{key} must be {expected}");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw Unsupported($"{key} must be {expected}");
        }
    }

    private string GetText(string key, YamlValue value) => Unescape(key, value.Text ?? throw Unsupported($"{key} must be a single value"));

    /// <summary>Rejects variables that the request did not supply. A file must not be able to read the environment of the seed.</summary>
    private string Unescape(string key, string text)
    {
        if (!_hasVariables || !text.Contains('$', StringComparison.Ordinal))
        {
            return text;
        }

        if (GatusVariables.FindNames(text).FirstOrDefault() is { } name)
        {
            var advice = name.Contains(':', StringComparison.Ordinal)
                ? "remove the default value, which Gatus does not support"
                : "provide its value, which can be empty (CLI: --expand-env)";
            throw Unsupported($"{key} refers to the environment variable {PlannedEntry.Clean(name, 60)}; {advice}");
        }

        return GatusVariables.Unescape(text);
    }
}
