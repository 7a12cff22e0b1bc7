using System.CommandLine;

namespace ClusterMonitor.Hosting.Manual;

/// <summary>Writes the help of the <c>clustermonitor</c> root command, which lists the commands by section.</summary>
internal static class RootHelpWriter
{
    private const int NameWidth = 18;

    public static void Write(CommandOutput output, Command root)
    {
        output.WriteLine(root.Description ?? "");
        output.WriteLine();
        output.WriteLine("Usage:");
        output.WriteLine($"  {root.Name} [COMMAND [SUBCOMMAND]] [options]");
        var entries = CommandCatalog.Entries.Where(entry => root.Subcommands.Any(command => command.Name == entry.Name && !command.Hidden));
        foreach (var section in entries.GroupBy(entry => entry.Section))
        {
            WriteSection(output, section.Key, section.Select(entry => (entry.Name, entry.Description)));
        }

        // The appearance options of the default command are listed in the help of `dashboard`.
        var options = root.Options.Where(option => option.Recursive || option.Name is "--seed" or "--version");
        WriteSection(output, "Options", options.Select(option => ($"{option.Name} {option.HelpName}", option.Description ?? "")));

        output.WriteLine();
        output.WriteLine("Examples:");
        var firstSteps = HelpCommands.SelectAvailable(root, CliExamples.FirstSteps);
        foreach (var example in firstSteps.Count > 0 ? firstSteps : HelpCommands.SelectAvailable(root, CliExamples.All))
        {
            output.WriteLine($"  {example.CommandLine}");
        }

        output.WriteLine();
        output.WriteLine($"Run `{root.Name} COMMAND --help` for details and more examples.");
    }

    private static void WriteSection(CommandOutput output, string title, IEnumerable<(string Name, string Description)> rows)
    {
        output.WriteLine();
        output.WriteLine($"{title}:");
        foreach (var (name, description) in rows)
        {
            output.WriteLine($"  {name,-NameWidth} {description}", indent: NameWidth + 3);
        }
    }
}
