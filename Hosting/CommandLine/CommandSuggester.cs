using System.CommandLine;
using System.CommandLine.Parsing;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Detects an unknown command and suggests the intended one.</summary>
internal static class CommandSuggester
{
    /// <summary>The commands of <c>Seed</c>, <c>NodeAgent</c> and <c>Tui</c> that were renamed, and common guesses.</summary>
    private static readonly Dictionary<string, string[]> Replacements = new(StringComparer.Ordinal)
    {
        ["ack"] = ["alert ack"],
        ["action"] = ["node action"],
        ["alert show"] = ["alert list --wide"],
        ["app"] = ["application"],
        ["apps"] = ["application"],
        ["changes"] = ["node changes"],
        ["device"] = ["check add", "node list"],
        ["do"] = ["node action"],
        ["drain"] = ["seed drain"],
        ["forget"] = ["node remove"],
        ["frame"] = ["dashboard frame"],
        ["hardware"] = ["agent hardware list"],
        ["help"] = ["--help"],
        ["history"] = ["metric history"],
        ["invite"] = ["user invite"],
        ["join"] = ["agent join", "seed join", "login"],
        ["list"] = ["node list", "seed list"],
        ["log"] = ["log search"],
        ["logs"] = ["log search"],
        ["mesh"] = ["node mesh"],
        ["move"] = ["db migrate"],
        ["node logs"] = ["log search"],
        ["node processes"] = ["process list"],
        ["notify"] = ["receiver"],
        ["notify add"] = ["receiver add"],
        ["notify test"] = ["receiver test"],
        ["ps"] = ["process list"],
        ["remove"] = ["node remove"],
        ["rule check"] = ["rule validate"],
        ["rules check"] = ["rule validate"],
        ["run"] = ["seed run", "agent run"],
        ["sample"] = ["agent sample"],
        ["server"] = ["seed run"],
        ["silence"] = ["alert mute"],
        ["snmp"] = ["check add"],
        ["status"] = ["node list"],
        ["top"] = ["metric top"],
        ["uninstall"] = ["agent uninstall"],
        ["version"] = ["--version"],
        ["web"] = ["user", "token", "incident"],
        ["web incident"] = ["incident"],
        ["web invite"] = ["user invite"],
        ["web list"] = ["user list", "token list"],
        ["web revoke"] = ["user remove", "token revoke"],
        ["web token"] = ["token create"],
    };

    private static readonly string[][] VerbSynonyms =
    [
        ["list", "ls", "status"],
        ["add", "create", "invite", "open", "new"],
        ["remove", "revoke", "delete", "forget", "rm"],
        ["show", "get", "describe"],
        ["edit", "set", "update"],
        ["run", "start"],
        ["verify", "check"],
        ["migrate", "move"],
    ];

    /// <summary>Returns the error message and the last valid command, or null if the command line has no unknown command.</summary>
    public static (string Error, string ParentPath)? FindUnknownCommand(ParseResult parseResult)
    {
        if (parseResult.UnmatchedTokens is [] or [['-', ..], ..])
        {
            return null;
        }

        // The parser skips unknown words, so it would select the `check` command for `rules check`.
        var words = parseResult.Tokens
            .Where(token => token.Type == TokenType.Command || parseResult.UnmatchedTokens.Contains(token.Value))
            .Select(token => token.Value)
            .ToArray();
        var command = parseResult.RootCommandResult.Command;
        var depth = 0;
        while (depth < words.Length && FindSubcommand(command, words[depth]) is { } subcommand)
        {
            (command, depth) = (subcommand, depth + 1);
        }

        if (depth == words.Length || command.Subcommands.Count == 0 || command.Arguments.Count > 0)
        {
            return null;
        }

        var suggestions = Suggest(command, words, depth).Select(path => $"`{UnifiedCli.Name} {path}`").ToList();
        var hint = suggestions.Count > 0 ? $"; did you mean {string.Join(" or ", suggestions)}?" : "";
        var parentPath = string.Join(' ', words[..depth].Prepend(UnifiedCli.Name));
        return ($"unknown command \"{string.Join(' ', words[..(depth + 1)])}\"{hint}", parentPath);
    }

    /// <summary>Returns a hint that names the subcommand with the same meaning or a similar spelling, or an empty string.</summary>
    public static string FormatHint(Command parent, string word) =>
        FindSimilar(parent, word) is { } similar ? $"; did you mean {similar.Name}?" : "";

    private static string[] Suggest(Command parent, string[] words, int depth)
    {
        if (words is ["help", var topic, ..] && FindSubcommand(parent, topic) is not null)
        {
            return [$"{topic} --help"];
        }

        if (Replacements.TryGetValue(string.Join(' ', words.Take(2)), out var paths)
            || (depth == 0 && Replacements.TryGetValue(words[0], out paths)))
        {
            return paths;
        }

        if (FindSimilar(parent, words[depth]) is not { } similar)
        {
            return words is ["job", _, ..] ? ["agent job"] : [];
        }

        var verb = words.ElementAtOrDefault(depth + 1) is [not '-', ..] next ? FindSimilar(similar, next) : FindSubcommand(similar, "list");
        return [string.Join(' ', words[..depth].Append(similar.Name).Append(verb?.Name)).TrimEnd()];
    }

    private static Command? FindSimilar(Command parent, string word)
    {
        var names = parent.Subcommands.Where(command => !command.Hidden).Select(command => command.Name).ToList();
        var synonyms = VerbSynonyms.FirstOrDefault(group => group.Contains(word)) ?? [];
        return FindSubcommand(parent, synonyms.Prepend(word).FirstOrDefault(names.Contains) ?? SpellingSuggester.FindClosest(word, names));
    }

    private static Command? FindSubcommand(Command parent, string? name) => parent.Subcommands.FirstOrDefault(c => c.Name == name);
}
