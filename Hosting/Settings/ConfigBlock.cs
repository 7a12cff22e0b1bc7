using System.Collections.Immutable;

namespace ClusterMonitor.Hosting.Settings;

/// <summary>
/// Provides typed access to one block of a config file. Invalid values throw a <see cref="HoconException"/> that reports the
/// location, key and allowed values. Call <see cref="RejectUnknownKeys"/> after reading all keys to detect misspellings.
/// </summary>
/// <param name="path">The path of the block, such as <c>rules.disk-full</c>, or an empty string for the root.</param>
public class ConfigBlock(HoconObject block, string path)
{
    private readonly SortedSet<string> _knownKeys = new(StringComparer.Ordinal);

    /// <summary>Parses a string value, returning false if the value is invalid.</summary>
    public delegate bool ValueParser<T>(string text, out T value);

    public HoconOrigin Origin => block.Origin;

    public bool Contains(string key) => Find(key) is not null;

    public bool IsBlock(string key) => Find(key) is HoconObject;

    /// <summary>Returns whether the value is a list that contains a block.</summary>
    public bool IsBlockList(string key) => Find(key) is HoconArray list && list.Items.Any(item => item is HoconObject);

    public string GetString(string key) => GetOptionalString(key) ?? throw CreateMissingKeyError(key);

    /// <summary>Returns a string value, or null if the key is not set.</summary>
    public string? GetOptionalString(string key) => Find(key) is { } value ? ReadString(key, value) : null;

    /// <summary>Returns a parsed value, or null if the key is not set.</summary>
    /// <param name="expected">A description of the allowed values, used after "must be" in the error message.</param>
    public T? GetValue<T>(string key, ValueParser<T> parser, string expected)
        where T : struct => Find(key) switch
        {
            null => null,
            HoconScalar scalar when parser(scalar.Text, out var value) => value,
            _ => throw CreateInvalidValueError(key, expected),
        };

    public bool GetBoolean(string key, bool defaultValue) =>
        GetValue<bool>(key, HoconUnits.TryBoolean, HoconUnits.BooleanHint) ?? defaultValue;

    /// <summary>Returns an integer within the specified inclusive range.</summary>
    public int GetInt32(string key, int defaultValue, int min, int max = int.MaxValue) =>
        GetValue(
            key,
            (string t, out int v) =>
                int.TryParse(t, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out v) && v >= min && v <= max,
            max == int.MaxValue ? $"an integer of at least {min}" : $"an integer between {min} and {max}") ?? defaultValue;

    /// <summary>Returns a finite duration within the specified inclusive range.</summary>
    public TimeSpan GetDuration(string key, TimeSpan defaultValue, TimeSpan min, TimeSpan max)
    {
        RejectMissingUnit(key, min, max);
        var value = GetValue(
            key,
            (string t, out TimeSpan v) => HoconUnits.TryDuration(t, out v) && v != Timeout.InfiniteTimeSpan,
            "a duration such as 10s, 5m, 2h or 1d") ?? defaultValue;
        if (value >= min && value <= max)
        {
            return value;
        }

        var allowed = max == TimeSpan.MaxValue
            ? $"at least {FormatDuration(min)}"
            : $"a duration between {FormatDuration(min)} and {FormatDuration(max)}";
        throw CreateInvalidValueError(key, allowed);
    }

    /// <summary>Throws if the value of a duration key is a number other than 0 without a unit.</summary>
    public void RejectMissingUnit(string key, TimeSpan min, TimeSpan max)
    {
        if (Find(key) is HoconScalar scalar && HoconUnits.GetMissingUnitError(scalar.Text, min, max) is { } error)
        {
            throw CreateError(key, scalar, error);
        }
    }

    public string GetChoice(string key, string defaultValue, params ReadOnlySpan<string> allowed)
    {
        var choice = GetOptionalString(key) ?? defaultValue;
        return allowed.Contains(choice) ? choice : throw CreateInvalidValueError(key, $"one of {string.Join(", ", allowed!)}");
    }

    public T GetChoice<T>(string key, T defaultValue, IReadOnlyDictionary<string, T> choices)
        where T : struct => GetValue<T>(key, choices.TryGetValue, FormatChoices(choices.Keys)) ?? defaultValue;

    public ImmutableArray<T> GetChoices<T>(string key, IReadOnlyDictionary<string, T> choices) =>
        [.. GetScalars(key).Select(
            s =>
                choices.TryGetValue(s.Text, out var choice) ? choice : throw CreateInvalidValueError(key, s, FormatChoices(choices.Keys)))];

