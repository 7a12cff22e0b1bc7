namespace Hocon.Parsing;

/// <summary>
/// A recursive descent parser that converts text to nodes. The recursion depth is bounded by <see cref="HoconLimits.MaxDepth"/>.
/// </summary>
internal sealed class HoconParser
{
    // Longer keys are omitted from error messages.
    private const int MaxDisplayedKeyLength = 200;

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
            throw new HoconException(_scanner.Origin, "a configuration is made of `key = value` lines, not of a list");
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
                ? "this } closes nothing; remove it, or add the missing {"
                : $"{HoconScanner.FormatChar(_scanner.Peek())} follows the closing }} of the whole text");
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
            throw new HoconException(openOrigin, "this { is never closed; add the missing }");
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
                throw new HoconException(_scanner.Origin, "two commas in a row; remove one");
            }
        }
        else if (!sawNewLine && !_scanner.IsAtEnd && _scanner.Peek() != closing)
        {
            throw new HoconException(
                _scanner.Origin,
                $"{HoconScanner.FormatChar(_scanner.Peek())} is not expected here; put a text with special characters in quotes, and each {elementName} "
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
            var key = HoconPath.Render(keys);
            throw new HoconException(origin, key.Length > MaxDisplayedKeyLength
                ? $"this key of {key.Length} characters has no value; write KEY = …"
                : $"the key {key} has no value; write {key} = …");
        }

        _scanner.SkipTrivia();
        for (var i = 0; i < keys.Count - 1; i++)
        {
            target = target.GetOrAddChild(keys[i], origin);
        }

        IReadOnlyList<string>? childPath = path is null ? null : [.. path, .. keys];
        var value = ParseValue(childPath, depth + keys.Count, origin);
        target.Set(keys[^1], isAppend ? new AppendNode(value, origin) : value);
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
            0 => throw new HoconException(ownerOrigin, "a value is missing here; write \"\" for an empty text, null for none"),
            1 => parts[0],
            _ => new ConcatenationNode(parts, parts[0].Origin),
        };
    }

    private HoconNode ParsePart(IReadOnlyList<string>? path, int depth)
    {
        var origin = _scanner.Origin;
        switch (_scanner.Peek())
        {
            case '{':
                var o = new ObjectNode(origin);
                ParseBraced(o, path, depth + 1);
                return o;
            case '[':
                return ParseArray(depth + 1);
            case '"':
                return new ValueNode(new HoconScalar(_scanner.ReadQuoted(), quoted: true, origin));
            case '$' when _scanner.Peek(1) == '{':
                return ParseSubstitution();
        }

        var word = _scanner.ReadUnquoted();
        return word.Length > 0
            ? new ValueNode(new HoconScalar(word, quoted: false, origin))
            : throw new HoconException(
                origin,
                $"{HoconScanner.FormatChar(_scanner.Peek())} is not allowed in a bare value; put the value in quotes, or end the line before it");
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
            : throw new HoconException(openOrigin, "this [ is never closed; add the missing ]");
    }

    private SubstitutionNode ParseSubstitution()
    {
        var openOrigin = _scanner.Origin;
        _scanner.Skip(2);
        var optional = _scanner.TryConsume('?');
        var path = HoconPathParser.Parse(_scanner);
        return _scanner.TryConsume('}')
            ? new SubstitutionNode(path, _prefix, optional, openOrigin)
            : throw new HoconException(openOrigin, "this ${ is not closed; write ${path} or ${?path}");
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
                "write include \"file\", include file(\"file\") or include required(\"file\"); put quotes around a key named include");
        }

        var requested = _scanner.ReadQuoted();
        for (var openParentheses = (required ? 1 : 0) + (hasFilePrefix ? 1 : 0); openParentheses > 0; openParentheses--)
        {
            _scanner.ReadWhitespace();
            if (!_scanner.TryConsume(')'))
            {
                throw new HoconException(origin, "the ( of this include is not closed; add the missing )");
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
            throw new HoconException(origin, $"nested more than {HoconLimits.MaxDepth} deep");
        }
    }
}
