using ClusterMonitor.Seed.PromQL.Evaluation;

namespace ClusterMonitor.Seed.PromQL.Syntax;

/// <summary>Parses an expression by precedence climbing and checks the types of its operands.</summary>
internal sealed class Parser
{
    /// <summary>The step of a subquery that does not specify one, which is the default evaluation interval of Prometheus.</summary>
    private const long DefaultSubqueryStepMs = 60_000;

    private const int PowerPrecedence = 6;

    // Longer symbols come before their prefixes.
    private static readonly (string Token, int Precedence)[] Operators =
    [
        ("or", 1), ("and", 2), ("unless", 2), ("==", 3), ("!=", 3), ("<=", 3), (">=", 3), ("<", 3), (">", 3), ("+", 4), ("-", 4), ("*", 5),
        ("/", 5), ("%", 5), ("atan2", 5), ("^", PowerPrecedence),
    ];

    private readonly Scanner _scanner;
    private int _depth;
    private int _selectorCount;
    private int _matcherCount;
    private int _patternSize;

    private Parser(string text) => _scanner = text.Length <= PromQLLimits.MaxLength
        ? new Scanner(text)
        : throw Scanner.CreateError(0, $"the expression is longer than {PromQLLimits.MaxLength:N0} characters");

    /// <exception cref="PromQLException">The expression is invalid or not supported.</exception>
    public static Expression Parse(string text)
    {
        var parser = new Parser(text);
        var expression = parser.ParseExpression(0);
        return parser._scanner.IsAtEnd ? expression : throw parser._scanner.CreateUnexpectedError("an operator");
    }

    private static PromQLException CreateUnsupportedError(int position, string feature) =>
        Scanner.CreateError(position, $"{feature} is an experimental Prometheus feature and is not supported");

    private static string Describe(QueryResultType type) => type switch
    {
        QueryResultType.Scalar => "a scalar",
        QueryResultType.Vector => "an instant vector",
        QueryResultType.Matrix => "a range vector such as x[5m]",
        _ => "a string",
    };

    private static void Require(bool condition, int position, string message)
    {
        if (!condition)
        {
            throw Scanner.CreateError(position, message);
        }
    }

    private Expression ParseExpression(int minPrecedence)
    {
        CheckDepth(++_depth);
        var left = ParseUnary();
        while (Array.Find(Operators, op => char.IsLetter(op.Token[0]) ? _scanner.IsAtKeyword(op.Token) : _scanner.IsAt(op.Token))
            is { Token: { } token, Precedence: var precedence } && precedence >= minPrecedence)
        {
            left = ParseBinary(left, token, precedence);
            CheckDepth(left.Depth);
        }

        _depth--;
        return left;
    }

    private void CheckDepth(int depth) => Require(
        depth <= PromQLLimits.MaxDepth,
        _scanner.Position,
        $"the expression has more than {PromQLLimits.MaxDepth} levels of operators, functions or parentheses; simplify it");

    private BinaryExpression ParseBinary(Expression left, string op, int precedence)
    {
        var position = _scanner.Position;
        _ = _scanner.TryRead(op) || _scanner.TryReadKeyword(op);
        Require(!(op is "<" or ">" && _scanner.IsAt("/")), position, $"the operator {op}/ needs native histograms and is not supported");
        var returnsBool = _scanner.TryReadKeyword("bool");
        var matching = ParseMatching();
        var right = ParseExpression(precedence == PowerPrecedence ? precedence : precedence + 1);
        var result = new BinaryExpression(op, left, right, returnsBool, matching);
        var hasScalar = left.Type == QueryResultType.Scalar || right.Type == QueryResultType.Scalar;
        Require(
            result.Children.All(operand => operand.Type is QueryResultType.Scalar or QueryResultType.Vector),
            position,
            $"the operands of {op} must be scalars or instant vectors");
        Require(!returnsBool || result.IsComparison, position, "bool can only be used with a comparison");
        Require(
            returnsBool || !result.IsComparison || result.Type != QueryResultType.Scalar,
            position,
            $"a comparison between scalars requires bool, as in {op} bool");
        Require(!hasScalar || !result.IsSetOperation, position, $"the operands of {op} must be instant vectors");
        Require(!hasScalar || matching.Grouping.Names.IsEmpty, position, "on and ignoring require two instant vectors");
        Require(
            !result.IsSetOperation || matching.Cardinality == MatchCardinality.OneToOne,
            position,
            $"group_left and group_right cannot be used with {op}");
        return result;
    }

