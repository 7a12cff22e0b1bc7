using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Validates node names. The character set is restricted because the name is also used for a directory, a certificate and an actor.
/// </summary>
public static partial class NodeName
{
    public const string ExpectedFormat = "1 to 63 ASCII letters, digits, '.', '-' or '_', starting with a letter or digit";

    public static bool IsValid(string text) => ValidNameRegex().IsMatch(text);

    /// <summary>Derives a node name from a host name, replacing invalid characters with <c>-</c>.</summary>
    public static string FromHostName(string hostName)
    {
        var sanitized = InvalidCharactersRegex().Replace(hostName, "-").TrimStart('.', '-', '_');
        return sanitized.Length == 0 ? "node" : sanitized[..Math.Min(sanitized.Length, 63)];
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{0,62}\z", RegexOptions.CultureInvariant)]
    private static partial Regex ValidNameRegex();

    [GeneratedRegex(@"[^A-Za-z0-9._-]+", RegexOptions.CultureInvariant)]
    private static partial Regex InvalidCharactersRegex();
}
