using System.CommandLine;
using System.CommandLine.Help;

namespace ClusterMonitor.Hosting.Manual;

/// <summary>An example command line and its description.</summary>
public sealed record CommandExample(string CommandLine, string Description);

/// <summary>The help information for an option or argument.</summary>
/// <param name="Name">The name, including the leading dashes for an option.</param>
/// <param name="ValueName">The value placeholder, such as <c>PORT</c>, or null for a flag.</param>
internal sealed record ParameterHelp(string Name, string? ValueName, string Description);

/// <summary>The help information for a command, used to generate man pages and completion scripts.</summary>
/// <param name="Path">The subcommand path, such as <c>token create</c>, or an empty string for the root command.</param>
/// <param name="Options">The command's options, including inherited options.</param>
internal sealed record CommandHelp(
    string Path,
    string Description,
    IReadOnlyList<(string Name, string Description)> Subcommands,
    IReadOnlyList<ParameterHelp> Options,
    IReadOnlyList<ParameterHelp> Arguments)
{
    /// <summary>Returns the root command and all visible subcommands in depth-first order.</summary>
    public static IReadOnlyList<CommandHelp> GetAll(Command root) => [.. Walk(root, "", [])];

    private static IEnumerable<CommandHelp> Walk(Command command, string path, IReadOnlyList<Option> inherited)
    {
        var subcommands = command.Subcommands.Where(c => !c.Hidden).ToList();
        var options = command.Options.Where(o => !o.Hidden).Concat(inherited).ToList();
        yield return new CommandHelp(
            path,
            command.Description ?? "",
            [.. subcommands.Select(subcommand => (subcommand.Name, subcommand.Description ?? ""))],
            [.. options.Select(o => new ParameterHelp(o.Name, IsFlag(o) ? null : o.HelpName ?? "VALUE", o.Description ?? ""))],
            [.. command.Arguments.Select(a => new ParameterHelp(a.HelpName ?? a.Name, a.Name, a.Description ?? ""))]);
        foreach (var help in subcommands.SelectMany(
            subcommand => Walk(subcommand, $"{path} {subcommand.Name}".Trim(), [.. options.Where(o => o.Recursive)])))
        {
            yield return help;
        }
    }

    private static bool IsFlag(Option option) =>
        option is HelpOption or VersionOption || option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool);
}
