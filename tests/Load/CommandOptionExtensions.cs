using System.CommandLine;

namespace ClusterMonitor.Load;

/// <summary>Adds benchmark options that are not bound to a product setting.</summary>
internal static class CommandOptionExtensions
{
    /// <summary>Adds an option that takes a value.</summary>
    /// <param name="helpName">The placeholder for the value in the help text.</param>
    public static Option<T> Add<T>(this Command command, string name, string helpName, string description, T defaultValue)
    {
        var option = new Option<T>(name)
        {
            HelpName = helpName,
            Description = description,
            DefaultValueFactory = _ => defaultValue,
        };
        command.Add(option);
        return option;
    }
}
