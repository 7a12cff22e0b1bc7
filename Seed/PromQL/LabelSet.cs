namespace ClusterMonitor.Seed.PromQL;

/// <summary>An immutable set of labels, sorted by name. A label with an empty value is the same as a missing label.</summary>
internal sealed class LabelSet : IEquatable<LabelSet>, IComparable<LabelSet>
{
    public const string NameLabel = "__name__";

    private int _hashCode;
    private LabelSet? _withoutName;

    private LabelSet(ImmutableArray<KeyValuePair<string, string>> pairs) => Pairs = pairs;

    public static LabelSet Empty { get; } = new([]);

    public ImmutableArray<KeyValuePair<string, string>> Pairs { get; }

    /// <summary>Gets the estimated memory of the pairs and their values. Names are usually shared.</summary>
    public int SizeBytes => Pairs.Sum(pair => (2 * IntPtr.Size) + (sizeof(char) * pair.Value.Length));

    /// <summary>Gets the value of a label, or an empty string if it is missing.</summary>
    public string this[string name]
    {
        get
        {
            foreach (var (key, value) in Pairs)
            {
                if (key == name)
                {
                    return value;
                }
            }

            return "";
        }
    }

    /// <summary>Creates a set. If a name occurs more than once, the last value is used.</summary>
    public static LabelSet Create(IEnumerable<KeyValuePair<string, string>> pairs)
    {
        var sorted = new SortedList<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in pairs)
        {
            sorted[key] = value;
        }

        return new([.. sorted.Where(pair => pair.Value.Length > 0)]);
    }

    /// <summary>Returns whether a name can be written without quotes.</summary>
    public static bool IsLegacyName(string name) =>
        name is [not (>= '0' and <= '9'), ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');

    public static string Quote(string text) =>
        $"\"{new StringBuilder(text).Replace("\\", @"\\").Replace("\"", "\\\"").Replace("\n", @"\n")}\"";

    /// <summary>Sets a label, or removes it if the value is empty.</summary>
    public LabelSet With(string name, string value) => this[name] == value ? this : Create(Pairs.Append(new(name, value)));

    public LabelSet Where(Predicate<string> includeName) =>
        Pairs.RemoveAll(pair => !includeName(pair.Key)) is var kept && kept.Length < Pairs.Length ? new(kept) : this;

    /// <summary>Removes the metric name. The result is cached, because rules evaluate the same series again and again.</summary>
    public LabelSet WithoutName() => _withoutName ??= Where(static name => name != NameLabel);

    public bool Equals(LabelSet? other) =>
        ReferenceEquals(this, other) || (other is not null && GetHashCode() == other.GetHashCode() && CompareTo(other) == 0);

    public override bool Equals(object? obj) => Equals(obj as LabelSet);

    public override int GetHashCode()
    {
        if (_hashCode == 0)
        {
            var hash = new HashCode();
            foreach (var (key, value) in Pairs)
            {
                hash.Add(key);
                hash.Add(value);
            }

            _hashCode = hash.ToHashCode();
        }

        return _hashCode;
    }

    public int CompareTo(LabelSet? other)
    {
        var others = other?.Pairs ?? [];
        for (var i = 0; i < Math.Min(Pairs.Length, others.Length); i++)
        {
            var order = string.CompareOrdinal(Pairs[i].Key, others[i].Key);
            if ((order != 0 ? order : string.CompareOrdinal(Pairs[i].Value, others[i].Value)) is not 0 and var result)
            {
                return result;
            }
        }

        return Pairs.Length - others.Length;
    }

    /// <summary>Formats the set as a selector, such as <c>up{job="api"}</c>.</summary>
    public override string ToString()
    {
        var labels = Pairs.Where(pair => pair.Key != NameLabel)
            .Select(pair => $"{(IsLegacyName(pair.Key) ? pair.Key : Quote(pair.Key))}={Quote(pair.Value)}");
        return Pairs is [{ Key: NameLabel, Value: var name }] ? name : $"{this[NameLabel]}{{{string.Join(", ", labels)}}}";
    }
}
