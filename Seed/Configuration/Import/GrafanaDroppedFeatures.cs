namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Records the features of a Grafana dashboard that a board cannot represent, and where they were used.</summary>
internal sealed class GrafanaDroppedFeatures
{
    private const int MaxListedLocations = 5;

    private readonly OrderedDictionary<string, List<string>> _dropped = [];

    /// <summary>The features that were dropped from the current panel.</summary>
    public List<string> PanelFeatures { get; } = [];

    public void Add(string feature, string place)
    {
        _dropped.TryAdd(feature, []);
        _dropped[feature].Add(FreeTextTruncator.Truncate(place));
        PanelFeatures.Add(feature);
    }

    public void AddIf(bool condition, string feature, string place)
    {
        if (condition)
        {
            Add(feature, place);
        }
    }

    public IEnumerable<string> GetNotes() =>
        _dropped.Select(item => $"dropped {item.Key}: {FormatLocations(item.Value)}; {GrafanaHints.Get(item.Key)}");

    private static string FormatLocations(List<string> locations) => string.Join(", ", locations.Distinct().Take(MaxListedLocations))
        + (locations.Distinct().Count() - MaxListedLocations is > 0 and var rest ? $" and {rest} more" : "");
}
