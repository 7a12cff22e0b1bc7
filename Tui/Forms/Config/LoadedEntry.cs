using System.Text.Json;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>A configuration entry as returned by the seed, with a placeholder for each secret.</summary>
internal class LoadedEntry(ConfigItem item)
{
    public ConfigItem Item => item;

    public string Name => item.Name;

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

    /// <summary>Gets where a receiver sends notifications.</summary>
    public string Destination => item.Destination;

    public string Format(string key) => ConfigValueText.Format(Settings.Find([key]));

    /// <summary>Returns the items of a list, or a single value as a list of one.</summary>
    public List<string> GetStrings(params string[] path) => SettingText.GetStrings(Settings.Find(path));

    /// <summary>Gets the source without the location of a file.</summary>
    public string SourceKind => item.Source == ConfigItemSource.File ? "file" : Source;

    public virtual bool Matches(string filter) =>
        $"{Name} {SourceKind} {ConfigValueText.Format(Settings)}".Contains(filter, StringComparison.OrdinalIgnoreCase);

    /// <summary>The seed reports no status for a paused check, so its target is read from the entry.</summary>
    public CheckInfo ToPausedCheck()
    {
        var (key, kind) = CheckTarget.Kinds.FirstOrDefault(kind => Settings.TryGet(kind.Key, out _), CheckTarget.Kinds[0]);
        var labels = (Settings.Find(["labels"]) as HoconObject)?.Fields ?? [];
        return new CheckInfo
        {
            Name = Name,
            Kind = kind,
            Target = kind == CheckKind.Push ? "" : Format(key),
            Status = CheckFilter.PausedStatus,
            Title = Format("title"),
            Group = Format("group"),
            Labels = { labels.ToDictionary(label => label.Key, label => ConfigValueText.Format(label.Value)) },
        };
    }

    public virtual ConfigItemDto ToDto() => ConfigItemDto.From(item) with { Body = JsonElement.Parse(ConfigJson.Serialize(Settings)) };
}
