using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using CookieHeaderValue = Microsoft.Net.Http.Headers.CookieHeaderValue;

namespace ClusterMonitor.Seed.Web;

/// <summary>Identifies the sender of a request, and the page that it comes from.</summary>
internal sealed class SessionAuthenticator(WebSettings settings, WebUserStore guests, TimeProvider time)
{
    /// <summary>Browsers share cookies between the ports of a host, so each seed appends its id. Cookies without one are older.</summary>
    private const string Cookie = "clustermonitor";

    /// <summary>The guest whose secret comes in a cookie or, from scripts, behind <c>Authorization: Bearer</c>; null: no guest.</summary>
    public WebUser? Find(HttpRequest request)
    {
        var secrets = CookieHeaderValue.TryParseList(request.Headers.Cookie, out var cookies)
            ? cookies.Where(c => c.Name.StartsWith(Cookie, StringComparison.Ordinal)).Select(c => c.Value.ToString())
            : [];
        if (AuthenticationHeaderValue.TryParse(request.Headers.Authorization, out var proof)
            && proof.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
        {
            // A proxy that signs people in may add a token of its own to the requests of a browser: the cookies count too.
            secrets = secrets.Prepend(proof.Parameter ?? "");
        }

        var book = guests.Read();
        var now = time.GetUtcNow();
        return secrets.Where(s => s.Length is > 0 and < 100).Select(s => book.Find(s, now)).FirstOrDefault(g => g is not null);
    }

    /// <summary>Signs the browser in that shows the secret of a link.</summary>
    /// <returns>False: nobody was invited with it.</returns>
    public bool SignIn(HttpContext http, string invitation)
    {
        var session = WebUsers.NewSecret();
        var now = time.GetUtcNow();
        var (guest, seed) = guests.Update(book =>
        {
            var (after, signed) = book.SignIn(invitation, session, now);
            return (after, (signed, after.Id));
        });
        if (guest is null)
        {
            return false;
        }

        http.Response.Cookies.Append($"{Cookie}-{seed}", session, new CookieOptions
        {
            HttpOnly = true,
            SameSite = SameSiteMode.Lax,
            Secure = IsEncrypted(http.Request),

            // A proxy may take its path away; the browser, which knows it, then uses that of this request (RFC 6265, 5.1.4).
            Path = http.Request.PathBase.Value is { Length: > 0 } path ? path : null,

            // Not a date: the browser's clock may be wrong.
            MaxAge = guest.Until - now,
            IsEssential = true,
        });
        return true;
    }

    /// <summary>Whether a page of this seed makes the browser ask. Scripts name no page.</summary>
    public bool ComeFromHere(HttpRequest request)
    {
        if (request.Headers.Origin.ToString() is not { Length: > 0 } origin)
        {
            return true;
        }

        // A proxy may leave out the port or the scheme that the browser sees; monitor.seed.web.address has them.
        return Uri.TryCreate(origin, UriKind.Absolute, out var page)
            && (IsSame(settings.Address)
                || ((page.Scheme == Uri.UriSchemeHttps || !IsEncrypted(request))
                    && Uri.TryCreate($"{page.Scheme}://{request.Host}", UriKind.Absolute, out var asked) && IsSame(asked)));

        bool IsSame(Uri? own) => own is not null
            && Uri.Compare(page, own, UriComponents.SchemeAndServer, UriFormat.UriEscaped, StringComparison.OrdinalIgnoreCase) == 0;
    }

    /// <summary>Whether the browser's connection is encrypted, also behind a proxy that does not report it.</summary>
    private bool IsEncrypted(HttpRequest request) => request.IsHttps
        || (settings.Address is { } address && address.Scheme == Uri.UriSchemeHttps
            && address.Host.Equals(request.Host.Host, StringComparison.OrdinalIgnoreCase));
}
