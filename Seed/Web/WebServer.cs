using System.Net.Security;
using System.Text.Encodings.Web;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Web.Endpoints;
using ClusterMonitor.Seed.Web.Live;
using ClusterMonitor.Seed.Web.StatusPage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web;

/// <summary>Hosts the web UI and API, including routing, authentication and authorization.</summary>
internal sealed class WebServer : IAsyncDisposable
{
    private const int MaxConnections = 1_000;
    private const int MaxWebSockets = 500;

    /// <summary>The idle time before a WebSocket ping is sent. Also used as the timeout for the pong response.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; frame-ancestors 'none'; base-uri "
            + "'none'; form-action 'self'";

    private readonly WebSettings _settings;
    private readonly IActorRef _router;
    private readonly SessionAuthenticator _authenticator;
    private readonly ReloadingCertificateProvider? _certificate;
    private readonly ConnectionLimiter _connectionLimiter = new(MaxConnections);
    private readonly WebApplication _app;

    private WebServer(
        WebSettings settings,
        IActorRef router,
        WebUserStore userStore,
        TimeProvider time,
        StatusPageService? statusPage,
        ILogger<WebServer> logger)
    {
        _settings = settings;
        _router = router;
        _authenticator = new SessionAuthenticator(settings.PublicUrl, userStore, time);
        _certificate = settings.Certificate is { } files ? ReloadingCertificateProvider.Open(files.Certificate, files.Key) : null;

        // Use the empty builder so that configuration files in the working directory and ASPNETCORE_ variables are ignored. It also omits
        // console logging, which would corrupt the terminal dashboard.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore().AddSingleton<IHostLifetime, NoopHostLifetime>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(ConfigureKestrel);
        if (settings.Certificate is not null)
        {
            builder.WebHost.UseKestrelHttpsConfiguration();
        }

        _app = builder.Build();
        _app.Use(MapHeadToGetAsync);
        _app.Use(new ErrorMiddleware(logger).InvokeAsync);
        _app.UseForwardedHeaders(CreateForwardedHeadersOptions(settings));
        _app.UsePathBase(settings.BasePath);
        _app.UseRouting();
        _app.UseWebSockets(new WebSocketOptions { KeepAliveInterval = KeepAliveInterval, KeepAliveTimeout = KeepAliveInterval });
        _app.Use(AuthorizeAsync);
        WebAssets.Map(_app);
        _app.MapGet("/signin", ShowSignInPageAsync).WithMetadata(new AllowAnonymousMetadata());
        _app.MapPost("/signin", SignInAsync).WithMetadata(new AllowAnonymousMetadata());
        new ReadinessEndpoint(router).Map(_app);
        var feed = new LiveFeed(router, time);
        new WebApi(router, time, statusPage).Map(_app, settings.BasePath);
        new ReportEndpoints(router, time).Map(_app);
        statusPage?.Map(_app);

        // Over HTTP/2, browsers open WebSockets with the CONNECT method (RFC 8441).
        var liveSocket = new LiveWebSocketHandler(
            feed, router, new ConnectionLimiter(MaxWebSockets), context => _authenticator.Authenticate(context.Request) is not null);
        _app.MapMethods("/live", [HttpMethods.Get, HttpMethods.Connect], liveSocket.HandleAsync);
    }

    public Uri Address { get; private set; } = new("http://127.0.0.1");

    /// <param name="statusPage">The status page, or null if it is disabled.</param>
    /// <exception cref="UserError">The port is in use, or the certificate cannot be read.</exception>
    public static async Task<WebServer> StartAsync(
        WebSettings settings,
        IActorRef router,
        WebUserStore userStore,
        TimeProvider time,
        StatusPageService? statusPage,
        ILogger<WebServer> logger)
    {
        var server = new WebServer(settings, router, userStore, time, statusPage, logger);
        try
        {
            await server._app.StartAsync().ConfigureAwait(false);
        }
        catch (IOException e)
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw new UserError(
                $"cannot start the web UI: failed to bind to port {settings.Port} on {settings.Host} ({e.GetBaseException().Message}); set "
                    + "monitor.seed.web.port to a different port",
                e);
        }

