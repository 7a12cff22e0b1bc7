using ClusterMonitor.Seed.ControlPlane.SharedConfig;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>The definition of a status page, from <c>monitor.seed.web.status-page</c> or the store.</summary>
internal sealed record StatusPageSettings(string Title, IReadOnlyList<ComponentGroup> Groups)
{
    private const string ConfigPath = "monitor.seed.web.status-page";

    // The keys are derived from the full setting names so that a search for a setting finds the code that reads it.
    private static readonly string EnabledKey = GetKey("monitor.seed.web.status-page.enabled");
    private static readonly string TitleKey = GetKey("monitor.seed.web.status-page.title");
    private static readonly string LogoKey = GetKey("monitor.seed.web.status-page.logo");
    private static readonly string GroupsKey = GetKey("monitor.seed.web.status-page.groups");

    public string Name { get; init; } = SharedKinds.DefaultStatusPage;

    /// <summary>Gets the logo as a data URL, or null if the page has none.</summary>
    public string? Logo { get; init; }

    public ImmutableArray<string> Warnings { get; init; } = [];

    public bool IsDefault => Name == SharedKinds.DefaultStatusPage;

    /// <summary>Gets the URL of the web root relative to the page. Pages are served at <c>status</c> or <c>status/NAME</c>.</summary>
    public string RootUrl => IsDefault ? "" : "../";

    /// <summary>Gets the relative URL of the page itself, without a file extension.</summary>
    public string PageUrl => IsDefault ? "status" : $"../status/{Name}";

    public IEnumerable<StatusComponent> Components => Groups.SelectMany(g => g.Components);

    public ImmutableArray<string> ComponentNames => [.. Components.Select(s => s.Name)];

