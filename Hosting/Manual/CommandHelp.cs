using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;

namespace ClusterMonitor.Hosting.Manual;

/// <summary>An example command line and its description.</summary>
public sealed record CommandExample(string CommandLine, string Description);

/// <summary>The help information for an option or argument.</summary>
/// <param name="Name">The name, including the leading dashes for an option.</param>
/// <param name="ValueName">The value placeholder, such as <c>PORT</c>, or null for a flag.</param>
/// <param name="Choices">Space-separated completion values. Stored as a string to preserve record value equality.</param>
internal sealed record ParameterHelp(
    string Name, string? ValueName, string Description, string Choices, bool IsRequired, bool IsRepeatable);

/// <summary>The help information for a command, used to generate man pages and completion scripts.</summary>
/// <param name="Path">The subcommand path, such as <c>token create</c>, or an empty string for the root command.</param>
/// <param name="Options">The command's options, including inherited options.</param>
/// <param name="IsRunnable">Whether the command can run without a subcommand.</param>
internal sealed record CommandHelp(
    string Path,
    string Description,
    bool IsRunnable,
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
            command.Action is not null,
            [.. subcommands.Select(subcommand => (subcommand.Name, subcommand.Description ?? ""))],
            [.. options.Select(Describe)],
            [.. command.Arguments.Select(Describe)]);
        foreach (var help in subcommands.SelectMany(
            subcommand => Walk(subcommand, $"{path} {subcommand.Name}".Trim(), [.. options.Where(o => o.Recursive)])))
        {
            yield return help;
        }
    }

    private static ParameterHelp Describe(Option option) => new(
        option.Name,
        IsFlag(option) ? null : option.HelpName ?? "VALUE",
        option.Description ?? "",
        IsFlag(option) ? "" : GetChoices(option),
        option.Required,
        option.Arity.MaximumNumberOfValues > 1);

    private static ParameterHelp Describe(Argument argument) => new(
        argument.HelpName ?? argument.Name,
        argument.Name,
        argument.Description ?? "",
        GetChoices(argument),
        argument.Arity.MinimumNumberOfValues > 0 && !argument.HasDefaultValue,
        argument.Arity.MaximumNumberOfValues > 1);

    private static string GetChoices(Symbol symbol) =>
        string.Join(' ', symbol.GetCompletions(CompletionContext.Empty).Select(item => item.Label));

    private static bool IsFlag(Option option) =>
        option is HelpOption or VersionOption || option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool);
}
