using System.Collections.Immutable;

namespace ClusterMonitor.Client.Fleet;

/// <summary>
/// A list of glob patterns, where <c>*</c> matches any sequence, <c>?</c> matches one character, and a leading <c>!</c> marks an exclude
/// pattern. A value must not match any exclude pattern. If there are include patterns, the value must also match at least one of them. A
/// missing value is treated as an empty string.
/// </summary>
internal sealed class Patterns
{
    private readonly ImmutableArray<string> _excluded;
    private readonly Func<string, string, bool> _matcher;

    /// <summary>Creates a pattern list. An empty list matches every value.</summary>
    /// <param name="patterns">The patterns, including any leading <c>!</c>.</param>
    /// <param name="isHostName">True to match host names, which are case-insensitive.</param>
    public Patterns(IEnumerable<string> patterns, bool isHostName = false)
    {
        _matcher = isHostName ? NamePattern.MatchesHost : NamePattern.Matches;
        All = [.. patterns];
        _excluded = [.. All.Where(p => p.StartsWith('!')).Select(p => p[1..])];
        Included = [.. All.Where(p => !p.StartsWith('!'))];
    }

    public static Patterns Any { get; } = new([]);

    /// <summary>Gets all patterns as written, including any leading <c>!</c>.</summary>
    public ImmutableArray<string> All { get; }

    /// <summary>Gets the patterns that do not start with <c>!</c>.</summary>
    public ImmutableArray<string> Included { get; }

    public bool Matches(string text) => !MatchesAny(_excluded, text) && (Included.IsEmpty || MatchesAny(Included, text));

    // Avoid allocating a closure, because a reload matches every rule against every node and check.
    private bool MatchesAny(ImmutableArray<string> patterns, string text)
    {
        foreach (var pattern in patterns)
        {
            if (_matcher(pattern, text))
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>
/// A set of pattern lists indexed by key. The set matches only if the value of every key matches the patterns for that key.
/// </summary>
internal sealed class KeyedPatterns(IEnumerable<KeyValuePair<string, Patterns>> patterns)
{
    private readonly ImmutableArray<KeyValuePair<string, Patterns>> _patterns = [.. patterns];

    public static KeyedPatterns Any { get; } = new([]);

    public IEnumerable<string> Keys => _patterns.Select(p => p.Key);

    public Patterns? Find(string key) => _patterns.FirstOrDefault(p => p.Key == key).Value;

    /// <param name="getValue">Returns the value for a key, or null if the key is missing.</param>
    public bool Matches(Func<string, string?> getValue) => _patterns.All(p => p.Value.Matches(getValue(p.Key) ?? ""));

    // Avoid allocating a closure, because every scrape target is matched against every node.
    public bool Matches(IReadOnlyDictionary<string, string> values)
    {
        foreach (var (key, keyPatterns) in _patterns)
        {
            if (!keyPatterns.Matches(values.GetValueOrDefault(key) ?? ""))
            {
                return false;
            }
        }

        return true;
    }

    public override string ToString() => string.Join(", ", _patterns.Select(p => $"{p.Key}={string.Join('|', p.Value.All)}"));
}

/// <param name="Labels">The patterns for node labels. Groups are matched through the <c>group</c> label.</param>
internal sealed record NodeSelector(Patterns Name, KeyedPatterns Labels)
{
    public static NodeSelector All { get; } = new(Patterns.Any, KeyedPatterns.Any);

    /// <summary>Gets a value indicating whether the selector has at least one include pattern for names or labels.</summary>
    public bool HasIncludes => !Name.Included.IsEmpty || Labels.Keys.Any(key => !Labels.Find(key)!.Included.IsEmpty);

    /// <summary>Parses the short form, which consists of name patterns and <c>LABEL=PATTERN</c> terms.</summary>
    public static NodeSelector Parse(IReadOnlyCollection<string> terms) => terms.Count == 0 ? All : new(
        new Patterns(terms.Where(term => !term.Contains('=', StringComparison.Ordinal)), isHostName: true),
        new KeyedPatterns(terms
            .Select(term => NormalizeExclusion(term).Split('=', 2, StringSplitOptions.TrimEntries))
            .Where(parts => parts.Length == 2)
            .GroupBy(parts => parts[0], parts => parts[1], StringComparer.Ordinal)
            .Select(label => KeyValuePair.Create(label.Key, new Patterns(label)))));

    public bool Matches(string name, IReadOnlyDictionary<string, string> labels) =>
        Name.Matches(name) && Labels.Matches(labels);

    /// <summary>Returns the term without its negation, or null if the term is not an exclusion.</summary>
    public static string? GetExcludedTerm(string term) => term.Split('=', 2, StringSplitOptions.TrimEntries) switch
    {
        [['!', .. var name]] => name,
        [['!', .. var label], var pattern] => $"{label}={pattern}",
        [[.. var label, '!'], var pattern] => $"{label}={pattern}",
        [var label, ['!', .. var pattern]] => $"{label}={pattern}",
        _ => null,
    };

    /// <summary>Rewrites <c>!dc=fra</c> and <c>dc!=fra</c> as <c>dc=!fra</c>.</summary>
    private static string NormalizeExclusion(string term) =>
        GetExcludedTerm(term)?.Split('=', 2) is [var label, var pattern] ? $"{label}=!{pattern}" : term;
}