    /// <summary>Reads the page in <c>seed.conf</c>, or returns null if it is disabled.</summary>
    /// <exception cref="UserError">The definition is invalid.</exception>
    public static StatusPageSettings? From(MonitorSettings settings)
    {
        try
        {
            return Parse(new SharedEntry(SharedKinds.DefaultStatusPage, settings.GetObject(ConfigPath), [""], IsLocal: true));
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e) { ExitCode = ExitCodes.Usage };
        }
    }

    /// <summary>Reads the enabled pages, and skips those that are invalid.</summary>
    /// <param name="includePaused">Whether to also return the stored pages that are disabled.</param>
    public static (ImmutableArray<StatusPageSettings> Pages, ImmutableArray<string> Errors) ParseAll(
        SharedSettings settings, bool includePaused = false)
    {
        var pages = new List<StatusPageSettings?>();
        var errors = new List<string>();
        foreach (var entry in settings.StatusPages)
        {
            try
            {
                pages.Add(Parse(entry, includePaused));
            }
            catch (HoconException e)
            {
                errors.Add($"ignoring invalid status page {entry.Name}: {e.Message}");
            }
        }

        return ([.. pages.OfType<StatusPageSettings>()], [.. errors]);
    }

    /// <summary>Reads a page, or returns null if it is disabled.</summary>
    /// <exception cref="HoconException">The definition is invalid.</exception>
    public static StatusPageSettings? Parse(SharedEntry entry, bool includePaused = false)
    {
        var path = entry.IsStored ? $"{SharedKinds.StatusPages}.{entry.Name}" : ConfigPath;
        var block = new ConfigBlock(entry.Body, path);
        var isEnabled = block.GetBoolean(EnabledKey, defaultValue: true);
        if (!isEnabled && !entry.IsStored)
        {
            return null;
        }

        var groupsPath = $"{path}.groups";
        var groups = block.GetSection(GroupsKey) is null ? HoconObject.Empty : (HoconObject)entry.Body.Find(GroupsKey)!;

        // In seed.conf, an unknown key is only a warning, because an error would keep the seed from starting.
        var warnings = new List<string>();
        Action<HoconException> onUnknownKey = entry.IsStored ? e => throw e : e => warnings.Add(e.Message);
        var page = new StatusPageSettings(
            block.GetOptionalString(TitleKey) ?? "Status",
            [.. groups.Fields.Select(g => new ComponentGroup(g.Key, ParseComponents(groupsPath, g.Key, g.Value, onUnknownKey)))])
        {
            Name = entry.Name,
            Logo = StatusPageLogo.Parse(block, LogoKey),
            Warnings = [.. warnings],
        };
        if (entry.IsStored)
        {
            block.RejectUnknownKeys();
        }

        if (page.Components.GroupBy(s => s.Name, StringComparer.Ordinal).FirstOrDefault(s => s.Count() > 1) is { } duplicate)
        {
            throw new HoconException(
                groups.Origin,
                $"duplicate component \"{duplicate.Key}\" in {groupsPath}; component names must be unique");
        }

        if (isEnabled || includePaused)
        {
            return page;
        }

        return null;
    }

    /// <param name="onUnknownKey">Receives an error for each component that has an unknown key.</param>
    private static List<StatusComponent> ParseComponents(string path, string group, HoconValue value, Action<HoconException> onUnknownKey)
    {
        var components = value as HoconObject
            ?? throw CreateConfigError(path, value, group, "a group such as { \"Web shop\" = \"role=web\" }");
        foreach (var (name, fields) in components.Fields.Where(f => f.Value is HoconObject))
        {
            var block = new ConfigBlock((HoconObject)fields, $"{path}.{group}.{name}");
            foreach (var key in new[] { "nodes", "node", "check", "min-up" })
            {
                block.Contains(key);
            }

            try
            {
                block.RejectUnknownKeys();
            }
            catch (HoconException e)
            {
                onUnknownKey(e);
            }
        }

        return [.. components.Fields.Select(s => ParseComponent(path, s.Key, s.Value))];
    }

    private static string GetKey(string setting) => setting[(ConfigPath.Length + 1)..];

    private static StatusComponent ParseComponent(string path, string name, HoconValue value)
    {
        var fields = value as HoconObject;
        var (nodes, node, check, minUpValue) = fields is null
            ? (value, null, null, null)
            : (fields.Find("nodes"), fields.Find("node"), fields.Find("check"), fields.Find("min-up"));
        HoconValue?[] selectors = [nodes, node, check];
        if (selectors.OfType<HoconValue>().ToList() is not [HoconScalar { Text: { Length: > 0 } text }])
        {
            throw CreateConfigError(
                path,
                value,
                name,
                "a node filter such as \"role=web\", or an object such as { nodes = \"role=web\", min-up = 2 }, "
                    + "{ node = web-1 } or { check = shop }");
        }

        var minUp = 1;
        return minUpValue is null
            || (minUpValue is HoconScalar count && int.TryParse(count.Text, NumberStyles.None, CultureInfo.InvariantCulture, out minUp)
                && minUp > 0)
            ? new StatusComponent(name, new ComponentSource
            {
                Nodes = nodes is null ? "" : text,
                Node = node is null ? "" : text,
                Check = check is null ? "" : text,
                MinUp = minUp,
            })
            : throw CreateConfigError(path, minUpValue, name + ".min-up", "a positive integer (the number of nodes that must be up)");
    }

    private static HoconException CreateConfigError(string path, HoconValue value, string name, string expected) => new(
        value.Origin,
        $"invalid value {(value is HoconScalar s ? $"\"{s.Text}\"" : value.Kind)} for \"{name}\" in {path}; expected {expected}");
}

/// <summary>A named group of status page components.</summary>
internal sealed record ComponentGroup(string Name, IReadOnlyList<StatusComponent> Components);

/// <param name="Selector">The nodes or check that determine the component's state. This value is never published.</param>
internal sealed record StatusComponent(string Name, ComponentSource Selector)
{
    /// <summary>Gets the selector as text, such as <c>check=shop</c>.</summary>
    public string SelectorText => Selector switch
    {
        { Check.Length: > 0 } => $"check={Selector.Check}",
        { Node.Length: > 0 } => $"node={Selector.Node}",
        _ => $"nodes={Selector.Nodes}",
    };
}
