using System.Collections.Frozen;
using System.Text.Json.Nodes;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>Keeps a scoped caller from seeing the hidden nodes that a check refers to, and from choosing what those nodes send.</summary>
internal static class CheckNodeRules
{
    private const string LocationsKey = "from";
    private const string HostNodeKey = "runs-on";

    private static readonly string[] NodeKeys = [LocationsKey, HostNodeKey];

    /// <summary>The keys that change neither the request of a check nor the nodes that send it.</summary>
    private static readonly FrozenSet<string> UnrestrictedKeys =
    [
        ConfigBody.EnabledKey, "every", "timeout", "retries", "quorum", "slower-than", CheckCatalog.SlowWarningKey, "invert", "title",
        "description", "group", "labels", HostNodeKey,
    ];

    /// <param name="current">The existing entry, which is in scope, or null if the check is new.</param>
    /// <returns>The error response, or null if the change is allowed.</returns>
    public static QueryRefused? Validate(HoconObject body, HoconObject? current, ScopeContext context)
    {
        if (!IsPush(body) && !IsVisible(body.Find([LocationsKey]), context) && !KeepsRequest(body, current, context))
        {
            var hint = current is null ? "" : ", unless you only pause the check or change its timing, description or labels";
            return CreateError(LocationsKey, $"must list the names of nodes in your scope{hint}");
        }

        return body.Find([HostNodeKey]) is { } hostNode && !IsVisible(hostNode, context)
            ? CreateError(HostNodeKey, "must be the name of a node in your scope")
            : null;
    }

    /// <summary>Returns whether the value at a key path can name a hidden node.</summary>
    public static bool NamesNodes(string path) => NodeKeys.Contains(path.Split('.')[0]);

    /// <param name="json">The body of a check.</param>
    public static string RemoveHidden(string name, string json, ScopeContext context)
    {
        var body = HoconReader.Read(json, name);
        var visible = JsonNode.Parse(json)!.AsObject();
        foreach (var key in NodeKeys.Where(key => !IsVisible(body.Find([key]), context)))
        {
            visible.Remove(key);
        }

        return visible.ToJsonString();
    }

    /// <summary>Adds the values that <see cref="RemoveHidden"/> omits, because the caller cannot send them back.</summary>
    /// <param name="text">The text of <paramref name="body"/>, which is returned if nothing is hidden.</param>
    public static string RestoreHidden(string text, HoconObject body, HoconObject? current, ScopeContext context)
    {
        var hidden = (current?.Fields ?? [])
            .Where(field => field.Key == HostNodeKey || (field.Key == LocationsKey && !IsPush(body)))
            .Where(field => !IsVisible(field.Value, context) && body.Find([field.Key]) is null)
            .ToList();
        return hidden.Count == 0 ? text : ConfigJson.Serialize(new HoconObject([.. body.Fields, .. hidden], body.Origin));
    }

    private static bool IsPush(HoconObject body) => body.Find([CheckKind.Push.ToName()]) is HoconScalar { IsNull: false };

    /// <summary>Returns whether a check that can run on hidden nodes would still send the same request from the same nodes.</summary>
    private static bool KeepsRequest(HoconObject body, HoconObject? current, ScopeContext context) =>
        current is not null
        && body.Find([LocationsKey]) is null
        && !IsVisible(current.Find([LocationsKey]), context)
        && JsonNode.DeepEquals(GetRequestSettings(body), GetRequestSettings(current));

    private static JsonNode? GetRequestSettings(HoconObject body) => JsonNode.Parse(ConfigJson.Serialize(
        new HoconObject([.. body.Fields.Where(field => field.Key != LocationsKey && !UnrestrictedKeys.Contains(field.Key))], body.Origin)));

    /// <summary>Patterns, labels, the keyword <c>all</c> and a missing value can select hidden nodes, unless there are none.</summary>
    private static bool IsVisible(HoconValue? value, ScopeContext context) => value switch
    {
        _ when context.Scope.Nodes is ["*"] => true,
        HoconScalar name => name is { IsNull: false, Text: not "all" } && context.Matcher.ContainsNodeName(name.Text),
        HoconArray names => names.Items.Any() && names.Items.All(name => IsVisible(name, context)),
        _ => false,
    };

    private static QueryRefused CreateError(string key, string detail) =>
        new() { Reason = QueryRefusal.NotAuthorized, Text = $"\"{key}\" {detail}", Field = key, Detail = detail };
}
