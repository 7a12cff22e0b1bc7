using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Alerting.Outbound;

/// <summary>Resolves the secrets for one delivery attempt and redacts them from error messages.</summary>
internal sealed partial class SecretRedactor(Func<string, string?> getEnvironmentVariable)
{
    private const string Mask = "***";

    /// <summary>
    /// The minimum length that part of a secret must have to be redacted. Shorter parts, such as the scheme <c>Bearer</c>, would match
    /// unrelated text.
    /// </summary>
    private const int MinPartLength = 8;

    /// <summary>Decoders for the encodings in which servers may echo request data.</summary>
    private static readonly Func<string, string>[] Decoders =
    [
        Uri.UnescapeDataString,
        text => WebUtility.UrlDecode(text),
        text => WebUtility.HtmlDecode(text),
        text => JsonEscapeRegex().Replace(text, escape => Regex.Unescape(escape.Value)),
    ];

    private readonly HashSet<string> _secrets = new(StringComparer.Ordinal);

    /// <exception cref="SecretException">The secret is missing or unreadable.</exception>
    public string Resolve(Secret secret)
    {
        var value = SecretFileCache.Read(secret, getEnvironmentVariable);
        Register(value);
        return value;
    }

    /// <summary>Registers a value for redaction, including the parts that a server may echo separately.</summary>
    public void Register(string value)
    {
        Add(value);
        foreach (var line in value.Split(['\r', '\n'], StringSplitOptions.TrimEntries))
        {
            Add(line);
            if (AuthorizationRegex().Match(line) is { Success: true, Groups: [_, var scheme, var credentials] })
            {
                Add(credentials.Value);
                if (scheme.Value.Equals("Basic", StringComparison.OrdinalIgnoreCase))
                {
                    RegisterBasicPassword(credentials.Value);
                }
            }

            // URLs are split by EndpointUrl instead, so that the host name is not redacted.
            if (!line.Contains("://", StringComparison.Ordinal))
            {
                _secrets.UnionWith(line.Split([' ', '\t', ':', '=', ',', ';', '"']).Where(part => part.Length >= MinPartLength));
            }
        }
    }

    /// <summary>Removes all registered secrets and any proxy credentials from the text.</summary>
    public string Scrub(string text) => HiddenLogin.In(_secrets.OrderByDescending(s => s.Length).Aggregate(text, RedactSecret));

    /// <summary>
    /// Masks a secret in the text, including its encoded forms. The decoded text is returned only if decoding reveals the secret.
    /// </summary>
    private static string RedactSecret(string text, string secret) => Decoders.Aggregate(
        text.Replace(secret, Mask, StringComparison.Ordinal),
        (current, decode) => decode(current) is var decoded && decoded.Contains(secret, StringComparison.Ordinal)
            ? decoded.Replace(secret, Mask, StringComparison.Ordinal)
            : current);

    private void RegisterBasicPassword(string credentials)
    {
        var decodedBytes = new byte[credentials.Length];
        if (Convert.TryFromBase64String(credentials, decodedBytes, out var length))
        {
            // Some APIs take the key as the user name, with an empty password.
            Add(Encoding.UTF8.GetString(decodedBytes, 0, length).Split(':', 2, StringSplitOptions.RemoveEmptyEntries).LastOrDefault(""));
        }
    }

    private void Add(string secret)
    {
        if (secret.Length > 0)
        {
            _secrets.Add(secret);
        }
    }

    /// <summary>Matches an authentication scheme and its credentials (RFC 9110, section 11.4).</summary>
    [GeneratedRegex(@"^([A-Za-z][A-Za-z0-9-]*) +(\S+)$")]
    private static partial Regex AuthorizationRegex();

    [GeneratedRegex("""\\(u[0-9A-Fa-f]{4}|["\\/nrt])""")]
    private static partial Regex JsonEscapeRegex();
}
