using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>Reads the secrets of one attempt, and redacts them from its error messages.</summary>
internal sealed partial class SecretRedactor(Func<string, string?> environment)
{
    private const string Hidden = "***";

    /// <summary>Shorter parts of a secret, such as the scheme <c>Bearer</c>, would match unrelated text.</summary>
    private const int MinPartLength = 8;

    /// <summary>The encodings in which servers echo what they were sent.</summary>
    private static readonly Func<string, string>[] Decoders =
    [
        Uri.UnescapeDataString,
        text => WebUtility.UrlDecode(text),
        text => WebUtility.HtmlDecode(text),
        text => JsonEscape().Replace(text, escape => Regex.Unescape(escape.Value)),
    ];

    private readonly HashSet<string> _secrets = new(StringComparer.Ordinal);

    /// <exception cref="SecretException">It is not there.</exception>
    public string Reveal(Secret secret)
    {
        var value = secret.Read(environment);
        Hide(value);
        return value;
    }

    /// <summary>Redacts a value from now on, and the parts of it that a server may echo alone.</summary>
    public void Hide(string value)
    {
        Add(value);
        foreach (var line in value.Split(['\r', '\n'], StringSplitOptions.TrimEntries))
        {
            Add(line);
            if (Authorization().Match(line) is { Success: true, Groups: [_, var scheme, var credentials] })
            {
                Add(credentials.Value);
                if (scheme.Value.Equals("Basic", StringComparison.OrdinalIgnoreCase))
                {
                    HideBasicPassword(credentials.Value);
                }
            }

            // WebAddress knows which parts of a URL are secret: its host is not.
            if (!line.Contains("://", StringComparison.Ordinal))
            {
                _secrets.UnionWith(line.Split([' ', '\t', ':', '=', ',', ';', '"']).Where(part => part.Length >= MinPartLength));
            }
        }
    }

    /// <summary>The text without secrets, and without the login in a proxy's address.</summary>
    public string Scrub(string text) => HiddenLogin.In(_secrets.OrderByDescending(s => s.Length).Aggregate(text, Redact));

    /// <summary>The text is decoded only if that uncovers the secret.</summary>
    private static string Redact(string text, string secret) => Decoders.Aggregate(
        text.Replace(secret, Hidden, StringComparison.Ordinal),
        (rest, decode) => decode(rest) is var decoded && decoded.Contains(secret, StringComparison.Ordinal)
            ? decoded.Replace(secret, Hidden, StringComparison.Ordinal)
            : rest);

    private void HideBasicPassword(string credentials)
    {
        var login = new byte[credentials.Length];
        if (Convert.TryFromBase64String(credentials, login, out var length))
        {
            // Some APIs take the key as the user name, with an empty password.
            Add(Encoding.UTF8.GetString(login, 0, length).Split(':', 2, StringSplitOptions.RemoveEmptyEntries).LastOrDefault(""));
        }
    }

    private void Add(string secret)
    {
        if (secret.Length > 0)
        {
            _secrets.Add(secret);
        }
    }

    /// <summary>A scheme and its credentials (RFC 9110, 11.4).</summary>
    [GeneratedRegex(@"^([A-Za-z][A-Za-z0-9-]*) +(\S+)$")]
    private static partial Regex Authorization();

    [GeneratedRegex("""\\(u[0-9A-Fa-f]{4}|["\\/nrt])""")]
    private static partial Regex JsonEscape();
}
