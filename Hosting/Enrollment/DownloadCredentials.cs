using System.Security.Cryptography;

namespace ClusterMonitor.Hosting.Enrollment;

/// <summary>
/// Authenticates an installation through a proxy, where the seed's key cannot be pinned. Both values are derived from the hash of a join
/// token, so the seed stores nothing else. Saved install commands depend on these formats, so they must not change.
/// </summary>
/// <param name="Id">Authorizes the downloads. The proxy sees it, but cannot join or sign with it.</param>
/// <param name="Key">Signs the responses, and is never sent.</param>
public sealed record DownloadCredentials(string Id, string Key)
{
    private const int ValueLength = 16;

    public static DownloadCredentials FromSecretHash(byte[] secretHash) => new(Derive(secretHash, "id"u8), Derive(secretHash, "key"u8));

    /// <summary>
    /// Returns "SIGNATURE TEXT". A bare host has sha256sum but no HMAC tool, so the key follows the text, which prevents length extension.
    /// </summary>
    public string Sign(string text)
    {
        // Command substitution removes trailing newlines.
        var trimmed = text.TrimEnd('\n');
        return $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(trimmed + Key)))} {trimmed}";
    }

    private static string Derive(byte[] secretHash, ReadOnlySpan<byte> purpose) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(secretHash, purpose).AsSpan(0, ValueLength));
}
