using System.Collections.Immutable;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Reads the keys of one block of a configuration file. A mistake is a <see cref="HoconException"/> with file, line, column, key and the
/// allowed values. At the end <see cref="NoOthers"/> refuses the keys that nobody read, as they are misspelt.
/// </summary>
/// <param name="path">Position of the block in its file, such as <c>rules.disk-full</c>; empty: the whole file.</param>
public class ConfigBlock(HoconObject block, string path)
{
    private readonly SortedSet<string> _known = new(StringComparer.Ordinal);

    /// <summary>Converts a text; false: it can't.</summary>
    public delegate bool TryRead<T>(string text, out T value);

    public HoconOrigin Origin => block.Origin;

    public bool Has(string key) => Find(key) is not null;

    public bool IsBlock(string key) => Find(key) is HoconObject;

    public string Text(string key) => OptionalText(key) ?? throw Missing(key);

    /// <summary>A text; null: it is not set.</summary>
    public string? OptionalText(string key) => Find(key) is { } value ? TextOf(key, value) : null;

    /// <summary>A converted value; null: it is not set.</summary>
    /// <param name="expected">The allowed values, to follow "it must be".</param>
    public T? Read<T>(string key, TryRead<T> read, string expected)
        where T : struct => Find(key) switch
        {
            null => null,
            HoconScalar scalar when read(scalar.Text, out var value) => value,
            _ => throw Wrong(key, expected),
        };

    public bool Flag(string key, bool ifAbsent) => Read<bool>(key, HoconUnits.TryBoolean, HoconUnits.BooleanHint) ?? ifAbsent;

    /// <summary>A whole number within bounds, both allowed.</summary>
    public int Integer(string key, int ifAbsent, int least, int most = int.MaxValue) =>
        Read(
            key,
            (string t, out int v) =>
                int.TryParse(t, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out v) && v >= least && v <= most,
            most == int.MaxValue ? $"a whole number of at least {least}" : $"a whole number from {least} to {most}") ?? ifAbsent;

    /// <summary>A finite duration within bounds, both allowed.</summary>
    public TimeSpan Duration(string key, TimeSpan ifAbsent, TimeSpan least, TimeSpan most)
    {
        var value = Read(
            key,
            (string t, out TimeSpan v) => HoconUnits.TryDuration(t, out v) && v != Timeout.InfiniteTimeSpan,
            "a duration such as 10s, 5m, 2h, 1d") ?? ifAbsent;
        if (value >= least && value <= most)
        {
            return value;
        }

        var allowed = most == TimeSpan.MaxValue ? $"at least {Shown(least)}" : $"a duration from {Shown(least)} to {Shown(most)}";
        throw Wrong(key, OptionalText(key)!.All(char.IsAsciiDigit) ? $"{allowed}; without a unit it is milliseconds" : allowed);
    }

    public string Word(string key, string ifAbsent, params ReadOnlySpan<string> allowed)
    {
        var word = OptionalText(key) ?? ifAbsent;
        return allowed.Contains(word) ? word : throw Wrong(key, $"one of {string.Join(", ", allowed!)}");
    }

    public T Word<T>(string key, T ifAbsent, IReadOnlyDictionary<string, T> words)
        where T : struct => Read<T>(key, words.TryGetValue, OneOf(words.Keys)) ?? ifAbsent;

    public ImmutableArray<T> Words<T>(string key, IReadOnlyDictionary<string, T> words) =>
        [.. Scalars(key).Select(s => words.TryGetValue(s.Text, out var word) ? word : throw Wrong(key, s, OneOf(words.Keys)))];

    /// <summary>One text or a list of them; empty: it is not set.</summary>
    public ImmutableArray<string> Texts(string key) => [.. Scalars(key).Select(s => TextOf(key, s))];

    /// <summary>A block of freely named texts, in the order of the file.</summary>
    public IEnumerable<(string Key, string Value)> Pairs(string key) =>
        Block(key)?.Fields.Select(f => (f.Key, TextOf($"{key}.{HoconPath.Render([f.Key])}", f.Value))) ?? [];

    /// <summary>The same, by name.</summary>
    public ImmutableSortedDictionary<string, string> Map(string key) =>
        Pairs(key).ToImmutableSortedDictionary(p => p.Key, p => p.Value, StringComparer.Ordinal);

    /// <summary>One <c>HOST:PORT</c>; without a default, the port must be there.</summary>
    public HostPort Server(string key, int? defaultPort) =>
        ServerOf(key, Find(key) as HoconScalar ?? throw Wrong(key, HostPort.Hint), defaultPort);

    /// <summary>Several of them; empty: it is not set.</summary>
    public ImmutableArray<HostPort> Servers(string key, int? defaultPort) => [.. Scalars(key).Select(s => ServerOf(key, s, defaultPort))];

