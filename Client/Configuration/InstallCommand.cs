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
        var url = $"https://{words[index - 1]}/install/{words[index + 1]}";
        if (url.Contains('[', StringComparison.Ordinal))
        {
            // Double quotes allow the whole command to be passed to ssh in single quotes.
            url = $"\"{url}\"";
        }

        // The hosts of a fleet can boot while the seed is down. Ten retries take 17 minutes.
        var retry = words.Contains("--wait") ? " --retry 10 --retry-connrefused" : "";

        // Without the echo, the shell would run an empty script and report success if curl fails.
        return $"(curl -sSk{retry} --pinnedpubkey {response.PublicKeyPin} {url} || echo exit 1) | sh";
    }
}
