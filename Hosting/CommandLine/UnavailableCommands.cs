using System.CommandLine;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Adds hidden commands for those that the running program does not contain, so that running one names its package.</summary>
internal static class UnavailableCommands
{
    /// <summary>The verbs that require the seed, although the client provides the other verbs of their noun.</summary>
    private static readonly string[] SeedVerbs =
    [
        "seed run", "seed stop", "seed install", "seed join", "seed drain", "rule validate", "config validate", "receiver test-heartbeat",
        "output test",
    ];

    public static void AddTo(Command root)
    {
        if (root.Action is null)
        {
            root.SetAction(int (_) => throw CreateError("the dashboard", CommandCatalog.ClientPackage));
        }

        foreach (var entry in CommandCatalog.Entries)
        {
            if (root.Subcommands.FirstOrDefault(command => command.Name == entry.Name) is not { } noun)
            {
                root.Add(Create(entry.Name, entry.Package));
                continue;
            }

            foreach (var path in SeedVerbs.Where(path => path.Split(' ')[0] == noun.Name))
            {
                if (noun.Subcommands.All(verb => path != $"{noun.Name} {verb.Name}"))
                {
                    noun.Add(Create(path, CommandCatalog.SeedPackage));
                }
            }
        }
    }

    private static Command Create(string path, string package)
    {
        var command = new Command(path.Split(' ')[^1]) { Hidden = true, TreatUnmatchedTokensAsErrors = false };
        command.SetAction(int (arguments) =>
            throw (arguments.UnmatchedTokens is [var verb, ..] && SeedVerbs.Contains($"{path} {verb}")
                ? CreateError($"`{CliProgram.Name} {path} {verb}`", CommandCatalog.SeedPackage)
                : CreateError($"`{CliProgram.Name} {path}`", package)));
        return command;
    }

    private static UserError CreateError(string subject, string package) =>
        new($"{subject} is not available on this host; install the {package} package");
}