    /// <summary>Returns a single string or a list of strings as an array, which is empty if the key is not set.</summary>
    public ImmutableArray<string> GetStrings(string key) => [.. GetScalars(key).Select(s => ReadString(key, s))];

    /// <summary>Returns the key-value pairs of a nested block, in file order.</summary>
    public IEnumerable<(string Key, string Value)> GetPairs(string key) =>
        FindObject(key)?.Fields.Select(f => (f.Key, ReadString($"{key}.{HoconPath.Render([f.Key])}", f.Value))) ?? [];

    /// <summary>Returns the key-value pairs of a nested block, sorted by key.</summary>
    public ImmutableSortedDictionary<string, string> GetDictionary(string key) =>
        GetPairs(key).ToImmutableSortedDictionary(p => p.Key, p => p.Value, StringComparer.Ordinal);

    /// <summary>Returns a <c>HOST:PORT</c> value. The port is required if there is no default port.</summary>
    public HostPort GetEndpoint(string key, int? defaultPort, string expectedFormat = HostPort.ExpectedFormat) =>
        ParseEndpoint(key, Find(key) as HoconScalar ?? throw CreateInvalidValueError(key, expectedFormat), defaultPort, expectedFormat);

    /// <summary>Returns a list of <c>HOST:PORT</c> values, which is empty if the key is not set.</summary>
    public ImmutableArray<HostPort> GetEndpoints(string key, int? defaultPort, string expectedFormat = HostPort.ExpectedFormat) =>
        [.. GetScalars(key).Select(s => ParseEndpoint(key, s, defaultPort, expectedFormat))];

    /// <summary>Returns a <c>HOST:PORT</c> value or the URL of a tunnel.</summary>
    public HostPort GetSeedAddress(string key, int defaultPort, string expectedFormat = HostPort.ExpectedFormat) => ParseSeedAddress(
        key, Find(key) as HoconScalar ?? throw CreateInvalidValueError(key, expectedFormat), defaultPort, expectedFormat);

    public ImmutableArray<HostPort> GetSeedAddresses(string key, int defaultPort) =>
        [.. GetScalars(key).Select(s => ParseSeedAddress(key, s, defaultPort, HostPort.ExpectedFormat))];

    /// <summary>Returns a nested block, or null if the key is not set.</summary>
    public ConfigBlock? GetSection(string key) => FindObject(key) is { } inner ? new ConfigBlock(inner, GetFullPath(key)) : null;

    public IEnumerable<string> Keys => block.Fields.Select(f => f.Key);

    /// <summary>Returns a list of nested blocks, which is empty if the key is not set.</summary>
    public IEnumerable<ConfigBlock> GetSections(string key)
    {
        if (Find(key) is not { } value)
        {
            return [];
        }

        var items = value is HoconArray array ? array.Items : throw CreateInvalidValueError(key, value, "a list of blocks: [ { … } ]");
        return items.Select((item, i) => item is HoconObject inner
            ? new ConfigBlock(inner, $"{GetFullPath(key)}[{i}]")
            : throw CreateInvalidValueError($"{key}[{i}]", item, "a block: { … }"));
    }

    /// <summary>Throws if the block contains a key that has not been read.</summary>
    public void RejectUnknownKeys()
    {
        foreach (var (key, value) in block.Fields)
        {
            if (!_knownKeys.Contains(key))
            {
                throw new HoconException(
                    value.Origin,
                    $"unknown key {GetQuotedPath(key)}{SpellingSuggester.FormatHint(key, _knownKeys)} (valid keys: "
                        + $"{string.Join(", ", _knownKeys)})");
            }
        }
    }

    /// <summary>
    /// Creates the error for a block in which none of the given keys is set. If the block contains a likely misspelling, the error reports
    /// the misspelled key instead.
    /// </summary>
    public HoconException CreateMissingKeyError(IReadOnlyCollection<string> keys, string message)
    {
        foreach (var (key, value) in block.Fields.Where(f => !_knownKeys.Contains(f.Key)))
        {
            if (SpellingSuggester.FormatHint(key, keys) is { Length: > 0 } hint)
            {
                return new HoconException(value.Origin, $"unknown key {GetQuotedPath(key)}{hint}");
            }
        }

        return CreateError(message);
    }

    public HoconException CreateMissingKeyError(string key, string expected = "set") =>
        new(block.Origin, $"{path}: missing key \"{key}\", which must be {expected}")
        {
            MissingKey = key,
            Detail = $"must be {expected}",
        };

