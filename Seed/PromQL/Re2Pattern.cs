using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.PromQL;

/// <summary>Compiles the fully anchored RE2 patterns of PromQL. Matching takes linear time in the length of the input.</summary>
internal static class Re2Pattern
{
    private const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.Singleline | RegexOptions.CultureInvariant;

    private static readonly Dictionary<string, string> PosixClasses = new(StringComparer.Ordinal)
    {
        ["alnum"] = "0-9A-Za-z",
        ["alpha"] = "A-Za-z",
        ["ascii"] = @"\x00-\x7F",
        ["blank"] = @"\t ",
        ["cntrl"] = @"\x00-\x1F\x7F",
        ["digit"] = "0-9",
        ["graph"] = "!-~",
        ["lower"] = "a-z",
        ["print"] = " -~",
        ["punct"] = @"!-/:-@\[-`{-~",
        ["space"] = @"\t-\r ",
        ["upper"] = "A-Z",
        ["word"] = "0-9A-Za-z_",
        ["xdigit"] = "0-9A-Fa-f",
    };

    /// <summary>Avoids compiling common patterns, which takes milliseconds and is limited to a few thousand characters.</summary>
    public static Func<string, bool> CreatePredicate(string pattern) => pattern switch
    {
        ".*" => static _ => true,
        ".+" => static value => value.Length > 0,
        _ when TryParseLiterals(pattern) is { } literals => literals.Contains,
        _ => Compile(pattern).IsMatch,
    };

    /// <exception cref="PromQLException">The pattern is invalid or too large.</exception>
    public static Regex Compile(string pattern)
    {
        try
        {
            return new Regex($@"\A(?:{Translate(pattern)})\z", Options);
        }
        catch (RegexParseException e)
        {
            throw new PromQLException(QueryErrorKind.BadData, $"invalid regular expression {LabelSet.Quote(pattern)}: {e.Error}");
        }
        catch (NotSupportedException)
        {
            throw new PromQLException(
                QueryErrorKind.BadData, "the regular expression is too large, or uses a backreference or lookaround; simplify it");
        }
    }

    /// <summary>Parses alternatives such as <c>(web\-1|web\-2)</c>, which Grafana generates for a variable with many values.</summary>
    private static HashSet<string>? TryParseLiterals(string pattern)
    {
        var text = pattern is ['(', .. var inner, ')'] ? inner : pattern;
        var literals = new HashSet<string>(StringComparer.Ordinal);
        var literal = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '|')
            {
                literals.Add(literal.ToString());
                literal.Clear();
            }
            else if (text[i] == '\\' && i + 1 < text.Length && char.IsAscii(text[i + 1]) && !char.IsAsciiLetterOrDigit(text[i + 1]))
            {
                literal.Append(text[++i]);
            }
            else if (@"\.+*?()[]{}^$".Contains(text[i], StringComparison.Ordinal))
            {
                return null;
            }
            else
            {
                literal.Append(text[i]);
            }
        }

        literals.Add(literal.ToString());
        return literals;
    }

    /// <summary>Rewrites the RE2 syntax that .NET lacks or interprets differently. In RE2, the Perl classes match only ASCII.</summary>
    private static string Translate(string pattern)
    {
        var result = new StringBuilder();
        var classStart = -1;
        var depth = 0;
        for (var i = 0; i < pattern.Length; i++)
        {
            var rest = pattern.AsSpan(i);
            var isInClass = classStart >= 0;
            if (rest is ['\\', 'Q', ..] && !isInClass)
            {
                var end = pattern.IndexOf(@"\E", i + 2, StringComparison.Ordinal) is >= 0 and var index ? index : pattern.Length;
                result.Append(Regex.Escape(pattern[(i + 2)..end]));
                i = end + 1;
            }
            else if (rest is ['\\', var escaped, ..])
            {
                var range = escaped switch { 'd' or 'D' => "0-9", 'w' or 'W' => "0-9A-Za-z_", 's' or 'S' => @"\t\n\f\r ", _ => null };
                result.Append(escaped == '_' ? "_"
                    : range is null || (isInClass && char.IsUpper(escaped)) ? $@"\{escaped}"
                    : isInClass ? range
                    : $"[{(char.IsUpper(escaped) ? "^" : "")}{range}]");
                i++;
            }
            else if (isInClass && rest is ['[', ':', .. var tail] && tail.IndexOf(":]") is >= 0 and var length
                && PosixClasses.TryGetValue(tail[..length].ToString(), out var posix))
            {
                result.Append(posix);
                i += length + 3;
            }
            else if (!isInClass && rest.StartsWith("(?P<"))
            {
                result.Append("(?<");
                depth++;
                i += 3;
            }
            else
            {
                // In .NET, a bracket inside a class can start a subtraction.
                result.Append(isInClass && rest[0] == '[' ? @"\[" : rest[..1]);
                classStart = !isInClass && rest[0] == '[' ? i + (rest is [_, '^', ..] ? 2 : 1)
                    : rest[0] == ']' && i > classStart ? -1
                    : classStart;
                depth += isInClass ? 0 : rest[0] == '(' ? 1 : rest[0] == ')' ? -1 : 0;
            }

            // A closing parenthesis would otherwise end the group that anchors the pattern.
            if (depth is < 0 or > PromQLLimits.MaxDepth)
            {
                var problem = depth < 0 ? "unexpected )" : $"more than {PromQLLimits.MaxDepth} nested groups";
                throw new PromQLException(QueryErrorKind.BadData, $"invalid regular expression: {problem}");
            }
        }

        return result.ToString();
    }
}
