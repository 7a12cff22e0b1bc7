using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Redacts the query, headers, password and body of a request from check results, because the server may echo them.</summary>
internal static partial class RequestSecretRedactor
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

    public static string Redact(string reason, CheckTask task) =>
        reason.Length == 0 ? reason : GetSecrets(task).Where(secret => secret.Length >= MinSecretLength).Aggregate(
            reason, (text, secret) => Redact(Redact(text, secret), Uri.EscapeDataString(secret)));

    private static IEnumerable<string> GetSecrets(CheckTask task)
    {
        // Redacting each word of a body would also remove common words such as "status" from the reason.
        var body = task.Exchange?.Send ?? task.Http?.Body ?? "";
        foreach (var secret in body.Split('\n', StringSplitOptions.TrimEntries)
            .Concat(CredentialRegex().Matches(body).Select(match => match.Groups["value"].Value)))
        {
            yield return secret;
        }

        // A value alone, as in "view=status", could match unrelated text.
        if (task.Target.Contains("://", StringComparison.Ordinal) && task.Target.Split('?', 2) is [_, var query])
        {
            foreach (var parameter in query.Split('&'))
            {
                yield return parameter;
            }
        }

        if (task.Http is not { } http)
        {
            yield break;
        }

        yield return HttpProber.GetBasicCredentials(http);
        yield return http.Password;
        foreach (var (name, value) in http.Headers)
        {
            if (Array.Exists(NonSensitiveHeaderPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            {
                continue;
            }

            // Servers usually echo only part of a value such as "Bearer TOKEN" or "session=TOKEN; theme=dark".
            foreach (var part in value.Split([' ', '=', ';', ',', '"']).Where(part => part != "Bearer"))
            {
                yield return part;
            }
        }
    }

    private static string Redact(string reason, string secret)
    {
        reason = reason.Replace(secret, RedactedPlaceholder, StringComparison.Ordinal);

        // CheckReasonFormatter.Quote may have truncated the text in the middle of the secret.
        var maxLength = Math.Min(secret.Length, reason.LastIndexOf('…'));
        for (var length = maxLength; length >= MinSecretLength; length--)
        {
            reason = reason.Replace(secret[..length] + "…", RedactedPlaceholder + "…", StringComparison.Ordinal);
        }

        return reason;
    }

    /// <summary>Matches the value after a name that suggests a credential, in JSON, XML, form data or a command.</summary>
    [GeneratedRegex(
        """(token|key|secret|pass|pwd|auth|credential)[\w-]{0,30}["'\s:=>]+(?<value>[^\s"'&<]+)""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex CredentialRegex();
}