    private VectorMatching ParseMatching()
    {
        var position = _scanner.Position;
        var matching = VectorMatching.Default;
        if (TryParseGrouping("on", "ignoring") is { } grouping)
        {
            var cardinality = _scanner.TryReadKeyword("group_left") ? MatchCardinality.ManyToOne
                : _scanner.TryReadKeyword("group_right") ? MatchCardinality.OneToMany
                : MatchCardinality.OneToOne;
            var copied = cardinality != MatchCardinality.OneToOne && _scanner.IsAt("(") ? ParseLabelNames() : [];
            Require(!grouping.Includes || !copied.Overlaps(grouping.Names), position, "a label cannot be listed in both on and group");
            matching = new VectorMatching(grouping, cardinality, copied);
        }

        return matching;
    }

    private LabelGrouping? TryParseGrouping(string including, string excluding) =>
        _scanner.TryReadKeyword(including) ? new LabelGrouping(Includes: true, ParseLabelNames())
        : _scanner.TryReadKeyword(excluding) ? new LabelGrouping(Includes: false, ParseLabelNames())
        : null;

    private ImmutableHashSet<string> ParseLabelNames() => [.. ParseList("(", ")", ParseLabelName)];

    private string ParseLabelName() => (_scanner.IsAtString ? _scanner.ReadString() : _scanner.ReadName()) is { Length: > 0 } name
        ? name
        : throw _scanner.CreateUnexpectedError("a label name");

    private List<T> ParseList<T>(string open, string close, Func<T> parseItem)
    {
        var items = new List<T>();
        _scanner.Read(open);
        while (!_scanner.TryRead(close))
        {
            items.Add(parseItem());
            if (!_scanner.IsAt(close))
            {
                _scanner.Read(",", $"\",\" or \"{close}\"");
            }
        }

        return items;
    }

    private Expression ParseUnary()
    {
        var position = _scanner.Position;
        var isNegative = _scanner.TryRead("-");
        if (!isNegative && !_scanner.TryRead("+"))
        {
            return ParsePostfix();
        }

        var operand = ParseExpression(PowerPrecedence);
        Require(operand.Type is QueryResultType.Scalar or QueryResultType.Vector, position, "a sign requires a scalar or instant vector");
        return !isNegative ? operand
            : operand is NumberLiteral number ? new NumberLiteral(-number.Value)
            : new CallExpression(CallExpression.Negation, operand.Type, operand);
    }

    private Expression ParsePostfix()
    {
        var isParenthesized = _scanner.IsAt("(");
        var expression = ParsePrimary();
        var selector = isParenthesized ? null : expression as SelectorExpression;
        if (selector is not null && !_scanner.IsAt("["))
        {
            expression = new SelectorExpression(selector.Matchers, 0, ParseModifiers());
            selector = null;
        }

        while (_scanner.Position is var position && _scanner.TryRead("["))
        {
            var rangeMs = ParsePositiveDuration();
            if (_scanner.TryRead(":"))
            {
                Require(expression.Type == QueryResultType.Vector, position, "a subquery requires an instant vector");
                var stepMs = _scanner.IsAt("]") ? DefaultSubqueryStepMs : ParsePositiveDuration();
                _scanner.Read("]");
                expression = new SubqueryExpression(expression, rangeMs, stepMs, ParseModifiers());
            }
            else
            {
                var minPolls = _scanner.TryRead(",") ? ParseMinPolls() : 0;
                _scanner.Read("]");
                Require(selector is not null, position, "a range must directly follow a selector; use a subquery such as [5m:10s] instead");
                expression = new SelectorExpression(selector!.Matchers, rangeMs, ParseModifiers()) { MinPolls = minPolls };
            }

            selector = null;
        }

        var hasModifier = _scanner.IsAtKeyword("offset") || _scanner.IsAt("@");
        Require(!hasModifier, _scanner.Position, "offset and @ must follow a selector or subquery");
        return expression;
    }

