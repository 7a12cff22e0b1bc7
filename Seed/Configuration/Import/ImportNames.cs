using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Derives entry names, which are limited to ASCII, from titles.</summary>
internal static partial class ImportNames
{
    private const int MaxSlugLength = 40;

    /// <summary>Returns an empty string for a short ASCII title, because the derived name is enough to identify it.</summary>
    public static string GetTitleHash(string title)
    {
        title = title.Trim();
        if (title.Length <= MaxSlugLength && Ascii.IsValid(title))
        {
            return "";
        }

        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(title.ToLowerInvariant())).AsSpan(0, 4));
    }

    /// <summary>A title without Latin letters or digits gets a name that does not depend on the other entries.</summary>
    public static string GetName(string title, string noun, string id) => ToSlug(title, $"{noun}-{ToSlug(id, "0", maxLength: 6)}");

    public static string ToSlug(string title, string fallback, int maxLength = MaxSlugLength) =>
        SeparatorRegex().Replace(RemoveDiacritics(title.ToLowerInvariant()), "-").TrimStart('-', '.', '_') is { Length: > 0 } slug
            ? slug[..Math.Min(slug.Length, maxLength)].TrimEnd('-', '.')
            : fallback;

    /// <summary>Unicode normalization is not available in globalization-invariant mode.</summary>
    private static string RemoveDiacritics(string text)
    {
        const string Accented = "àáâãäåçèéêëìíîïñòóôõöùúûüýÿāăąćĉċčďēĕėęěĝğġģĥĩīĭįĵķĺļľńņňōŏőŕŗřśŝşšţťũūŭůűųŵŷźżžșțøłđı";
        const string Plain = "aaaaaaceeeeiiiinooooouuuuyyaaaccccdeeeeegggghiiiijklllnnnooorrrssssttuuuuuuwyzzzstoldi";
        return string.Concat(text.Replace("ß", "ss", StringComparison.Ordinal)
            .Where(c => char.GetUnicodeCategory(c) != UnicodeCategory.NonSpacingMark)
            .Select(c => Accented.IndexOf(c, StringComparison.Ordinal) is var index and >= 0 ? Plain[index] : c));
    }

    [GeneratedRegex("[^a-z0-9._]+")]
    private static partial Regex SeparatorRegex();
}
