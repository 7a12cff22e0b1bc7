using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using static ClusterMonitor.Seed.ControlPlane.SharedConfig.HoconBuilder;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Converts between incidents and config store entries. The entry name is the incident number.</summary>
internal static class IncidentSerializer
{
    public const string Kind = SharedKinds.Incidents;

    public static string GetName(int id) => id.ToString(CultureInfo.InvariantCulture);

    /// <param name="defaultTime">The default value for omitted timestamps.</param>
    /// <exception cref="HoconException">The name or body is invalid.</exception>
    public static Incident Parse(string name, HoconObject body, DateTimeOffset defaultTime)
    {
        if (!int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var id) || id == 0 || GetName(id) != name)
        {
            throw new HoconException(body.Origin, $"invalid incident name \"{name}\": must be a positive integer without leading zeros");
        }

        var block = new ConfigBlock(body, $"{Kind}.{name}");
        var incident = new Incident(
            id,
            block.GetString("title"),
            block.GetStrings("services"),
            block.GetOptionalString("alert") ?? "",
            GetTime(block, "from") ?? defaultTime,
            GetTime(block, "until"),
            GetTime(block, "ended"),
            [.. block.GetSections("updates").Select(ParseUpdate)])
        {
            FeedEntryId = block.GetOptionalString("feed-id"),
            Placement = ParsePlacement(block),
        };
        block.RejectUnknownKeys();
        return incident;

        IncidentUpdate ParseUpdate(ConfigBlock fields)
        {
            var update = new IncidentUpdate(
                GetTime(fields, "time") ?? defaultTime, fields.GetString("text"), fields.GetOptionalString("who") ?? "");
            fields.RejectUnknownKeys();
            return update;
        }
    }

    /// <summary>Returns null for an invalid entry, which the status page reports as a warning.</summary>
    public static Incident? TryParse(ConfigEntry entry)
    {
        try
        {
            return Parse(entry.Name, entry.ParseBody(), DateTimeOffset.FromUnixTimeMilliseconds(entry.UpdatedMs));
        }
        catch (HoconException)
        {
            return null;
        }
    }

    public static ConfigChange ToChange(Incident incident) => new(Kind, GetName(incident.Id), CreateObject(
        ("title", CreateString(incident.Title)),
        ("services", CreateArray(incident.Components.Select(CreateString))),
        ("pages", incident.Placement is { } placement ? CreateArray(placement.Pages.Select(CreateString)) : null),
        ("components", incident.Placement is { Components: [_, ..] components } ? CreateArray(components.Select(CreateComponent)) : null),
        ("alert", incident.Alert.Length > 0 ? CreateString(incident.Alert) : null),
        ("from", CreateTime(incident.From)),
        ("until", CreateTime(incident.Until)),
        ("ended", CreateTime(incident.Ended)),
        ("updates", CreateArray(incident.Updates.Select(
            u => CreateObject(("time", CreateTime(u.Time)), ("text", CreateString(u.Text)), ("who", CreateString(u.User)))))),
        ("feed-id", incident.FeedEntryId is { } feedId ? CreateString(feedId) : null)).ToHocon());

    private static IncidentPlacement? ParsePlacement(ConfigBlock block)
    {
        var placement = new IncidentPlacement(block.GetStrings("pages"), [.. block.GetSections("components").Select(ParseComponent)]);
        return block.Contains("pages") || !placement.Components.IsEmpty ? placement : null;
    }

    private static AffectedComponent ParseComponent(ConfigBlock fields)
    {
        var component = new AffectedComponent(
            fields.GetString("page"),
            fields.GetString("name"),
            fields.GetOptionalString("selector") ?? "",
            fields.GetBoolean("removed", defaultValue: false));
        fields.RejectUnknownKeys();
        return component;
    }

    private static HoconObject CreateComponent(AffectedComponent component) => CreateObject(
        ("page", CreateString(component.Page)),
        ("name", CreateString(component.Name)),
        ("selector", component.Selector.Length > 0 ? CreateString(component.Selector) : null),
        ("removed", component.IsRemoved ? CreateBoolean(true) : null));

    private static HoconScalar? CreateTime(DateTimeOffset? time) =>
        time is { } value ? CreateString(value.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", CultureInfo.InvariantCulture)) : null;

    private static DateTimeOffset? GetTime(ConfigBlock block, string key) => block.GetValue(
        key,
        (string text, out DateTimeOffset time) =>
            DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time),
        "a time such as 2030-01-15T22:00:00Z");
}
