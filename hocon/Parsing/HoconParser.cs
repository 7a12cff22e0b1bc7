namespace Hocon.Parsing;

/// <summary>
/// A recursive descent parser that converts text to nodes. The recursion depth is bounded by <see cref="HoconLimits.MaxDepth"/>.
/// </summary>
internal sealed class HoconParser
{
    private const string MissingValueError = "missing value; use \"\" for an empty string or null for no value";

    private readonly HoconScanner _scanner;
    private readonly IncludeScope _includes;
    private readonly IReadOnlyList<string> _prefix;
    private readonly int _depth;

    private HoconParser(HoconSource source, IReadOnlyList<string> prefix, int depth, IncludeScope includes)
    {
        _scanner = new HoconScanner(source.Text, source.Name);
        _prefix = prefix;
        _depth = depth;
        _includes = includes;
    }

    /// <summary>Parses a source into an object that may already contain settings.</summary>
    /// <param name="prefix">The path of <paramref name="target"/> from the root.</param>
    /// <param name="depth">The nesting depth of <paramref name="target"/>, including lists.</param>
    public static void ParseInto(ObjectNode target, HoconSource source, IReadOnlyList<string> prefix, int depth, IncludeScope includes)
    {
        using (includes.Enter(source.Name))
        {
            new HoconParser(source, prefix, depth, includes).ParseRoot(target);
        }
    }

    private void ParseRoot(ObjectNode target)
    {
        _scanner.SkipTrivia();
        if (_scanner.Peek() == '[')
        {
            throw new HoconException(
                _scanner.Origin, "the root of a configuration must be an object with `key = value` fields, not a list");
        }

        var hasBraces = _scanner.Peek() == '{' && !_scanner.IsAtEnd;
        if (hasBraces)
        {
            ParseBraced(target, _prefix, _depth);
        }
        else
        {
            ParseFields(target, _prefix, _depth);
        }

        _scanner.SkipTrivia();
        if (!_scanner.IsAtEnd)
        {
            throw new HoconException(_scanner.Origin, _scanner.Peek() == '}'
                ? "unmatched }; remove it or add the missing {"
                : $"unexpected {HoconScanner.FormatChar(_scanner.Peek())} after the closing }} of the root object");
        }
    }

    private void ParseBraced(ObjectNode target, IReadOnlyList<string>? path, int depth)
    {
        var openOrigin = _scanner.Origin;
        CheckDepth(depth, openOrigin);
        _scanner.Skip();
        ParseFields(target, path, depth);
        if (!_scanner.TryConsume('}'))
        {
            throw new HoconException(openOrigin, "unclosed {; add the missing }");
        }
    }

    /// <summary>
    /// Parses fields up to a closing brace or the end of the input. The path is null inside a list, because list items are not addressable.
    /// </summary>
    private void ParseFields(ObjectNode target, IReadOnlyList<string>? path, int depth)
    {
        _scanner.SkipTrivia();
        while (!_scanner.IsAtEnd && _scanner.Peek() != '}')
        {
            ParseField(target, path, depth);
            ParseSeparator('}', "key = value");
        }
    }

    /// <summary>Consumes a comma or a newline. No separator is required before the closing character.</summary>
    private void ParseSeparator(char closing, string elementName)
    {
        var sawNewLine = _scanner.SkipTrivia();
        if (_scanner.TryConsume(','))
        {
            _scanner.SkipTrivia();
            if (_scanner.Peek() == ',')
            {
                throw new HoconException(_scanner.Origin, "unexpected comma; remove the duplicate");
            }
        }
        else if (!sawNewLine && !_scanner.IsAtEnd && _scanner.Peek() != closing)
        {
            throw new HoconException(
                _scanner.Origin,
                $"unexpected {HoconScanner.FormatChar(_scanner.Peek())}; quote strings that contain special characters, "
                    + $"and put each {elementName} "
                    + "on its own line");
        }
    }

    private void ParseField(ObjectNode target, IReadOnlyList<string>? path, int depth)
    {
        if (IsInclude())
        {
            ParseInclude(target, path, depth);
            return;
        }

        var origin = _scanner.Origin;
        var keys = HoconPathParser.Parse(_scanner);
        CheckDepth(depth + keys.Count, origin);
        _scanner.SkipTrivia();
        var isAppend = _scanner.Peek() == '+' && _scanner.Peek(1) == '=';
        if (isAppend)
        {
            _scanner.Skip(2);
        }
        else if (!_scanner.TryConsume('=') && !_scanner.TryConsume(':') && _scanner.Peek() != '{')
        {
            // The text is not repeated, because in a line such as "password abc" the key includes the secret.
            throw new HoconException(origin, "missing = after the key; expected KEY = VALUE");
        }

        var separatorLine = _scanner.Origin.Line;
        _scanner.SkipTrivia();
        if (_scanner.Origin.Line > separatorLine && IsAtKey())
        {
            throw new HoconException(origin, MissingValueError);
        }

        for (var i = 0; i < keys.Count - 1; i++)
        {
            if (target.Find(keys[i])?.LastLayer is not ObjectNode)
            {
                _includes.Budget.AddObject(origin);
            }

            target = target.GetOrAddChild(keys[i], origin);
        }

        IReadOnlyList<string>? childPath = path is null ? null : [.. path, .. keys];
        var value = ParseValue(childPath, depth + keys.Count, origin);
        target.Set(keys[^1], isAppend ? new AppendNode(value, origin) : value);
    }

    /// <summary>Returns whether an unquoted key and its separator follow. No valid value starts that way.</summary>
    private bool IsAtKey()
    {
        var length = 0;
        while (_scanner.Peek(length) is var next && (char.IsLetterOrDigit(next) || next is '-' or '_' or '.' or ' ' or '\t'))
        {
            length++;
        }

        return length > 0 && _scanner.Peek(length) is '=' or '{';
    }

