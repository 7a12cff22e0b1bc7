using System.Globalization;
using System.Diagnostics.CodeAnalysis;

namespace Hocon;

/// <summary>An immutable, resolved HOCON value: an object, a list or a scalar.</summary>
public closed class HoconValue
{
    private protected HoconValue(HoconOrigin origin, int depth, long size, long valueCount)
    {
        Origin = origin;
        Depth = depth;
        Size = size;
        ValueCount = (int)Math.Min(valueCount, int.MaxValue);
    }

    public HoconOrigin Origin { get; }

    /// <summary>The nesting depth of this value, including the value itself.</summary>
    internal int Depth { get; }

    /// <summary>The total number of values and characters in this subtree. Shared values are counted at each occurrence.</summary>
    internal long Size { get; }

    /// <summary>The number of values in this subtree. Shared values are counted at each occurrence.</summary>
    internal int ValueCount { get; }

    /// <summary>A description of the value's type for use in error messages.</summary>
    public abstract string Kind { get; }

    /// <summary>Renders the value as standard HOCON without substitutions or includes.</summary>
    public string ToHocon() => HoconRenderer.Render(this);

    public override string ToString() => ToHocon();
}

/// <summary>A string, number, boolean or null. Only the text is stored, because HOCON converts between these types on access.</summary>
public sealed class HoconScalar : HoconValue
{
    /// <param name="text">The text without quotes and with escape sequences decoded.</param>
    /// <param name="quoted">True if the value was quoted or concatenated, in which case it is always a string and never null.</param>
    public HoconScalar(string text, bool quoted, HoconOrigin origin)
        : base(origin, 1, 1L + text.Length, 1)
    {
        Text = text;
        IsQuoted = quoted;
        IsNull = !quoted && text == "null";
    }

    public string Text { get; }

    /// <summary>Gets whether the value was quoted or concatenated, which makes it a string even if its text is a number.</summary>
    public bool IsQuoted { get; }

    /// <summary>Gets whether the value is an unquoted <c>null</c>, which marks the key as unset.</summary>
    public bool IsNull { get; }

    public override string Kind => IsNull ? "null"
        : IsQuoted ? "a string"
        : Text is "true" or "false" ? "a boolean"
        : decimal.TryParse(Text, NumberStyles.Float, CultureInfo.InvariantCulture, out _) ? "a number"
        : "a string";
}

public sealed class HoconArray : HoconValue
{
    public HoconArray(IReadOnlyList<HoconValue> items, HoconOrigin origin)
        : base(origin, 1 + GetMaxDepth(items), 1 + items.Sum(i => i.Size), 1 + items.Sum(i => (long)i.ValueCount)) => Items = items;

    /// <summary>The list items in source order.</summary>
    public IReadOnlyList<HoconValue> Items { get; }

    public override string Kind => "a list";

    private static int GetMaxDepth(IReadOnlyList<HoconValue> items) => items.Count == 0 ? 0 : items.Max(i => i.Depth);
}

/// <summary>A HOCON object whose fields are ordered by the first occurrence of each key.</summary>
public sealed class HoconObject : HoconValue
{
    private readonly Dictionary<string, HoconValue> _byKey;

    /// <exception cref="ArgumentException">The fields contain a duplicate key.</exception>
    public HoconObject(IReadOnlyList<KeyValuePair<string, HoconValue>> fields, HoconOrigin origin)
        : base(
            origin,
            1 + GetMaxDepth(fields),
            1 + fields.Sum(f => f.Key.Length + f.Value.Size),
            1 + fields.Sum(f => (long)f.Value.ValueCount))
    {
        Fields = fields;
        _byKey = fields.ToDictionary(StringComparer.Ordinal);
    }

    public static HoconObject Empty { get; } = new([], new HoconOrigin("empty", 0, 0));

    public IReadOnlyList<KeyValuePair<string, HoconValue>> Fields { get; }

    public override string Kind => "an object";

    public bool TryGet(string key, [MaybeNullWhen(false)] out HoconValue value) => _byKey.TryGetValue(key, out value);

    /// <summary>
    /// Returns the value at the given path, or null if the path does not exist. An explicit <c>null</c> is returned as a scalar.
    /// </summary>
    public HoconValue? Find(IEnumerable<string> path)
    {
        HoconValue? current = this;
        foreach (var key in path)
        {
            if (current is not HoconObject o || !o.TryGet(key, out current))
            {
                return null;
            }
        }

        return current;
    }

    /// <summary>Returns the value at a path expression such as <c>a.b."c.d"</c>, or null if the path does not exist.</summary>
    public HoconValue? Find(string path) => Find(HoconPath.Parse(path));

    /// <summary>
    /// Merges this object with a fallback. Fields of this object take precedence, and objects with the same key are merged recursively.
    /// </summary>
    public HoconObject Over(HoconObject fallback)
    {
        if (fallback.Fields.Count == 0 || ReferenceEquals(this, fallback))
        {
            return this;
        }

        return Merge([fallback, this], _ => { });
    }

    /// <summary>
    /// Merges objects so that later fields take precedence. Objects with the same key are merged recursively unless a non-object value was
    /// assigned between them.
    /// </summary>
    /// <param name="objects">One or more objects, oldest first.</param>
    /// <param name="chargeWork">Called with the number of copied fields. Throws if the work limit is exceeded.</param>
    internal static HoconObject Merge(IReadOnlyList<HoconObject> objects, Action<long> chargeWork)
    {
        if (objects.Count == 1)
        {
            return objects[0];
        }

        chargeWork(objects.Sum(o => (long)o.Fields.Count));
        var indexByKey = new Dictionary<string, int>(StringComparer.Ordinal);
        var merged = new List<KeyValuePair<string, HoconValue>>();
        var pendingMerges = new Dictionary<int, List<HoconObject>>();
        foreach (var field in objects.SelectMany(o => o.Fields))
        {
            if (!indexByKey.TryGetValue(field.Key, out var index))
            {
                indexByKey.Add(field.Key, merged.Count);
                merged.Add(field);
                continue;
            }

            if (field.Value is not HoconObject newer || merged[index].Value is not HoconObject older)
            {
                pendingMerges.Remove(index);
            }
            else if (pendingMerges.TryGetValue(index, out var toMerge))
            {
                toMerge.Add(newer);
            }
            else
            {
                pendingMerges.Add(index, [older, newer]);
            }

            merged[index] = field;
        }

        foreach (var (index, toMerge) in pendingMerges)
        {
            merged[index] = KeyValuePair.Create(merged[index].Key, (HoconValue)Merge(toMerge, chargeWork));
        }

        return EnsureWithinLimits(new HoconObject(merged, objects[^1].Origin));
    }

    internal static T EnsureWithinLimits<T>(T value)
        where T : HoconValue
    {
        if (value.Depth > HoconLimits.MaxDepth)
        {
            throw new HoconException(value.Origin, $"nesting exceeds the maximum depth of {HoconLimits.MaxDepth}");
        }

        if (value.Size > HoconLimits.MaxResultSize)
        {
            throw new HoconException(
                value.Origin,
                $"configuration exceeds the limit of {HoconLimits.MaxResultSize} characters; "
                    + $"check for substitutions that expand exponentially");
        }

        return value;
    }

    private static int GetMaxDepth(IReadOnlyList<KeyValuePair<string, HoconValue>> fields) =>
        fields.Count == 0 ? 0 : fields.Max(f => f.Value.Depth);
}
