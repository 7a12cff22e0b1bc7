using System.Text.Encodings.Web;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>
/// A standalone page that works without JavaScript. All URLs are relative to support reverse proxies that use a path prefix.
/// </summary>
/// <param name="TitleHtml">The title and heading.</param>
internal sealed record MessagePage(string TitleHtml, string TextHtml, string FormHtml = "")
{
    /// <summary>Gets the target of the single sign-on link, or null if the page has no such link.</summary>
    public string? SingleSignOnUrl { get; init; }

    public Task SendAsync(HttpContext context, int statusCode)
    {
        // Use a link instead of a form because the CSP form-action directive would block the redirect to the provider.
        var link = SingleSignOnUrl is not null && context.RequestServices.GetRequiredService<WebSettings>().Oidc is not null
            ? $"""<p><a href="{SingleSignOnUrl}">Sign in with single sign-on</a></p>"""
            : "";
        context.Response.StatusCode = statusCode;
        var root = context.Request.GetRootUrl();
        return new CompressedResponse("text/html; charset=utf-8", Encoding.UTF8.GetBytes($"""
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>{TitleHtml} · ClusterMonitor</title>
            <link rel="icon" href="{root}icon.svg">
            <link rel="stylesheet" href="{root}look.css">
            <script src="{root}js/theme.js"></script>
            <body class="standalone">
            <main>
            <p class="brand"><img src="{root}icon.svg" alt="">ClusterMonitor</p>
            <div class="card body stack"><h1>{TitleHtml}</h1><p>{TextHtml}</p>{FormHtml}{link}</div>
            </main>
            </body>
            </html>
            """)).SendAsync(context);
    }
}

/// <summary>Renders the sign-in and invitation pages.</summary>
internal static class SignInPages
{
    private const string NewLinkHint = "ask an admin, or run <code>clustermonitor user invite NAME --role ROLE</code> on the seed host. "
        + "<code>clustermonitor user list</code> shows the current role.";

    private const string FirstAdminHint = " No admin exists yet. To create one, open the link in the seed's log or dashboard.";

    /// <param name="returnUrl">The relative URL to open after signing in.</param>
    public static MessagePage CreatePasswordPage(string returnUrl, bool hasAdmin, string name = "", string error = "") => new(
        "Sign in",
        "Enter your name and password." + (hasAdmin ? "" : FirstAdminHint),
        CreateForm(
            "Sign in",
            error,
            CreateHiddenField("next", returnUrl),
            CreateNameField(name, name.Length == 0 ? "required autofocus" : "required"),
            CreatePasswordField("password", "Password", "current-password", name.Length == 0 ? "required" : "required autofocus"))
            + $"""<p class="quiet">No account, or forgot your password? To get a sign-in link, {NewLinkHint}</p>"""
            + """<script type="module" src="js/return-url.js"></script>""")
    {
        SingleSignOnUrl = returnUrl.Length == 0 ? "signin-sso" : $"signin-sso?next={Uri.EscapeDataString(returnUrl)}",
    };

    /// <summary>Renders a form, so that link previews in messaging apps do not consume the single-use link.</summary>
    public static MessagePage CreateInvitationPage(Invitation invitation, string secret, string name = "", string error = "")
    {
        var secretField = CreateHiddenField("k", secret);
        return invitation switch
        {
            UserInvitation { UserName: var userName } => new MessagePage(
                "Welcome",
                "Choose a password to sign in from any browser. The link can be used only once.",
                CreateForm(
                    "Sign in",
                    error,
                    secretField,
                    CreateNameField(userName, "readonly"),
                    CreateNewPasswordFields(""),
                    """<p class="quiet">Without a password, you can only use this browser. To set one later, request a new link.</p>""")),
            SetupInvitation => new MessagePage(
                "Create the first admin",
                "An admin can invite other users and change all settings.",
                CreateForm(
                    "Create admin", error, secretField, CreateNameField(name, "required autofocus"), CreateNewPasswordFields("required"))),
            GuestInvitation guest => new MessagePage(
                "Welcome",
                $"This guest link signs in one browser with the {guest.Rights.Role.Name} role. "
                    + "It can be used only once and cannot set or reset a password.",
                CreateForm("Sign in", error, secretField)),
        };
    }

    /// <param name="current">
    /// The current session, if any. Signed-in users get a Continue button because they may have bookmarked the link.
    /// </param>
    public static MessagePage CreateExpiredLinkPage(Credential? current) => new(
        "This link is invalid, has expired or has already been used",
        current is null ? $"To get a new link, {NewLinkHint}" : $"You are already signed in with the {current.Caller.Role.Name} role.",
        $"""<form action="./"><button class="btn primary">{(current is null ? "Sign in with a password" : "Continue")}</button></form>""");

    /// <summary>Signing out of the provider is a separate step, because it also affects the user's other applications.</summary>
    public static MessagePage CreateSignedOutPage(string providerLogoutUrl) => new(
        "You are signed out",
        "You are still signed in to your identity provider. On a shared computer, sign out there too.",
        $"""<p><a class="btn primary" href="{Encode(providerLogoutUrl)}">Sign out of the identity provider</a></p>""")
    {
        SingleSignOnUrl = "signin-sso",
    };

    public static string CreateForm(string button, string error, params ReadOnlySpan<string> fields)
    {
        var alert = error.Length == 0 ? "" : CreateAlert(error);
        return $"""
            <form class="stack" method="post" action="signin">{alert}{string.Concat(fields)}
            <button class="btn primary">{button}</button></form>
            """;
    }

    public static string CreateHiddenField(string name, string value) =>
        $"""<input type="hidden" name="{name}" value="{Encode(value)}">""";

    public static string CreateNameField(string value, string attributes) => $"""
        <label class="field">Name <input type="text" name="name" value="{Encode(value)}" maxlength="{AccountValidators.MaxNameLength}"
          autocomplete="username" autocapitalize="none" spellcheck="false" {attributes}></label>
        """;

    public static string CreateNewPasswordFields(string attributes) =>
        CreatePasswordField(
            "password",
            $"New password (at least {Passwords.MinLength} characters)",
            "new-password",
            $"minlength=\"{Passwords.MinLength}\" {attributes}")
        + CreatePasswordField("confirm", "Confirm password", "new-password", attributes);

    public static string CreatePasswordField(string name, string label, string autocomplete, string attributes) =>
        $"""<label class="field">{label} <input type="password" name="{name}" autocomplete="{autocomplete}" {attributes}></label>""";

    public static string CreateAlert(string text) => $"""<p class="notice crit" role="alert">{Encode(text)}</p>""";

    public static string Encode(string text) => HtmlEncoder.Default.Encode(text);
}
