using System.Text.Json;
using ClusterMonitor.Tui.Forms.Config;
using Hocon;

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

    /// <summary>Gets a function that expands the shorthands in <c>KEY=VALUE</c> arguments.</summary>
    public Func<IEnumerable<EntryChange>, IEnumerable<EntryChange>> ExpandShorthands { get; init; } = changes => changes;
}

internal sealed record EntryColumn(string Header, Func<LoadedEntry, string> GetText);

/// <summary>A configuration entry as returned by the seed, with a placeholder for each secret.</summary>
internal sealed class LoadedEntry(ConfigItem item)
{
    public ConfigItem Item => item;

    /// <summary>Gets the effective settings, including those inherited from the default entry.</summary>
    public HoconObject Settings { get; } = ConfigValueText.GetEffectiveBody(item);

    /// <summary>Gets the settings that are not inherited from the default entry.</summary>
    public HoconObject OwnSettings => ConfigValueText.ParseBody(item.Source == ConfigItemSource.Default ? "" : item.Body);

    /// <summary>Gets the default entry, or an empty object if there is none.</summary>
    public HoconObject Defaults => ConfigValueText.ParseBody(item.Source == ConfigItemSource.Default ? item.Body : item.DefaultBody);

    public bool IsEnabled => Settings.IsEnabled();

    public string Source => item switch
    {
        { Source: ConfigItemSource.File } => ConfigEditor.FormatLocation(item),
        { Source: ConfigItemSource.Store, DefaultBody.Length: > 0 } => "modified",
        _ => ConfigItemDto.GetSourceName(item.Source),
    };

    public string Format(string key) => ConfigValueText.Format(Settings.Find([key]));

    public ConfigItemDto ToDto() => ConfigItemDto.From(item) with { Body = JsonElement.Parse(ConfigJson.Serialize(Settings)) };
}
