using System.Text.RegularExpressions;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Formats the command that downloads the agent from the seed, installs it and joins the cluster.</summary>
internal static partial class InstallCommand
{
    public const string Prefix = "sh -c ";
    public const string Instruction = "Run this command on a Linux host to install the agent and join.";
    public const string JoinIntroduction = "On Windows, in a container or without systemd, install the agent and run:";

    /// <summary>Returns null if the token is not for an agent, or if the seed is local-only or too old to deliver an agent.</summary>
    public static string? Format(CommandSucceeded response, JoinCommand join)
    {
        if (!PinRegex().IsMatch(response.PublicKeyPin) || response.LoopbackCommand.Length > 0)
        {
            return null;
        }

        var script = join.Seed.IsTunnel && JoinToken.TryParse(join.Token, out var token, out _)
            ? FormatForProxy(join.Seed, token, join.ShouldWait)
            : FormatForSeed(join.Seed, join.Token, response.PublicKeyPin, join.ShouldWait);

        // The login shell may be fish, which has a different syntax but the same escape sequences in double quotes.
        var escaped = script.Replace("\"", "\\\"", StringComparison.Ordinal).Replace("$", "\\$", StringComparison.Ordinal);
        return $"{Prefix}\"{escaped}\" | sh";
    }

    private static string FormatForSeed(HostPort seed, string token, string pin, bool shouldRetry)
    {
        // Without this, the shell would run an empty script and report success if curl fails.
        const string Fail = "echo exit 1";

        // The agent will connect directly, and proxies usually allow only port 443. The option -q disables ~/.curlrc, but before
        // curl 7.75 only as a separate argument.
        var url = JoinCommand.QuoteAddress($"https://{seed}/install/{token}");
        var download = $"curl -q -sSkm60 --pinnedpubkey {pin} {url} --noproxy {seed.Host}";
        return shouldRetry ? Retry($"s=$({download}) && printf %s \"$s\"", Fail) : $"{download} || {Fail}";
    }

    /// <summary>A proxy has its own certificate, so the command verifies the signature of the script instead of a public key.</summary>
    private static string FormatForProxy(HostPort url, JoinToken token, bool shouldRetry)
    {
        const string Fail = "echo \"echo Cannot verify the installer. Check the URL, the proxy log and the token. >&2; exit 1\"";
        const string Verify = """[ $(printf %s "${s#* }$k" | sha256sum | cut -c-64) = "${s%% *}" ]""";
        const string Print = "printf %s \"u=$u t=$t k=$k;${s#* }\"";

        var credentials = DownloadCredentials.FromSecretHash(token.SecretHash);
        var variables = $"u={JoinCommand.QuoteAddress(url.ToString())} t={token.ToSecretString()} k={credentials.Key}";

        // With -f, curl reports the status of an error page.
        var download = $"s=$(curl -q -fsSm60 \"$u\"/install/{credentials.Id}); {Verify} && {Print}";
        return shouldRetry ? $"{variables}; {Retry(download, Fail)}" : $"{variables}; {download} || {Fail}";
    }

    // The hosts of a fleet can boot while the seed is down. Before version 7.71, curl cannot retry if a host is unreachable.
    private static string Retry(string attempt, string fail) =>
        $"for i in $(seq 100); do {attempt} && exit; echo Retrying >&2; sleep 10; done; {fail}";

    [GeneratedRegex(@"\Asha256//[A-Za-z0-9+/=]+\z")]
    private static partial Regex PinRegex();
}
