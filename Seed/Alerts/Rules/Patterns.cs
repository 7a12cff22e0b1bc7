namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>
/// Patterns of one text: <c>*</c> matches any letters, <c>?</c> one; a pattern after <c>!</c> excludes. A text matches when none
/// excludes it and, if there are others, one of them matches. A missing value is the empty text.
/// </summary>
internal sealed class Patterns
{
    private readonly ImmutableArray<string> _excluded;
    private readonly Func<string, string, bool> _matches;

    /// <summary>Makes a list of patterns; an empty list fits everything.</summary>
    /// <param name="patterns">Each as it is written, with its <c>!</c>.</param>
    /// <param name="ofHosts">They are about names of machines, which have no letter case.</param>
    public Patterns(IEnumerable<string> patterns, bool ofHosts = false)
    {
        _matches = ofHosts ? NamePattern.MatchesHost : NamePattern.Matches;
        All = [.. patterns];
        _excluded = [.. All.Where(p => p.StartsWith('!')).Select(p => p[1..])];
        Included = [.. All.Where(p => !p.StartsWith('!'))];
    }

    public static Patterns Any { get; } = new([]);

    /// <summary>Every pattern as it is written, with its <c>!</c>.</summary>
    public ImmutableArray<string> All { get; }

    /// <summary>The patterns without <c>!</c>.</summary>
    public ImmutableArray<string> Included { get; }

    public bool Fit(string text) =>
        !_excluded.Any(p => _matches(p, text)) && (Included.IsEmpty || Included.Any(p => _matches(p, text)));
}

/// <summary>Patterns of several texts by their keys; all must fit.</summary>
internal sealed class KeyedPatterns(IEnumerable<KeyValuePair<string, Patterns>> patterns)
{
    private readonly ImmutableArray<KeyValuePair<string, Patterns>> _patterns = [.. patterns];

    public static KeyedPatterns Any { get; } = new([]);

    public IEnumerable<string> Keys => _patterns.Select(p => p.Key);

    public Patterns? Of(string key) => _patterns.FirstOrDefault(p => p.Key == key).Value;

    /// <param name="textOf">The text of a key, null when there is none.</param>
    public bool Fit(Func<string, string?> textOf) => _patterns.All(p => p.Value.Fit(textOf(p.Key) ?? ""));

    public override string ToString() => string.Join(", ", _patterns.Select(p => $"{p.Key}={string.Join('|', p.Value.All)}"));
}

/// <param name="Labels">The node's labels; a group is the label <c>group</c>.</param>
internal sealed record NodeSelector(Patterns Name, KeyedPatterns Labels)
{
    public static NodeSelector All { get; } = new(Patterns.Any, KeyedPatterns.Any);

    /// <summary>Whether it selects by naming nodes or labels, not only by excluding some.</summary>
    public bool IsPositive => !Name.Included.IsEmpty || Labels.Keys.Any(key => !Labels.Of(key)!.Included.IsEmpty);

    /// <summary>The short form: name patterns and <c>LABEL=PATTERN</c>.</summary>
    public static NodeSelector Parse(IReadOnlyCollection<string> terms) => new(
        new Patterns(terms.Where(term => !term.Contains('=', StringComparison.Ordinal)), ofHosts: true),
        new KeyedPatterns(terms
            .Select(term => term.Split('=', 2, StringSplitOptions.TrimEntries))
            .Where(parts => parts.Length == 2)
            .GroupBy(parts => parts[0], parts => parts[1], StringComparer.Ordinal)
            .Select(label => KeyValuePair.Create(label.Key, new Patterns(label)))));

    public bool Fit(string name, IReadOnlyDictionary<string, string> labels) =>
        Name.Fit(name) && Labels.Fit(key => labels.GetValueOrDefault(key));
}