    public HoconException CreateInvalidValueError(string key, string expected) =>
        Find(key) is { } value
            ? CreateInvalidValueError(key, value, expected)
            : new(block.Origin, $"missing key \"{GetFullPath(key)}\", which must be {expected}")
            {
                MissingKey = key,
                Detail = $"must be {expected}",
            };

    /// <summary>Creates an error for the name of this block.</summary>
    public HoconException CreateInvalidNameError(string expected, string subject = "name") =>
        CreateInvalidNameError(block.Origin, $"{path}: {subject}", expected);

    /// <param name="subject">The text that precedes "must be" in the error message.</param>
    public static HoconException CreateInvalidNameError(HoconOrigin origin, string subject, string expected) =>
        new(origin, $"{subject} must be {expected}") { IsInvalidName = true, Detail = $"must be {expected}" };

    /// <summary>Creates an error for a key.</summary>
    /// <param name="message">The text that follows the key in the error message.</param>
    public HoconException CreateError(string key, string message) => CreateError(key, Find(key) ?? block, message);

    public HoconException CreateError(string message) => new(block.Origin, $"{path}: {message}");

    /// <summary>Creates an error located at a specific value, such as one item of a list.</summary>
    protected HoconException CreateError(string key, HoconValue value, string message) =>
        new(value.Origin, $"{GetFullPath(key)} {message}")
        {
            // The error of an unset key is located at the block, whose label would be the wrong subject.
            Detail = ReferenceEquals(value, block) ? null : message,
        };

    /// <summary>Returns a single scalar or the items of a list. The sequence is empty if the key is not set.</summary>
    protected IEnumerable<HoconScalar> GetScalars(string key) => Find(key) switch
    {
        null => [],
        HoconArray array => array.Items.Select(i => i as HoconScalar ?? throw CreateInvalidValueError(key, i, "a string")),
        var value => [value as HoconScalar ?? throw CreateInvalidValueError(key, value, "a string or a list of strings")],
    };

    /// <summary>Returns the text of a value. Derived classes can override this method to add validation.</summary>
    protected virtual string ReadString(string key, HoconValue value) =>
        value is HoconScalar { IsNull: false } scalar ? scalar.Text : throw CreateInvalidValueError(key, value, "a string");

    private HoconException CreateInvalidValueError(string key, HoconValue value, string expected) =>
        CreateError(key, value, $"must be {expected}, got {(value is HoconScalar { IsNull: false } s ? $"\"{s.Text}\"" : value.Kind)}");

    private HostPort ParseEndpoint(string key, HoconScalar value, int? defaultPort, string expectedFormat) =>
        HostPort.TryParse(value.Text, defaultPort, out var endpoint, out var message, expectedFormat)
            ? endpoint
            : throw CreateInvalidAddressError(key, value, message);

    private HostPort ParseSeedAddress(string key, HoconScalar value, int defaultPort, string expectedFormat) =>
        HostPort.TryParseSeed(value.Text, defaultPort, out var address, out var message, expectedFormat)
            ? address
            : throw CreateInvalidAddressError(key, value, message);

    private HoconException CreateInvalidAddressError(string key, HoconScalar value, string message) =>
        new(value.Origin, $"{GetFullPath(key)} has invalid value \"{value.Text}\": {message}") { Detail = message };

    private static string FormatChoices(IEnumerable<string> choices) => "one of " + string.Join(", ", choices);

    public static string FormatDuration(TimeSpan time) => time.Ticks switch
    {
        0 => "0s",
        var t when t % TimeSpan.TicksPerDay == 0 => $"{time.TotalDays}d",
        var t when t % TimeSpan.TicksPerHour == 0 => $"{time.TotalHours}h",
        var t when t % TimeSpan.TicksPerMinute == 0 => $"{time.TotalMinutes}m",
        var t when t % TimeSpan.TicksPerSecond == 0 => $"{time.TotalSeconds}s",
        _ => $"{time.TotalMilliseconds}ms",
    };

    private string GetFullPath(string key) => path.Length == 0 ? key : $"{path}.{key}";

    /// <summary>Quotes the path unless it already has a quoted segment, as in <c>"shop.example".interval</c>.</summary>
    private string GetQuotedPath(string key) =>
        GetFullPath(key) is var text && text.Contains('"', StringComparison.Ordinal) ? text : $"\"{text}\"";

    private HoconObject? FindObject(string key) => Find(key) switch
    {
        null => null,
        HoconObject inner => inner,
        var value => throw CreateInvalidValueError(key, value, "a block: { … }"),
    };

    private HoconValue? Find(string key)
    {
        _knownKeys.Add(key);
        return block.TryGet(key, out var value) && value is not HoconScalar { IsNull: true } ? value : null;
    }
}