    /// <summary>Parses the option in <c>[1m, polls=4]</c>, an extension of PromQL on which board variables are built.</summary>
    private int ParseMinPolls()
    {
        var position = _scanner.Position;
        var hasOption = _scanner.TryReadKeyword("polls") && _scanner.TryRead("=");
        var polls = hasOption ? Enumerable.Range(1, 9).FirstOrDefault(digit => _scanner.TryRead($"{digit}")) : 0;
        Require(polls > 0 && _scanner.IsAt("]"), position, "expected a number of polls from 1 to 9, as in [1m, polls=4]");
        return polls;
    }

    private TimeModifiers ParseModifiers()
    {
        long? offsetMs = null;
        Func<QueryRange, long>? getAtMs = null;
        while (_scanner.Position is var position)
        {
            if (_scanner.TryReadKeyword("offset"))
            {
                Require(offsetMs is null, position, "offset can be set only once");
                offsetMs = ParseSignedMs("a duration such as 5m");
            }
            else if (_scanner.TryRead("@"))
            {
                Require(getAtMs is null, position, "@ can be set only once");
                getAtMs = ParseAt();
            }
            else if (_scanner.IsAtKeyword("anchored") || _scanner.IsAtKeyword("smoothed"))
            {
                throw CreateUnsupportedError(position, _scanner.ReadName());
            }
            else
            {
                break;
            }
        }

        return new TimeModifiers(offsetMs ?? 0, getAtMs);
    }

    private Func<QueryRange, long> ParseAt()
    {
        var isStart = _scanner.TryReadKeyword("start");
        if (isStart || _scanner.TryReadKeyword("end"))
        {
            _scanner.Read("(");
            _scanner.Read(")");
            return range => isStart ? range.StartMs : range.EndMs;
        }

        var timeMs = ParseSignedMs("a Unix timestamp, start() or end()");
        return _ => timeMs;
    }

    private long ParsePositiveDuration()
    {
        var position = _scanner.Position;
        var durationMs = ParseSignedMs("a duration such as 5m");
        if (_scanner.Current is '+' or '-' or '*' or '/' or '%' or '^')
        {
            throw CreateUnsupportedError(position, "duration arithmetic");
        }

        Require(durationMs > 0, position, "the duration must be greater than 0");
        return durationMs;
    }

    private long ParseSignedMs(string expected)
    {
        var position = _scanner.Position;
        var sign = _scanner.TryRead("-") ? -1 : 1;
        _ = sign > 0 && _scanner.TryRead("+");
        if (!_scanner.IsAtNumber)
        {
            var isExpression = _scanner.IsAt("(") || ((string[])["step", "range", "min_of", "max_of"]).Any(_scanner.IsAtKeyword);
            throw isExpression ? CreateUnsupportedError(position, "duration arithmetic") : _scanner.CreateUnexpectedError(expected);
        }

        var ms = Math.Round(_scanner.ReadNumber() * 1000);
        Require(ms <= PromQLDuration.MaxMs, position, "the value is out of range");
        return sign * (long)ms;
    }

    private Expression ParsePrimary()
    {
        var position = _scanner.Position;
        if (_scanner.TryRead("("))
        {
            var inner = ParseExpression(0);
            _scanner.Read(")", "an operator or \")\"");
            return inner;
        }

        if (_scanner.IsAtNumber || _scanner.IsAtString)
        {
            return _scanner.IsAtNumber ? new NumberLiteral(_scanner.ReadNumber()) : new StringLiteral(_scanner.ReadString());
        }

        var name = _scanner.ReadName();
        var keyword = name.ToLowerInvariant();
        if (keyword is "inf" or "nan")
        {
            return new NumberLiteral(keyword == "inf" ? double.PositiveInfinity : double.NaN);
        }

        if (name.Length == 0 && !_scanner.IsAt("{"))
        {
            throw _scanner.CreateUnexpectedError("a metric name, number or function");
        }

        var isGrouped = _scanner.IsAtKeyword("by") || _scanner.IsAtKeyword("without");
        if (FunctionCatalog.Experimental.Contains(keyword) && (isGrouped || _scanner.IsAt("(")))
        {
            throw CreateUnsupportedError(position, name);
        }

        if (FunctionCatalog.Aggregations.TryGetValue(keyword, out var parameters) && (isGrouped || _scanner.IsAt("(")))
        {
            var grouping = TryParseGrouping("by", "without");
            var arguments = ParseArguments(keyword, new FunctionSignature(QueryResultType.Vector, parameters), position);
            return new AggregateExpression(keyword, grouping ?? TryParseGrouping("by", "without") ?? new(Includes: true, []), arguments);
        }

        return _scanner.IsAt("(") ? ParseCall(name, position) : ParseSelector(name, position);
    }

