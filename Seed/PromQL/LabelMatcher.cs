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
        _isMatch = op is MatchOperator.Equal or MatchOperator.NotEqual ? value.Equals : Re2Pattern.CreatePredicate(value);
    }

    public string Name { get; }

    public MatchOperator Operator { get; }

    public string Value { get; }

    public bool Matches(string value) => _isMatch(value) == (Operator is MatchOperator.Equal or MatchOperator.Regex);

    public override string ToString() =>
        (LabelSet.IsLegacyName(Name) ? Name : LabelSet.Quote(Name))
        + Operator switch { MatchOperator.Equal => "=", MatchOperator.NotEqual => "!=", MatchOperator.Regex => "=~", _ => "!~" }
        + LabelSet.Quote(Value);
}
