using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>Describes how the commands present one kind of configuration entry.</summary>
/// <param name="Name">The name of the kind in config requests.</param>
/// <param name="Command">The subcommand name.</param>
/// <param name="Example">Example <c>KEY=VALUE</c> arguments shown in help text and error messages.</param>
/// <param name="Columns">The columns of the list, between the name and the source.</param>
internal sealed record EntryKind(string Name, string Command, string Example, params EntryColumn[] Columns)
{
    public string Noun => Command.Replace('-', ' ');

    /// <summary>Gets the arguments of the <c>add</c> command that an empty list suggests.</summary>
    public string AddUsage { get; init; } = $"NAME {Example}";

    /// <summary>Gets a function that maps the name of an added entry to a sentence that tells the user how to see the result.</summary>
    public Func<string, string>? GetNextStep { get; init; }

    /// <summary>Gets a sentence that is appended to the error for an unknown name.</summary>
    public string? NotFoundHint { get; init; }

    /// <summary>Gets a function that expands the shorthands in <c>KEY=VALUE</c> arguments.</summary>
    public Func<IEnumerable<EntryChange>, IEnumerable<EntryChange>> ExpandShorthands { get; init; } = changes => changes;
}

internal sealed record EntryColumn(OutputColumn Column, Func<LoadedEntry, string> GetText);
