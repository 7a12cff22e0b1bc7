using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using CookieHeaderValue = Microsoft.Net.Http.Headers.CookieHeaderValue;

namespace ClusterMonitor.Seed.Auth;

/// <summary>Authenticates web requests and validates their origin.</summary>
internal sealed class SessionAuthenticator(Uri? publicUrl, WebUserStore userStore, TimeProvider time)
{
    /// <summary>
    /// The prefix of the session cookie name. Each seed appends its ID because browsers share cookies across all ports of a host. Legacy
    /// cookies have no ID.
    /// </summary>
    private const string CookiePrefix = "clustermonitor";

    /// <summary>
    /// Returns the user identified by a session cookie or an <c>Authorization: Bearer</c> header, or null if the request is not
    /// authenticated.
    /// </summary>
    public WebUser? Authenticate(HttpRequest request)
    {
        var secrets = CookieHeaderValue.TryParseList(request.Headers.Cookie, out var cookies)
            ? cookies.Where(c => c.Name.StartsWith(CookiePrefix, StringComparison.Ordinal)).Select(c => c.Value.ToString())
            : [];
        if (AuthenticationHeaderValue.TryParse(request.Headers.Authorization, out var authorization)
            && authorization.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
        {
            // An authenticating proxy may add its own bearer token to browser requests, so cookies are checked as well.
            secrets = secrets.Prepend(authorization.Parameter ?? "");
        }

        var users = userStore.Read();
        var now = time.GetUtcNow();
        return secrets.Where(s => s.Length is > 0 and < 100).Select(s => users.Find(s, now))
            .FirstOrDefault(candidate => candidate is not null);
    }

    /// <summary>Redeems an invitation and sets the session cookie.</summary>
    /// <returns>False if the invitation is unknown, used or expired.</returns>
    public bool SignIn(HttpContext context, string invitationSecret)
    {
        var sessionSecret = WebUsers.GenerateSecret();
        var now = time.GetUtcNow();
        var (user, seedId) = userStore.Update(users =>
        {
            var (updated, signedInUser) = users.SignIn(invitationSecret, sessionSecret, now);
            return (updated, (signedInUser, updated.Id));
        });
        if (user is null)
        {
            return false;
        }

        context.Response.Cookies.Append($"{CookiePrefix}-{seedId}", sessionSecret, new CookieOptions
        {
            HttpOnly = true,
            SameSite = SameSiteMode.Lax,
            Secure = IsSecure(context.Request),

            // A proxy may strip the base path. Without a Path attribute, the browser derives the path from the request URL (RFC 6265,
            // section 5.1.4).
            Path = context.Request.PathBase.Value is { Length: > 0 } path ? path : null,

            // Use Max-Age instead of Expires because the browser clock may be wrong.
            MaxAge = user.Until - now,
            IsEssential = true,
        });
        return true;
    }

    /// <summary>Returns true if the Origin header matches this seed or is absent, as it is for non-browser clients.</summary>
    public bool IsSameOrigin(HttpRequest request)
    {
        if (request.Headers.Origin.ToString() is not { Length: > 0 } origin)
        {
            return true;
        }

        // A proxy may not forward the original port or scheme, so also compare with monitor.seed.web.address.
        return Uri.TryCreate(origin, UriKind.Absolute, out var originUri)
            && (MatchesOrigin(publicUrl)
                || ((originUri.Scheme == Uri.UriSchemeHttps || !IsSecure(request))
                    && Uri.TryCreate($"{originUri.Scheme}://{request.Host}", UriKind.Absolute, out var requestUri)
                    && MatchesOrigin(requestUri)));

        bool MatchesOrigin(Uri? expected) => expected is not null
            && Uri.Compare(
                originUri, expected, UriComponents.SchemeAndServer, UriFormat.UriEscaped, StringComparison.OrdinalIgnoreCase) == 0;
    }

    /// <summary>Returns true if the browser connection uses HTTPS, including behind a proxy that does not forward the scheme.</summary>
    private bool IsSecure(HttpRequest request) => request.IsHttps
        || (publicUrl is { } address && address.Scheme == Uri.UriSchemeHttps
            && address.Host.Equals(request.Host.Host, StringComparison.OrdinalIgnoreCase));
}