        server.Address = new Uri(server._app.Urls.First());
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _app.StopAsync(timeoutSource.Token).ConfigureAwait(false);
        await _app.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Creates options that accept the forwarded scheme and host from trusted proxies only.</summary>
    private static ForwardedHeadersOptions CreateForwardedHeadersOptions(WebSettings settings)
    {
        var options = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost };
        foreach (var proxy in settings.TrustedProxies)
        {
            options.KnownProxies.Add(proxy);
        }

        return options;
    }

    private void ConfigureKestrel(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxRequestBodySize = 16 << 10;
        kestrel.Limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 2 << 10, gracePeriod: TimeSpan.FromSeconds(5));
        kestrel.Limits.MaxRequestHeadersTotalSize = 16 << 10;
        kestrel.Limits.MaxRequestLineSize = 4 << 10;
        kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        kestrel.Limits.KeepAliveTimeout = TimeSpan.FromSeconds(20);
        kestrel.Listen(_settings.Host, _settings.Port, listen =>
        {
            listen.Use(next => async connection =>
            {
                using var slot = _connectionLimiter.Acquire(
                    () => connection.Abort(new ConnectionAbortedException("connection evicted because the connection limit was reached")));
                connection.Features.Set(slot);
                await next(connection).ConfigureAwait(false);
            });
            if (_certificate is { } certificate)
            {
                listen.Use(next => connection => HttpsRedirectMiddleware.OnConnectionAsync(connection, next));
                listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => new(new SslServerAuthenticationOptions { ServerCertificateContext = certificate.GetCurrent() }),
                });
            }
        });
    }

    /// <summary>Handles HEAD as GET (RFC 9110, section 9.3.2). Kestrel omits the response body automatically.</summary>
    private static Task MapHeadToGetAsync(HttpContext context, RequestDelegate next)
    {
        if (HttpMethods.IsHead(context.Request.Method))
        {
            context.Request.Method = HttpMethods.Get;
        }

        return next(context);
    }

    /// <summary>Sets the security headers and enforces the TLS, origin, authentication and role requirements.</summary>
    private Task AuthorizeAsync(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        var headers = context.Response.Headers;

        // Block external and inline content so that untrusted values such as node names cannot inject scripts.
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "same-origin";
        var allowAnonymous = context.GetEndpoint()?.Metadata.GetMetadata<AllowAnonymousMetadata>();
        if (_settings.Certificate is null && allowAnonymous is not { AllowInsecure: true }
            && !_settings.IsTrustedProxy(context.Connection.RemoteIpAddress ?? IPAddress.None))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            context.Response.ContentType = "text/plain; charset=utf-8";
            return context.Response.WriteAsync(
                "HTTPS is required. Only the proxies listed in monitor.seed.web.proxies can connect without TLS.\n",
                context.RequestAborted);
        }

        if (!request.Path.HasValue)
        {
            // Without a trailing slash, relative URLs would resolve against the parent path.
            context.Response.Redirect(request.PathBase + "/");
            return Task.CompletedTask;
        }

        // Browsers send an Origin header with POST and WebSocket requests. Non-browser clients omit the header.
        var isWebSocket = context.WebSockets.IsWebSocketRequest;
        var isMutation = !isWebSocket && !HttpMethods.IsGet(request.Method);
        if ((isMutation || isWebSocket) && !_authenticator.IsSameOrigin(request))
        {
            var reason = $"The request origin {request.Headers.Origin} does not match "
                + $"{request.Scheme}://{request.Host}. If the web UI is behind a reverse proxy, "
                + "set monitor.seed.web.address to its public URL.";
            return request.Path.StartsWithSegments("/api")
                ? ErrorMiddleware.WriteErrorAsync(context, StatusCodes.Status403Forbidden, reason)
                : WriteMessagePageAsync(
                    context, StatusCodes.Status403Forbidden, "Cross-origin request blocked", HtmlEncoder.Default.Encode(reason));
        }

        if (context.GetEndpoint() is null || allowAnonymous is not null)
        {
            return next(context);
        }

        if (_authenticator.Authenticate(request) is not { } user)
        {
            headers.WWWAuthenticate = "Bearer realm=\"ClusterMonitor\"";
            return request.Path.StartsWithSegments("/api")
                ? ErrorMiddleware.WriteErrorAsync(
                    context,
                    StatusCodes.Status401Unauthorized,
                    "Authentication required. Create a sign-in link with `Seed web invite NAME`, "
                        + "or an API token with `Seed web token NAME`.")
                : WriteMessagePageAsync(
                    context,
                    StatusCodes.Status401Unauthorized,
                    "Sign in required",
                    "To get a sign-in link, run <code>Seed web invite NAME</code> on the seed host.");
        }

        if (isMutation && !user.IsOperator)
        {
            return ErrorMiddleware.WriteErrorAsync(context, StatusCodes.Status403Forbidden, _router.ReportAccessDenied(user));
        }

        context.Items[nameof(WebUser)] = user;
        context.Features.Set(new Caller(user.Name, user.IsOperator ? Role.Operator : Role.Viewer, "session"));
        return InvokeWithoutEvictionAsync(context, next);
    }

    /// <summary>
    /// Protects an authenticated request from eviction while it is processed. Slow unauthenticated connections remain evictable.
    /// </summary>
    private static async Task InvokeWithoutEvictionAsync(HttpContext context, RequestDelegate next)
    {
        var slot = context.Features.GetRequiredFeature<ConnectionLimiter.Slot>();
        slot.AddActiveOperations(1);
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            slot.AddActiveOperations(-1);
        }
    }

    /// <summary>Shows a confirmation form so that link previews in messaging apps do not consume the single-use link.</summary>
    private Task ShowSignInPageAsync(HttpContext context)
    {
        var secret = HtmlEncoder.Default.Encode(context.Request.Query["k"].ToString() is { Length: < 100 } k ? k : "");
        return WriteMessagePageAsync(
            context,
            StatusCodes.Status200OK,
            "Welcome",
            "This link can be used only once and is valid only for the browser that you sign in with.",
            $"""<form method="post" action="signin"><input type="hidden" name="k" value="{secret}"><button class="first">Sign in</button></form>""");
    }

    private async Task SignInAsync(HttpContext context)
    {
        var form = context.Request.HasFormContentType
            ? await context.Request.ReadFormAsync(context.RequestAborted).ConfigureAwait(false)
            : FormCollection.Empty;
        if (!_authenticator.SignIn(context, form["k"].ToString()))
        {
            // Users may have bookmarked the sign-in link, so offer a way to continue if they are already signed in.
            var (text, continueForm) = _authenticator.Authenticate(context.Request) is { } user
                ? ($"You are already signed in with the {user.Role} role.",
                    """<form action="./"><button class="first">Continue</button></form>""")
                : ("To get a new link, run <code>Seed web invite NAME</code> on the seed host.", "");
            await WriteMessagePageAsync(
                context, StatusCodes.Status403Forbidden, "This link has expired or has already been used", text, continueForm)
                .ConfigureAwait(false);
            return;
        }

        context.Response.StatusCode = StatusCodes.Status303SeeOther;
        context.Response.Headers.Location = "./";
    }

    private static Task WriteMessagePageAsync(HttpContext context, int status, string title, string text, string form = "")
    {
        context.Response.StatusCode = status;
        return new CompressedResponse("text/html; charset=utf-8", Encoding.UTF8.GetBytes($"""
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>{title}</title>
            <link rel="icon" href="icon.svg">
            <link rel="stylesheet" href="look.css">
            <body class="door">
            <main><p class="brand">ClusterMonitor</p><h1>{title}</h1><p>{text}</p>{form}</main>
            </body>
            </html>
            """)).SendAsync(context);
    }
}
