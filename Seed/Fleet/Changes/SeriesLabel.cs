namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Builds a display name for a series, such as <c>space free on /srv</c>, for alerts and change analysis.</summary>
internal static class SeriesLabel
{
    /// <param name="attributes">Any attribute can be missing, as it is for a sum.</param>
    public static string Format(string metric, IEnumerable<KeyValuePair<string, string>> attributes)
    {
        var present = attributes.Where(attribute => attribute.Value.Length > 0).ToList();
        if (metric == "system.linux.udp.errors" && Find("type") == "no_port")
        {
            return "UDP datagrams to closed ports";
        }

        return KnownMetric.All.GetValueOrDefault(metric) switch
        {
            { Label: { } label } => MetricTemplate.Expand(label, Find),
            { } known => Qualify(Describe(known), present),
            null => Qualify(metric, present),
        };

        string? Find(string key) => (key, present.Find(attribute => attribute.Key == key).Value) switch
        {
            ("phase", "all") => null,
            ("type", { } type) => type.Replace('_', ' '),
            (_, var value) => value,
        };
    }

    /// <summary>Returns false if the metric can only be displayed by its name.</summary>
    public static bool HasLabel(string metric) => KnownMetric.All.ContainsKey(metric);

    /// <summary>Appends attributes to a name, as in <c>queue_length for application shop</c>.</summary>
    public static string Qualify(string name, IEnumerable<KeyValuePair<string, string>> attributes)
    {
        var listed = attributes.ToList();
        if (listed.Exists(attribute => attribute.Key == "mountpoint"))
        {
            // The mount point identifies a file system.
            listed.RemoveAll(attribute => attribute.Key is "device" or "fstype" or "type");
        }

        var text = string.Join(", ", listed.Select(attribute => $"{attribute.Key} {attribute.Value}"));
        return text.Length == 0 ? name : $"{name} for {text}";
    }

    /// <summary>A description such as "1 if a backend is up" is not a noun phrase, so the words of the name are used instead.</summary>
    private static string Describe(KnownMetric metric) => metric.Description.StartsWith("1 ", StringComparison.Ordinal)
        ? string.Join(' ', metric.Name.Split('.', '_').SkipWhile(word => word is "system" or "linux" or "hw" or "monitor"))
        : metric.NounPhrase;
}