    private CallExpression ParseCall(string name, int position)
    {
        if (!FunctionCatalog.Functions.TryGetValue(name, out var signature))
        {
            var hint = SpellingSuggester.FormatHint(name, FunctionCatalog.Functions.Keys.Concat(FunctionCatalog.Aggregations.Keys));
            throw Scanner.CreateError(position, $"unknown function {name}{hint}");
        }

        return new CallExpression(name, signature.Result, ParseArguments(name, signature, position));
    }

    private Expression[] ParseArguments(string name, FunctionSignature signature, int position)
    {
        var arguments = ParseList("(", ")", () => (_scanner.Position, Value: ParseExpression(0)));
        var expected = signature.Parameters;
        var minCount = expected.Length - (signature.IsLastOptional ? 1 : 0);
        Require(
            arguments.Count >= minCount && (arguments.Count <= expected.Length || signature.IsLastRepeated),
            position,
            $"wrong number of arguments for {name}; expected {string.Join(", then ", expected.Select(Describe).DefaultIfEmpty("none"))}");
        foreach (var (index, argument) in arguments.Index())
        {
            var type = expected[Math.Min(index, expected.Length - 1)];
            Require(argument.Value.Type == type, argument.Position, $"argument {index + 1} of {name} must be {Describe(type)}");
        }

        return [.. arguments.Select(argument => argument.Value)];
    }

    private SelectorExpression ParseSelector(string name, int position)
    {
        CheckCount(++_selectorCount, PromQLLimits.MaxSelectors, "selectors", position);
        if (_scanner.IsAt(".") && name.Length > 0)
        {
            throw Scanner.CreateError(_scanner.Position, "unexpected \".\"; use underscores in metric names, as in system_cpu_utilization");
        }

        var matchers = _scanner.IsAt("{") ? ParseList("{", "}", ParseMatcher) : [];
        if (name.Length > 0)
        {
            Require(matchers.TrueForAll(matcher => matcher.Name != LabelSet.NameLabel), position, "the metric name is set twice");
            matchers.Insert(0, new LabelMatcher(LabelSet.NameLabel, MatchOperator.Equal, name));
        }

        Require(matchers.Exists(matcher => !matcher.Matches("")), position, "a selector needs a metric name or a non-empty matcher");
        return new SelectorExpression([.. matchers], 0, default);
    }

    private LabelMatcher ParseMatcher()
    {
        CheckCount(++_matcherCount, PromQLLimits.MaxMatchers, "label matchers", _scanner.Position);
        var isQuoted = _scanner.IsAtString;
        var name = ParseLabelName();
        if (isQuoted && _scanner.Current is ',' or '}')
        {
            return new LabelMatcher(LabelSet.NameLabel, MatchOperator.Equal, name);
        }

        var op = _scanner.TryRead("=~") ? MatchOperator.Regex
            : _scanner.TryRead("!~") ? MatchOperator.NotRegex
            : _scanner.TryRead("!=") ? MatchOperator.NotEqual
            : _scanner.TryRead("=") ? MatchOperator.Equal
            : throw _scanner.CreateUnexpectedError("=, !=, =~ or !~");
        var position = _scanner.Position;
        var value = _scanner.IsAtString ? _scanner.ReadString() : throw _scanner.CreateUnexpectedError("a label value in quotes");
        try
        {
            var matcher = new LabelMatcher(name, op, value);
            _patternSize += matcher.PatternSize;
            Require(_patternSize <= PromQLLimits.MaxPatternSize, position, "the regular expressions are too large in total; simplify them");
            return matcher;
        }
        catch (PromQLException e)
        {
            throw Scanner.CreateError(position, e.Message);
        }
    }

    private static void CheckCount(int count, int max, string noun, int position) =>
        Require(count <= max, position, $"the expression has more than {max:N0} {noun}; split it");
}
