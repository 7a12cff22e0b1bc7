using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Formats the command that downloads the agent from the seed, installs it and joins the cluster.</summary>
internal static class InstallCommand
{
    public const string Instruction = "Run this command on a Linux host to install the agent and join.";
    public const string JoinIntroduction = "On Windows, in a container or without systemd, install the agent and run:";

    /// <summary>Returns null if the token is not for an agent, or if the seed is local-only or too old to deliver an agent.</summary>
    /// <param name="joinCommand">A command that contains "HOST:PORT --token TOKEN".</param>
    public static string? Format(OperatorDone response, string joinCommand)
    {
        if (response.PublicKeyPin.Length == 0 || response.LoopbackCommand.Length > 0)
        {
            return null;
        }

        var words = joinCommand.Split(' ');
        var index = Array.IndexOf(words, "--token");
        var (seed, token) = (words[index - 1], words[index + 1]);

        // The hosts of a fleet can boot while the seed is down. Ten retries take 17 minutes.
        var retry = words.Contains("--wait") ? " --retry 10 --retry-connrefused" : "";
        if (seed.StartsWith("https://", StringComparison.Ordinal) && JoinToken.TryParse(token, out var parsed, out _))
        {
            return FormatForProxy(seed, parsed, retry);
        }

        // The agent will connect directly, and proxies usually allow only port 443.
        var host = seed[..seed.LastIndexOf(':')].Trim('[', ']');
        var url = Quote($"https://{seed}/install/{token}");

        // Without the echo, the shell would run an empty script and report success if curl fails.
        return $"(curl -sSk{retry} --pinnedpubkey {response.PublicKeyPin} {url} --noproxy {host} || echo exit 1) | sh";
    }

    /// <summary>A proxy has its own certificate, so the command verifies the signature of the script instead of a public key.</summary>
    private static string FormatForProxy(string url, JoinToken token, string retry)
    {
        var credentials = DownloadCredentials.FromSecretHash(token.SecretHash);

        // Without --fail, the error pages of earlier attempts would precede the script.
        var options = retry.Length > 0 ? $"-fsS{retry}" : "-sS";
        string[] steps =
        [
            $"u={Quote(url)} t={token.ToSecretString()} k={credentials.Key};",
            $"s=$(curl {options} $u/install/{credentials.Id});",
            """[ $(printf %s "${s#* }$k" | sha256sum | cut -c-64) = "${s%% *}" ] && printf %s "u=$u t=$t k=$k;${s#* }" ||""",
            "echo \"echo Cannot verify the installer. Check the URL and the token. >&2; exit 1\"",
        ];
        return $"({string.Join(' ', steps)}) | sh";
    }

    // Double quotes allow the whole command to be passed to ssh in single quotes.
    private static string Quote(string url) => url.Contains('[', StringComparison.Ordinal) ? $"\"{url}\"" : url;
}
