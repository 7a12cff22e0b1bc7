namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>The status page settings from <c>monitor.seed.web.status-page</c>.</summary>
internal sealed record StatusPageSettings(string Title, IReadOnlyList<ComponentGroup> Groups)
{
    private const string GroupsKey = "monitor.seed.web.status-page.groups";

    public IEnumerable<StatusComponent> Components => Groups.SelectMany(g => g.Components);

    public ImmutableArray<string> ComponentNames => [.. Components.Select(s => s.Name)];

    /// <summary>Returns the component names of an incident, and throws if any of them is not on the status page.</summary>
    public static ImmutableArray<string> ValidateComponentNames(IEnumerable<string> components, ImmutableArray<string> configuredNames) =>
        [.. components.Select(name => configuredNames.Contains(name)
            ? name
            : throw new UserError($"unknown status page component \"{name}\"; available: {string.Join(", ", configuredNames)}"))];

    /// <summary>Reads the settings, or returns null if the status page is disabled.</summary>
    public static StatusPageSettings? From(MonitorSettings settings)
    {
        if (!settings.GetBoolean("monitor.seed.web.status-page.enabled"))
        {
            return null;
        }

        var block = settings.GetObject(GroupsKey);
        var groups = block.Fields.Select(g => new ComponentGroup(g.Key, ParseComponents(g.Key, g.Value))).ToList();
        var page = new StatusPageSettings(settings.GetString("monitor.seed.web.status-page.title"), groups);
        return page.Components.GroupBy(s => s.Name, StringComparer.Ordinal).FirstOrDefault(s => s.Count() > 1) is { } duplicate
            ? throw new UserError(
                $"duplicate component \"{duplicate.Key}\" in {block.Origin.OriginalPath ?? GroupsKey}; component names must be unique")
            { ExitCode = ExitCodes.Usage }
            : page;
    }

    private static List<StatusComponent> ParseComponents(string group, HoconValue value) => value is HoconObject components
        ? [.. components.Fields.Select(s => ParseComponent(s.Key, s.Value))]
        : throw CreateConfigError(value, group, "a group such as { \"Web shop\" = \"role=web\" }");

    private static StatusComponent ParseComponent(string name, HoconValue value)
    {
        var fields = value as HoconObject;
        var (nodes, node, check, minUpValue) = fields is null
            ? (value, null, null, null)
            : (fields.Find("nodes"), fields.Find("node"), fields.Find("check"), fields.Find("min-up"));
        HoconValue?[] selectors = [nodes, node, check];
        if (selectors.OfType<HoconValue>().ToList() is not [HoconScalar { Text: { Length: > 0 } text }])
        {
            throw CreateConfigError(
                value,
                name,
                "a node filter such as \"role=web\", or an object such as { nodes = \"role=web\", min-up = 2 }, "
                    + "{ node = web-1 } or { check = shop }");
        }

        var minUp = 1;
        return minUpValue is null
            || (minUpValue is HoconScalar count && int.TryParse(count.Text, NumberStyles.None, CultureInfo.InvariantCulture, out minUp)
                && minUp > 0)
            ? new StatusComponent(name, new ServiceParts
            {
                Nodes = nodes is null ? "" : text,
                Node = node is null ? "" : text,
                Check = check is null ? "" : text,
                Needs = minUp,
            })
            : throw CreateConfigError(minUpValue, name + ".min-up", "a positive integer (the number of nodes that must be up)");
    }

    private static UserError CreateConfigError(HoconValue value, string name, string expected) =>
        new(
            $"{value.Origin}: invalid value {(value is HoconScalar s ? $"\"{s.Text}\"" : value.Kind)} for "
                + $"{value.Origin.OriginalPath ?? $"\"{name}\" in {GroupsKey}"}; expected {expected}")
        {
            ExitCode = ExitCodes.Usage,
        };
}

/// <summary>A named group of status page components.</summary>
internal sealed record ComponentGroup(string Name, IReadOnlyList<StatusComponent> Components);

/// <param name="Selector">The nodes or check that determine the component's state. This value is never published.</param>
internal sealed record StatusComponent(string Name, ServiceParts Selector);
