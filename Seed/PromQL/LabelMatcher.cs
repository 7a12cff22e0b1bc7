namespace ClusterMonitor.Seed.PromQL;

internal enum MatchOperator
{
    Equal,
    NotEqual,
    Regex,
    NotRegex,
}

/// <summary>Tests the value of one label. A missing label has the empty value. Instances are thread-safe.</summary>
internal sealed class LabelMatcher
{
    private readonly Func<string, bool> _isMatch;

    /// <exception cref="PromQLException">The value is not a valid regular expression.</exception>
    public LabelMatcher(string name, MatchOperator op, string value)
    {
        Name = name;
        Operator = op;
        Value = value;
        (_isMatch, PatternSize) = op is MatchOperator.Equal or MatchOperator.NotEqual
            ? (new Func<string, bool>(value.Equals), 0)
            : Re2Pattern.CreatePredicate(value);
    }

    public string Name { get; }

    public MatchOperator Operator { get; }

    public string Value { get; }

    /// <inheritdoc cref="Re2Compiler.Size"/>
    public int PatternSize { get; }

    public bool Matches(string value) =>
        (_isMatch(value) || MatchesNormalizedBound(value)) == (Operator is MatchOperator.Equal or MatchOperator.Regex);

    public override string ToString() =>
        (LabelSet.IsLegacyName(Name) ? Name : LabelSet.Quote(Name))
        + Operator switch { MatchOperator.Equal => "=", MatchOperator.NotEqual => "!=", MatchOperator.Regex => "=~", _ => "!~" }
        + LabelSet.Quote(Value);

    /// <summary>Prometheus 3 stores the bound "1" as "1.0", so its dashboards select that form.</summary>
    private bool MatchesNormalizedBound(string value) =>
        Name is "le" or "quantile" && long.TryParse(value, CultureInfo.InvariantCulture, out _) && _isMatch(value + ".0");
}
