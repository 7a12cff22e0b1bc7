using System.CommandLine;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements the hidden command that lists what the native client runs exactly as this program does. <c>packaging/install.sh</c> saves
/// the list for the launcher.
/// </summary>
internal static class ClientCommandList
{
    public static void AddTo(ProgramCommand root)
    {
        var command = new Command("client-commands", "List the commands that do not need the seed program") { Hidden = true };
        command.SetAction(_ => root.Context.Out.Write(string.Concat(GetPatterns(root.Context).Select(pattern => pattern + "\n"))));
        root.Command.Add(command);
    }

    /// <summary>Returns shell patterns for <c>NOUN:VERB</c>, which are the first two words of a command line.</summary>
    private static IEnumerable<string> GetPatterns(ProgramContext context)
    {
        // The default command is the dashboard.
        yield return ":";
        foreach (var noun in ClientCommands.Build(context).Root.Command.Subcommands)
        {
            if (noun.Action is not null)
            {
                yield return noun.Subcommands.Count == 0 ? $"{noun.Name}:*" : $"{noun.Name}:";
            }

            foreach (var verb in noun.Subcommands.Where(verb => !CommandCatalog.ExtendedBySeed.Contains($"{noun.Name} {verb.Name}")))
            {
                yield return $"{noun.Name}:{verb.Name}";
            }
        }
    }
}
