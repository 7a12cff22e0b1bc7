namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Redacts request header values from check results. The headers can contain credentials, and the server may echo them back.
/// </summary>
internal static class HeaderRedactor
{
    private const string RedactedPlaceholder = "***";

    /// <summary>Shorter values are not redacted because they would match unrelated text.</summary>
    private const int MinSecretLength = 6;

    private static readonly string[] NonSensitiveHeaderPrefixes =
    [
        "Accept",
        "Cache-",
        "Host",
        "Origin",
        "Referer",
        "User-Agent",
        "X-Forwarded-",
    ];

    public static string Redact(string reason, HttpExpected? http)
    {
        if (reason.Length == 0 || http is null)
        {
            return reason;
        }

        foreach (var (name, value) in http.Headers)
        {
            if (Array.Exists(NonSensitiveHeaderPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            {
                continue;
            }

            // Servers usually echo only part of a value such as "Bearer TOKEN" or "session=TOKEN; theme=dark".
            foreach (var part in value.Split([' ', '=', ';', ',', '"']))
            {
                if (part.Length >= MinSecretLength && part != "Bearer")
                {
                    reason = Redact(Redact(reason, part), Uri.EscapeDataString(part));
                }
            }
        }

        return reason;
    }

    private static string Redact(string reason, string secret)
    {
        reason = reason.Replace(secret, RedactedPlaceholder, StringComparison.Ordinal);

        // CheckReasonFormatter.Quote may have truncated the text in the middle of the secret.
        for (var length = Math.Min(secret.Length, reason.Length); length >= MinSecretLength; length--)
        {
            reason = reason.Replace(secret[..length] + "…", RedactedPlaceholder + "…", StringComparison.Ordinal);
        }

        return reason;
    }
}
