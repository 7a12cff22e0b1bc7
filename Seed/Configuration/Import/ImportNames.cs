using System.Security.Cryptography;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Names imported entries, and identifies them by their titles.</summary>
internal static class ImportNames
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
        EntryName.FromTitle(title, maxLength) is { Length: > 0 } name ? name : fallback;
}
