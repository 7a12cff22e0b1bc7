namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Removes the values of request headers from a check's result: they may be credentials, and servers echo them.</summary>
internal static class HeaderSecrets
{
    private const string Redacted = "***";

    /// <summary>Shorter values would match unrelated text.</summary>
    private const int MinLength = 6;

    private static readonly string[] PublicPrefixes = ["Accept", "Cache-", "Host", "Origin", "Referer", "User-Agent", "X-Forwarded-"];

    public static string Redact(string reason, HttpExpected? http)
    {
        if (reason.Length == 0 || http is null)
        {
            return reason;
        }

        foreach (var (name, value) in http.Headers)
        {
            if (Array.Exists(PublicPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            {
                continue;
            }

            // "Bearer TOKEN" and "session=TOKEN; theme=dark" are usually echoed in parts.
            foreach (var part in value.Split([' ', '=', ';', ',', '"']))
            {
                if (part.Length >= MinLength && part != "Bearer")
                {
                    reason = Redact(Redact(reason, part), Uri.EscapeDataString(part));
                }
            }
        }

        return reason;
    }

    private static string Redact(string reason, string secret)
    {
        reason = reason.Replace(secret, Redacted, StringComparison.Ordinal);

        // Reason.Quote may have truncated the text in the middle of the secret.
        for (var length = Math.Min(secret.Length, reason.Length); length >= MinLength; length--)
        {
            reason = reason.Replace(secret[..length] + "…", Redacted + "…", StringComparison.Ordinal);
        }

        return reason;
    }
}
