using System.Text;

namespace Hocon.Parsing;

/// <summary>Parses path expressions, which are quoted or unquoted keys separated by dots. Whitespace inside a key is preserved.</summary>
internal static class HoconPathParser
{
    /// <summary>Reads up to the first character that cannot be part of a path, consuming trailing whitespace.</summary>
    public static IReadOnlyList<string> Parse(HoconScanner scanner)
    {
        scanner.ReadWhitespace();
        var origin = scanner.Origin;
        var keys = new List<string>();
        do
        {
            scanner.ReadWhitespace();
            keys.Add(ParseKey(scanner));
            if (keys.Count > HoconLimits.MaxDepth)
            {
                throw new HoconException(origin, $"path exceeds the limit of {HoconLimits.MaxDepth} keys");
            }
        }
        while (scanner.TryConsume('.'));

        return keys;
    }

    private static string ParseKey(HoconScanner scanner)
    {
        scanner.ThrowIfUnsupportedQuote();
        StringBuilder? key = null;
        var whitespace = "";
        while (true)
        {
            string part;
            if (!scanner.IsAtEnd && scanner.Peek() == '"')
            {
                part = scanner.ReadQuoted();
            }
            else
            {
                part = scanner.ReadUnquoted(stopAtDot: true);
                if (part.Length == 0)
                {
                    break;
                }
            }

            key = key is null ? new StringBuilder(part) : key.Append(whitespace).Append(part);
            whitespace = scanner.ReadWhitespace();
        }

        if (key is not null)
        {
            return key.ToString();
        }

        throw new HoconException(scanner.Origin, scanner.IsAtEnd
            ? "unexpected end of input; expected a key"
            : $"expected a key before {HoconScanner.FormatChar(scanner.Peek())}; quote keys that contain characters other "
                + "than letters, digits, - and _");
    }
}
