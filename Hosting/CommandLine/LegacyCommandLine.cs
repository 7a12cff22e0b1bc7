using System.CommandLine;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>
/// Translates the command and option names of earlier releases (see docs/reference/compatibility.md). The arguments are rewritten before
/// parsing because System.CommandLine aliases would appear in the help.
/// </summary>
internal static class LegacyCommandLine
{
    private static readonly Dictionary<string, string> CurrentNamesByLegacyName = new(StringComparer.Ordinal)
    {
        ["do"] = "action",
        ["--why"] = "--reason",
        ["--with"] = "--grep",
        ["--service"] = "--component",
        ["--dice"] = "--random-seed",
    };

    /// <summary>
    /// Replaces legacy names with their current names if the selected command defines them. Option values and arguments after <c>--</c> are
    /// left unchanged.
    /// </summary>
    public static string[] ReplaceLegacyNames(Command root, IReadOnlyList<string> args)
    {
        string[] result = [.. args];
        var command = root;
        for (var i = 0; i < result.Length && result[i] != "--"; i++)
        {
            // System.CommandLine accepts both --name=value and --name:value.
            var name = result[i].StartsWith('-') ? result[i].Split('=', ':')[0] : result[i];
            var inlineValue = result[i][name.Length..];
            var currentName = CurrentNamesByLegacyName.GetValueOrDefault(name, name);
            var options = command.Options.Concat(root.Options.Where(o => o.Recursive));
            if (command.Subcommands.FirstOrDefault(c => c.Name == currentName) is { } subcommand)
            {
                result[i] = currentName;
                command = subcommand;
            }
            else if (options.FirstOrDefault(o => o.Name == currentName || o.Aliases.Contains(currentName)) is { } option)
            {
                result[i] = currentName + inlineValue;
                if (inlineValue.Length == 0 && option.Arity.MinimumNumberOfValues > 0)
                {
                    i++;
                }
            }
        }

        return result;
    }

    /// <summary>Rewrites an error message to use the legacy option names that appear in the arguments.</summary>
    public static string RestoreLegacyNames(string message, IReadOnlyList<string> args)
    {
        var names = args.TakeWhile(arg => arg != "--").Where(arg => arg.StartsWith('-')).Select(arg => arg.Split('=', ':')[0]).ToList();
        return CurrentNamesByLegacyName
            .Where(rename => names.Contains(rename.Key) && !names.Contains(rename.Value))
            .Aggregate(message, (text, rename) => text.Replace(rename.Value, rename.Key, StringComparison.Ordinal));
    }
}
