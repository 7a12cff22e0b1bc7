using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Outbound;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>The OpenID Connect settings from <c>monitor.seed.web.sign-in</c>.</summary>
/// <param name="Members">The groups and email addresses of each role, most privileged first.</param>
internal sealed record OidcSettings(
    Uri Provider, string ClientId, Secret ClientSecret, TlsTrustOptions Trust, ImmutableArray<(Role Role, string Member)> Members)
{
    /// <exception cref="HoconException">A setting is invalid.</exception>
    public static OidcSettings Read(ReceiverConfigReader block)
    {
        var provider = EndpointUrl.TryParse(block.GetString("provider")) is { } url && (url.Scheme == Uri.UriSchemeHttps || url.IsLoopback)
            ? url
            : throw block.CreateError("provider", "must be an HTTPS URL such as https://id.example/realms/main");
        var settings = new OidcSettings(
            provider,
            block.GetString("client"),
            block.GetSecret("secret"),
            block.ReadTlsTrust(),
            [.. Role.All.Reverse().SelectMany(role => block.GetStrings($"{role.Name}s").Select(member => (role, member)))]);
        block.RejectUnknownKeys();
        return settings.Members.IsEmpty
            ? throw block.CreateError("list at least one group or email address in admins, operators or viewers")
            : settings;
    }

    /// <summary>Returns the most privileged role that matches, or null if the user has no access.</summary>
    public Role? FindRole(IReadOnlyCollection<string> groups, string? verifiedEmail) => Members
        .Where(entry => groups.Contains(entry.Member, StringComparer.Ordinal)
            || (entry.Member.Contains('@') && entry.Member.Equals(verifiedEmail, StringComparison.OrdinalIgnoreCase)))
        .Select(entry => entry.Role)
        .FirstOrDefault();
}
