using System.Collections.Frozen;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

internal sealed partial class ReceiversKind(AlertingConfigService files, RoutesKind routes, ChannelDependencies channels)
    : IConfigKind
{
    /// <summary>
    /// The keys whose values the API can return. Other keys are write-only by default, including misspelled keys in a file and keys added
    /// for new channel types.
    /// </summary>
    private static readonly FrozenSet<string> PublicKeys =
    [
        "type", "timeout", "restricted", "quiet", "report", "zone", "server", "tls", "tls-ca", "from", "to", "subject", "format", "topic",
        "chat", "room", "account", "device", "emergency", "nick", "sasl-user", "lines", "idle-timeout", "max-length", "file",
        "title", "entries", "enabled", "tag", "content-type", "oauth-token-url", "oauth-client-id", "oauth-scope",
    ];

    public string Name => RulesDocument.ReceiversKey;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Configure;

    public IEnumerable<string> DestinationKeys => ["type", "url", "server", "tls", "oauth-token-url"];

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) => files.ReadRulesDocument().Receivers;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path)
    {
        var type = (body.Find([ReceiverSet.TypeKey]) as HoconScalar)?.Text ?? "";
        return path switch
        {
            ["url"] => ChannelCatalog.Types.GetValueOrDefault(type)?.Fields.Any(field => field is { Key: "url", IsSecret: false }) != true
                || EndpointUrl.TryParse((body.Find(path) as HoconScalar)?.Text ?? "") is not { Query: "" } url
                || TokenInPathRegex().IsMatch(url.AbsolutePath),
            ["user"] => type != "email",
            ["key"] => type != "twilio",

            // Unless the server restricts access, anyone who knows a topic can read it and publish to it.
            ["topic"] => type == "ntfy",

            // The arguments of a command can contain secrets, but the path of the program cannot.
            ["command"] or ["command", "0"] => false,
            _ => !PublicKeys.Contains(path[0]),
        };
    }

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is null)
        {
            var users = FindRoutes(name, snapshot).Select(route => route.Name).ToList();
            return users.Count == 0 || files.ReadRulesDocument().Receivers.ContainsKey(name)
                ? KindHelpers.CreateChange(Name, name, null)
                : throw new ConfigError(
                    QueryRefusal.Conflict,
                    $"receiver {name} is used by these routes: {string.Join(", ", users)}; remove it from the routes first");
        }

        body = ApplyRestriction(name, body, snapshot, caller);
        _ = StoredRuleReader.ReadReceiver(name, body, channels);
        _ = RuleSetReader.ReadZone(new ConfigBlock(body, $"{Name}.{name}"), TimeZoneInfo.Utc); // The zone is validated only on edits.
        return KindHelpers.CreateChange(Name, name, body);
    }

    public IEnumerable<string> GetWarnings(string name, ConfigSnapshot snapshot)
    {
        var body = snapshot.Find(Name, name)!.ParseBody();
        var activeRoutes = routes.GetRoutes(snapshot).Where(route => route.Block.IsEnabled()).ToList();
        var isUsed = activeRoutes.Count == 0 || StoredRuleReader.ReadReceiver(name, body, channels).Report is not null || !body.IsEnabled()
            || activeRoutes.SelectMany(route => RoutesKind.GetReceiverNames(route.Block)).Any(used => used == name || used == "{owner}");
        return isUsed ? routes.GetPauseWarnings(FindRoutes(name, snapshot), snapshot) : ["no route uses this receiver yet"];
    }

    private IEnumerable<(string Name, HoconObject Block)> FindRoutes(string name, ConfigSnapshot snapshot) =>
        routes.GetRoutes(snapshot).Where(route => RoutesKind.GetReceiverNames(route.Block).Contains(name));

    /// <summary>
    /// Marks the receiver as restricted unless an admin configured its destination. See <see cref="ReceiverSet.RestrictedKey"/>.
    /// </summary>
    private HoconObject ApplyRestriction(string name, HoconObject body, ConfigSnapshot snapshot, Caller caller)
    {
        if (caller.Has(Permission.Administer)
            || (snapshot.Find(Name, name)?.ParseBody() is { } stored && !IsRestricted(stored, defaultValue: false)
                && ConfigSecrets.FindChangedDestinationKey(this, body, stored) is null))
        {
            return body;
        }

        return IsRestricted(body, defaultValue: true)
            ? new HoconObject(
                [
                    .. body.Fields.Where(field => field.Key != ReceiverSet.RestrictedKey),
                    new(ReceiverSet.RestrictedKey, new HoconScalar("true", quoted: false, body.Origin)),
                ],
                body.Origin)
            : throw new ConfigError(
                QueryRefusal.NotAuthorized, $"only an admin can disable \"{ReceiverSet.RestrictedKey}\"; remove the key")
            {
                Field = ReceiverSet.RestrictedKey,
            };

        bool IsRestricted(HoconObject block, bool defaultValue) =>
            new ConfigBlock(block, $"{Name}.{name}").GetBoolean(ReceiverSet.RestrictedKey, defaultValue);
    }

    /// <summary>Matches a Telegram bot token, which is part of the path if a full API URL is given instead of the server's URL.</summary>
    [GeneratedRegex(@"/(bot)?\d+(:|%3A)", RegexOptions.IgnoreCase)]
    private static partial Regex TokenInPathRegex();
}
