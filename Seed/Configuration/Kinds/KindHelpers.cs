using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

internal static class KindHelpers
{
    /// <param name="body">The new body, or null to delete the entry.</param>
    public static PreparedChange CreateChange(string kind, string name, HoconObject? body, params IEnumerable<string> warnings) =>
        new([new ConfigChange(kind, name, body is null ? null : ConfigJson.Serialize(body))]) { Warnings = [.. warnings] };

    /// <summary>
    /// Removes the <c>enabled</c> key so that a disabled entry, which the parsers would otherwise skip, can be validated.
    /// </summary>
    public static HoconObject WithoutEnabledKey(this HoconObject body) => body.Without(ConfigBody.EnabledKey);

    /// <summary>Lists show a URL with masked query values, and saving that text would overwrite the actual values.</summary>
    public static void RejectMaskedUrl(HoconObject body, string key)
    {
        if (body.Find([key]) is HoconScalar url && url.Text.Split('?', 2) is [_, var query]
            && query.Split('&').Any(parameter => parameter.Split('=', 2)[^1] == "***"))
        {
            throw new ConfigBlock(body, "").CreateError(key, "contains the mask ***; enter the actual value of each query parameter");
        }
    }

    /// <summary>Requires the permission to run actions on nodes, to prevent privilege escalation through a rule or check.</summary>
    public static void RequireRunActions(Caller caller, string field)
    {
        if (!caller.Has(Permission.RunActions))
        {
            throw new ConfigError(QueryRefusal.NotAuthorized, $"\"{field}\" requires permission to run actions on nodes") { Field = field };
        }
    }
}
