using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Configuration;

/// <summary>A join command from a seed. Its parts are validated, because they become part of commands that users run as root.</summary>
/// <param name="Program">The program name in the command as the seed sends it: NodeAgent, Seed or Tui.</param>
/// <param name="ShouldWait">Whether the command retries until the seed is reachable.</param>
internal sealed partial record JoinCommand(string Program, HostPort Seed, string Token, bool ShouldWait)
{
    public const string InvalidMessage =
        "the seed returned an invalid join command; correct its address with `clustermonitor node add --address HOST`";

    /// <summary>Parses "PROGRAM join HOST:PORT --token TOKEN [--wait]", and returns null for any other text.</summary>
    public static JoinCommand? TryParse(string text)
    {
        var match = CommandRegex().Match(text);
        if (!match.Success || !HostPort.TryParseSeed(match.Groups["seed"].Value, null, out var seed, out _))
        {
            return null;
        }

        return new JoinCommand(match.Groups["program"].Value, seed, match.Groups["token"].Value, match.Groups["wait"].Success);
    }

    /// <summary>
    /// Quotes a word with an IPv6 address, whose brackets a shell treats as a file name pattern. Addresses have no other special
    /// characters. Double quotes work on Windows too, and allow the whole command to be passed to ssh in single quotes.
    /// </summary>
    public static string QuoteAddress(string word) => word.Contains('[', StringComparison.Ordinal) ? $"\"{word}\"" : word;

    /// <summary>Returns the <c>clustermonitor</c> command for a user to paste into a shell.</summary>
    public string FormatForShell() => Format(QuoteAddress(Seed.ToString()));

    /// <summary>Returns the <c>clustermonitor</c> command without quotes, for scripts that split it at spaces.</summary>
    public string FormatAsWords() => Format(Seed.ToString());

    private string Format(string seed) =>
        UnifiedCli.ConvertJoinCommand($"{Program} join {seed} --token {Token}{(ShouldWait ? " --wait" : "")}");

    [GeneratedRegex(@"\A(?<program>NodeAgent|Seed|Tui) join (?<seed>\S+) --token (?<token>cm1\.[A-Za-z0-9_-]+)(?<wait> --wait)?\z")]
    private static partial Regex CommandRegex();
}
