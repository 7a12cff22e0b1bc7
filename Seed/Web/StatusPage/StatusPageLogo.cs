using System.Buffers.Text;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>
/// Validates a status page logo. The logo is embedded as a data URL in an <c>img</c> element, so reverse proxies need no extra route, and
/// browsers do not run scripts or load external resources in SVG images.
/// </summary>
internal static partial class StatusPageLogo
{
    /// <summary>After base64 encoding, a logo of this size leaves about 20 KiB of the config entry size limit for components.</summary>
    private const int MaxBytes = 32 << 10;

    /// <summary>Returns a data URL that is safe in an HTML attribute, or null if the key is absent or empty.</summary>
    /// <exception cref="HoconException">The logo is invalid.</exception>
    public static string? Parse(ConfigBlock block, string key)
    {
        if (block.GetOptionalString(key) is not { Length: > 0 } url)
        {
            return null;
        }

        if (DataUrlRegex().Match(url) is not { Success: true } match || !Base64.IsValid(match.Groups["data"].ValueSpan, out var size))
        {
            throw block.CreateError(key, "must be a PNG, JPEG, GIF, WebP or SVG image as a data URL, such as data:image/png;base64,…");
        }

        if (size > MaxBytes)
        {
            throw block.CreateError(key, $"must be at most {MaxBytes >> 10} KiB, got {size} bytes");
        }

        return url;
    }

    [GeneratedRegex(@"^data:image/(?:png|jpeg|gif|webp|svg\+xml);base64,(?<data>[A-Za-z0-9+/=]+)\z")]
    private static partial Regex DataUrlRegex();
}