    private HoconNode ParseValue(IReadOnlyList<string>? path, int depth, HoconOrigin ownerOrigin)
    {
        var parts = new List<HoconNode>();
        var whitespace = _scanner.ReadWhitespace();
        while (!_scanner.IsAtEnd && !_scanner.IsAtComment && _scanner.Peek() is not ('\n' or ',' or '}' or ']'))
        {
            if (parts.Count == 0)
            {
                _scanner.ThrowIfUnsupportedQuote();
            }
            else if (whitespace.Length > 0)
            {
                parts.Add(new WhitespaceNode(whitespace, _scanner.Origin));
            }

            parts.Add(ParsePart(path, depth));
            whitespace = _scanner.ReadWhitespace();
        }

        return parts.Count switch
        {
            0 => throw new HoconException(ownerOrigin, MissingValueError),
            1 => parts[0],
            _ => new ConcatenationNode(parts, parts[0].Origin),
        };
    }

    private HoconNode ParsePart(IReadOnlyList<string>? path, int depth)
    {
        var origin = _scanner.Origin;
        if (_scanner.Peek() == '{')
        {
            _includes.Budget.AddObject(origin);
            var block = new ObjectNode(origin);
            ParseBraced(block, path, depth + 1);
            return block;
        }

        _includes.Budget.AddValues(1, origin);
        switch (_scanner.Peek())
        {
            case '[':
                return ParseArray(depth + 1);
            case '"':
                return new ValueNode(new HoconScalar(_scanner.ReadQuoted(), quoted: true, origin));
            case '$' when _scanner.Peek(1) == '{':
                return ParseSubstitution();
        }

        var word = _scanner.ReadUnquoted();
        if (word.Length > 0)
        {
            return new ValueNode(new HoconScalar(word, quoted: false, origin));
        }

        var hint = _scanner.IsNext("\\") || _scanner.IsNext(":\\")
            ? $"quote the value; {HoconFile.BackslashHint}"
            : "quote the value or insert a line break before the character";
        throw new HoconException(origin, $"{HoconScanner.FormatChar(_scanner.Peek())} is not allowed in an unquoted value; {hint}");
    }

    private ArrayNode ParseArray(int depth)
    {
        var openOrigin = _scanner.Origin;
        CheckDepth(depth, openOrigin);
        _scanner.Skip();
        _scanner.SkipTrivia();
        var items = new List<HoconNode>();
        while (!_scanner.IsAtEnd && _scanner.Peek() != ']')
        {
            items.Add(ParseValue(null, depth, _scanner.Origin));
            ParseSeparator(']', "item");
        }

        return _scanner.TryConsume(']')
            ? new ArrayNode(items, openOrigin)
            : throw new HoconException(openOrigin, "unclosed [; add the missing ]");
    }

    private SubstitutionNode ParseSubstitution()
    {
        var openOrigin = _scanner.Origin;
        _scanner.Skip(2);
        var optional = _scanner.TryConsume('?');
        var path = HoconPathParser.Parse(_scanner);
        _includes.Budget.AddValues(path.Count - 1, openOrigin);
        return _scanner.TryConsume('}')
            ? new SubstitutionNode(path, _prefix, optional, openOrigin)
            : throw new HoconException(openOrigin, "unclosed ${; expected ${path} or ${?path}");
    }

    private bool IsInclude()
    {
        const string Keyword = "include";
        if (!_scanner.IsNext(Keyword))
        {
            return false;
        }

        var offset = Keyword.Length;
        while (HoconScanner.IsInlineWhitespace(_scanner.Peek(offset)))
        {
            offset++;
        }

        return _scanner.Peek(offset) == '"' || (offset > Keyword.Length && char.IsAsciiLetter(_scanner.Peek(offset)));
    }

    private void ParseInclude(ObjectNode target, IReadOnlyList<string>? path, int depth)
    {
        var origin = _scanner.Origin;
        _scanner.Skip("include".Length);
        _scanner.ReadWhitespace();
        var required = TryConsumePrefix("required(");
        var hasFilePrefix = TryConsumePrefix("file(");
        if (_scanner.Peek() != '"')
        {
            throw new HoconException(
                origin,
                "expected include \"file\", include file(\"file\") or include required(\"file\"); a key named include must be quoted");
        }

        var requested = _scanner.ReadQuoted();
        if (requested.Any(char.IsControl))
        {
            throw new HoconException(origin, $"the included path contains a control character; {HoconFile.BackslashHint}");
        }

        for (var openParentheses = (required ? 1 : 0) + (hasFilePrefix ? 1 : 0); openParentheses > 0; openParentheses--)
        {
            _scanner.ReadWhitespace();
            if (!_scanner.TryConsume(')'))
            {
                throw new HoconException(origin, "unclosed ( in include; add the missing )");
            }
        }

        if (_includes.Resolve(requested, required, origin) is { } included)
        {
            ParseInto(target, included, path ?? [], depth, _includes);
        }
    }

    private bool TryConsumePrefix(string expectedPrefix)
    {
        if (!_scanner.IsNext(expectedPrefix))
        {
            return false;
        }

        _scanner.Skip(expectedPrefix.Length);
        _scanner.ReadWhitespace();
        return true;
    }

    private static void CheckDepth(int depth, HoconOrigin origin)
    {
        if (depth > HoconLimits.MaxDepth)
        {
            throw new HoconException(origin, $"nesting exceeds the maximum depth of {HoconLimits.MaxDepth}");
        }
    }
}
