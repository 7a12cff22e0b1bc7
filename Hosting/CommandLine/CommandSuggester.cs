using System.CommandLine;
using System.CommandLine.Parsing;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Detects an unknown command and suggests the intended one.</summary>
internal static class CommandSuggester
{
    private const int MaxSuggestions = 3;

    /// <summary>Words that users know from other products.</summary>
    private static readonly Dictionary<string, string[]> CommonGuesses = new(StringComparer.Ordinal)
    {
        ["alert show"] = ["alert list --wide"],
        ["app"] = ["application"],
        ["apps"] = ["application"],
        ["device"] = ["check add", "node list"],
        ["help"] = ["--help"],
        ["list"] = ["node list", "seed list"],
        ["log"] = ["log search"],
        ["logs"] = ["log search"],
        ["node logs"] = ["log search"],
        ["node processes"] = ["process list"],
        ["ps"] = ["process list"],
        ["remove"] = ["node remove"],
        ["server"] = ["seed run"],
        ["snmp"] = ["check add"],
        ["status"] = ["node list"],
        ["version"] = ["--version"],
    };

    private static readonly string[][] VerbSynonyms =
    [
        ["list", "ls", "status"],
        ["add", "create", "invite", "open", "new"],
        ["remove", "revoke", "delete", "forget", "rm"],
        ["show", "get", "describe"],
        ["edit", "set", "update"],
        ["run", "start"],
        ["verify", "validate", "check"],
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

        var program = parseResult.RootCommandResult.Command.Name;
        var suggestions = Suggest(command, words, depth).Select(path => $"`{program} {path}`").ToList();
        var hint = suggestions.Count > 0 ? $"; did you mean {string.Join(" or ", suggestions)}?" : "";
        var parentPath = string.Join(' ', words[..depth].Prepend(program));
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

        if (CommonGuesses.TryGetValue(string.Join(' ', words.Take(2)), out var paths)
            || (depth == 0 && CommonGuesses.TryGetValue(words[0], out paths)))
        {
            return paths;
        }

        if (depth == 0 && FindVerb(parent, words[0]) is { Length: > 0 and <= MaxSuggestions } commands)
        {
            return commands;
        }

        if (FindSimilar(parent, words[depth]) is not { } similar)
        {
            return words is ["job", _, ..] ? ["agent job"] : [];
        }

        var verb = words.ElementAtOrDefault(depth + 1) is [not '-', ..] next ? FindSimilar(similar, next) : FindSubcommand(similar, "list");
        return [string.Join(' ', words[..depth].Append(similar.Name).Append(verb?.Name)).TrimEnd()];
    }

    /// <summary>Returns the commands that a verb without its noun can stand for.</summary>
    private static string[] FindVerb(Command root, string verb) =>
        [.. root.Subcommands.Where(noun => FindSubcommand(noun, verb) is { Hidden: false }).Select(noun => $"{noun.Name} {verb}")];

    private static Command? FindSimilar(Command parent, string word)
    {
        var names = parent.Subcommands.Where(command => !command.Hidden).Select(command => command.Name).ToList();
        var synonyms = VerbSynonyms.FirstOrDefault(group => group.Contains(word)) ?? [];
        return FindSubcommand(parent, synonyms.Prepend(word).FirstOrDefault(names.Contains) ?? SpellingSuggester.FindClosest(word, names));
    }

    private static Command? FindSubcommand(Command parent, string? name) => parent.Subcommands.FirstOrDefault(c => c.Name == name);
}
