using System.Text.RegularExpressions;
using Hocon.Parsing;

namespace Hocon;

/// <summary>
/// Parses and renders path expressions, which are keys separated by dots. Keys that contain characters other than letters, digits, <c>-</c>
/// and <c>_</c> are quoted.
/// </summary>
public static partial class HoconPath
{
    public static IReadOnlyList<string> Parse(string path)
    {
        if (!path.Contains('"', StringComparison.Ordinal) && UnquotedPathRegex().IsMatch(path))
        {
            return path.Split('.');
        }

        var scanner = new HoconScanner(path, "path");
        var keys = HoconPathParser.Parse(scanner);
        if (!scanner.IsAtEnd)
        {
            throw new HoconException(
                scanner.Origin, $"unexpected {HoconScanner.FormatChar(scanner.Peek())} in path; enclose the key in quotes");
        }

        return keys;
    }

    /// <summary>Renders keys as a path expression that round-trips through <see cref="Parse"/>.</summary>
    public static string Render(IEnumerable<string> keys) => string.Join('.', keys.Select(RenderKey));

    internal static string RenderKey(string key) =>
        UnquotedPathRegex().IsMatch(key) && !key.Contains('.', StringComparison.Ordinal) && key != "include"
            ? key
            : HoconRenderer.Quote(key);

    [GeneratedRegex(@"\A[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*\z", RegexOptions.CultureInvariant)]
    private static partial Regex UnquotedPathRegex();
}