    /// <summary>A block within this one; null: it is not set.</summary>
    public ConfigBlock? Inner(string key) => Block(key) is { } inner ? new ConfigBlock(inner, Join(key)) : null;

    public IEnumerable<string> Keys => block.Fields.Select(f => f.Key);

    /// <summary>A list of blocks; empty: it is not set.</summary>
    public IEnumerable<ConfigBlock> Blocks(string key)
    {
        if (Find(key) is not { } value)
        {
            return [];
        }

        var items = value is HoconArray array ? array.Items : throw Wrong(key, value, "a list of blocks: [ { … } ]");
        return items.Select((item, i) => item is HoconObject inner
            ? new ConfigBlock(inner, $"{Join(key)}[{i}]")
            : throw Wrong($"{key}[{i}]", item, "a block: { … }"));
    }

    /// <summary>Refuses keys that nobody asked for.</summary>
    public void NoOthers()
    {
        foreach (var (key, value) in block.Fields)
        {
            if (!_known.Contains(key))
            {
                throw new HoconException(
                    value.Origin, $"{Join(key)} is no key{DidYouMean.Hint(key, _known)}; allowed here: {string.Join(", ", _known)}");
            }
        }
    }

    /// <summary>The error when none of these keys is set: perhaps one was misspelt.</summary>
    public HoconException Missing(IReadOnlyCollection<string> keys, string problem)
    {
        foreach (var (key, value) in block.Fields.Where(f => !_known.Contains(f.Key)))
        {
            if (DidYouMean.Hint(key, keys) is { Length: > 0 } hint)
            {
                return new HoconException(value.Origin, $"{Join(key)} is no key{hint}");
            }
        }

        return Problem(problem);
    }

    public HoconException Missing(string key, string expected = "set") => new(block.Origin, $"{path} has no {key}; it must be {expected}");

    public HoconException Wrong(string key, string expected) =>
        Find(key) is { } value ? Wrong(key, value, expected) : new(block.Origin, $"{Join(key)} is not set; it must be {expected}");

    /// <param name="problem">To follow the key.</param>
    public HoconException Problem(string key, string problem) => Problem(key, Find(key) ?? block, problem);

    public HoconException Problem(string problem) => new(block.Origin, $"{path}: {problem}");

    /// <summary>The same at a value, which may be one of several at the key.</summary>
    protected HoconException Problem(string key, HoconValue value, string problem) => new(value.Origin, $"{Join(key)} {problem}");

    /// <summary>One text or the items of a list; empty: it is not set.</summary>
    protected IEnumerable<HoconScalar> Scalars(string key) => Find(key) switch
    {
        null => [],
        HoconArray array => array.Items.Select(i => i as HoconScalar ?? throw Wrong(key, i, "a text")),
        var value => [value as HoconScalar ?? throw Wrong(key, value, "a text or a list of texts")],
    };

    /// <summary>The text of a value; a class with narrower rules for texts checks it here.</summary>
    protected virtual string TextOf(string key, HoconValue value) =>
        value is HoconScalar { IsNull: false } scalar ? scalar.Text : throw Wrong(key, value, "a text");

    private HoconException Wrong(string key, HoconValue value, string expected) =>
        Problem(key, value, $"is {(value is HoconScalar { IsNull: false } s ? $"\"{s.Text}\"" : value.Kind)}; it must be {expected}");

    private HostPort ServerOf(string key, HoconScalar value, int? defaultPort) =>
        HostPort.TryParse(value.Text, defaultPort, out var server, out var problem)
            ? server
            : throw Problem(key, value, $"is \"{value.Text}\"; it {problem}");

    private static string OneOf(IEnumerable<string> words) => "one of " + string.Join(", ", words);

    private static string Shown(TimeSpan time) => time.Ticks switch
    {
        0 => "0s",
        var t when t % TimeSpan.TicksPerDay == 0 => $"{time.TotalDays}d",
        var t when t % TimeSpan.TicksPerHour == 0 => $"{time.TotalHours}h",
        var t when t % TimeSpan.TicksPerMinute == 0 => $"{time.TotalMinutes}m",
        var t when t % TimeSpan.TicksPerSecond == 0 => $"{time.TotalSeconds}s",
        _ => $"{time.TotalMilliseconds}ms",
    };

    private string Join(string key) => path.Length == 0 ? key : $"{path}.{key}";

    private HoconObject? Block(string key) => Find(key) switch
    {
        null => null,
        HoconObject inner => inner,
        var value => throw Wrong(key, value, "a block: { … }"),
    };

    private HoconValue? Find(string key)
    {
        _known.Add(key);
        return block.TryGet(key, out var value) && value is not HoconScalar { IsNull: true } ? value : null;
    }
}
