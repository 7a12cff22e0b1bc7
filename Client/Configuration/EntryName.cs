using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Derives entry names, which are limited to ASCII, from titles.</summary>
internal static partial class EntryName
{
    /// <summary>Completes the error for an invalid name, if the entry can have a title.</summary>
    public const string TitleHint = "to display other text, set a title, as in title=\"My Shop\"";

    /// <summary>Returns a lowercase name, or an empty string if the title has no Latin letter or digit.</summary>
    /// <param name="punctuation">Which of '.' and '_' are kept. All other punctuation becomes a hyphen.</param>
    public static string FromTitle(string title, int maxLength, string punctuation = "._")
    {
        var characters = RemoveDiacritics(title.ToLowerInvariant())
            .Select(c => char.IsAsciiLetterOrDigit(c) || punctuation.Contains(c, StringComparison.Ordinal) ? c : '-');
        var name = HyphensRegex().Replace(string.Concat(characters), "-").TrimStart('-', '.', '_');
        return name[..Math.Min(name.Length, maxLength)].TrimEnd('-', '.');
    }

    /// <summary>Unicode normalization is not available in globalization-invariant mode.</summary>
    private static string RemoveDiacritics(string text)
    {
        const string Accented = "àáâãäåçèéêëìíîïñòóôõöùúûüýÿāăąćĉċčďēĕėęěĝğġģĥĩīĭįĵķĺļľńņňōŏőŕŗřśŝşšţťũūŭůűųŵŷźżžșțøłđı";
        const string Plain = "aaaaaaceeeeiiiinooooouuuuyyaaaccccdeeeeegggghiiiijklllnnnooorrrssssttuuuuuuwyzzzstoldi";
        return string.Concat(text.Replace("ß", "ss", StringComparison.Ordinal)
            .Where(c => char.GetUnicodeCategory(c) != UnicodeCategory.NonSpacingMark)
            .Select(c => Accented.IndexOf(c, StringComparison.Ordinal) is var index and >= 0 ? Plain[index] : c));
    }

    [GeneratedRegex("-+")]
    private static partial Regex HyphensRegex();
}
