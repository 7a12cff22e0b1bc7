using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Configuration;

/// <summary>A join command from a seed. Its parts are validated, because they become part of commands that users run as root.</summary>
/// <param name="Program">The program that joins: NodeAgent, Seed or Tui.</param>
/// <param name="ShouldWait">Whether the command retries until the seed is reachable.</param>
internal sealed partial record JoinCommand(string Program, HostPort Seed, string Token, bool ShouldWait)
{
    public const string InvalidMessage =
        "the seed returned an invalid join command; correct its address with `clustermonitor node add --address HOST`";

    /// <summary>Returns null if the program, seed address or token is invalid.</summary>
    public static JoinCommand? TryCreate(string program, string seed, string token, bool shouldWait) =>
        program is "NodeAgent" or "Seed" or "Tui" && TokenRegex().IsMatch(token)
        && HostPort.TryParseSeed(seed, null, out var address, out _)
            ? new JoinCommand(program, address, token, shouldWait)
            : null;

    /// <summary>
    /// Quotes a word with an IPv6 address, whose brackets a shell treats as a file name pattern. Addresses have no other special
    /// characters. Double quotes work on Windows too, and allow the whole command to be passed to ssh in single quotes.
    /// </summary>
    public static string QuoteAddress(string word) => word.Contains('[', StringComparison.Ordinal) ? $"\"{word}\"" : word;

    /// <summary>Returns the <c>clustermonitor</c> command for a user to paste into a shell.</summary>
    public string FormatForShell() => Format(QuoteAddress(Seed.ToString()));

    /// <summary>Returns the <c>clustermonitor</c> command without quotes, for scripts that split it at spaces.</summary>
    public string FormatAsWords() => Format(Seed.ToString());

    private string Format(string seed)
    {
        var command = Program switch { "NodeAgent" => "agent join", "Seed" => "seed join", _ => "login" };
        return $"{CliProgram.Name} {command} {seed} --token {Token}{(ShouldWait ? " --wait" : "")}";
    }

    [GeneratedRegex(@"\Acm1\.[A-Za-z0-9_-]+\z")]
    private static partial Regex TokenRegex();
}
