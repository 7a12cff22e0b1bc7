using System.Net.Security;
using System.Net.Sockets;
using System.Text.Encodings.Web;
using ClusterMonitor.Seed.Alerting.Pushes;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Web.Endpoints;
using ClusterMonitor.Seed.Web.Live;
using ClusterMonitor.Seed.Web.SignIn;
using ClusterMonitor.Seed.Web.StatusPage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web;

/// <summary>Hosts the web UI and API, including routing, authentication and authorization.</summary>
internal sealed class WebServer : IAsyncDisposable
{
    /// <summary>Must exceed <c>MAX_QUERY_LENGTH</c> in js/charts/history.js, with room for the path and the time range.</summary>
    public const int MaxRequestLineBytes = 8 << 10;

    private const int MaxConnections = 1_000;
    private const int MaxWebSockets = 500;

    /// <summary>The idle time before a WebSocket ping is sent. Also used as the timeout for the pong response.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; frame-ancestors 'none'; "
            + "base-uri 'none'; form-action 'self'";

    private readonly WebSettings _settings;
    private readonly SignInThrottle _throttle;
    private readonly PushReceiver _pushes;
    private readonly Func<SslStreamCertificateContext>? _getCertificate;
    private readonly ConnectionLimiter _connectionLimiter = new(MaxConnections);
    private readonly WebApplication _app;

    private WebServer(
        WebSettings settings,
        IActorRef router,
        AccountStore accounts,
        AuditLog audit,
        TimeProvider time,
        StatusPageService? statusPage,
        ILogger<WebServer> logger,
        AgentEndpoints? agents)
    {
        _settings = settings;
        _getCertificate = OpenCertificate(settings, logger);
        _throttle = new SignInThrottle(time);
        _pushes = new PushReceiver(accounts.Store, time);
        var authenticator = new RequestAuthenticator(accounts, time, logger);

        // Use the empty builder so that config files in the working directory and ASPNETCORE_ variables are ignored. It also omits
        // console logging, which would corrupt the terminal dashboard.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddRoutingCore().AddSingleton<IHostLifetime, NoopHostLifetime>();
        CredentialAuthenticationHandler.Register(builder.Services, authenticator, router, audit);
        builder.Services.AddSingleton(settings);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(ConfigureKestrel);

        // Without read-ahead, the data of a waiting tunnel stays in its socket, where it costs no CPU time and can be measured.
        builder.WebHost.UseSockets(sockets => sockets.MaxReadBufferSize = 2);
        if (settings.UsesTls)
        {
            builder.WebHost.UseKestrelHttpsConfiguration();
        }

        _app = builder.Build();
        _app.Use(MapHeadToGetAsync);
        _app.Use(new ErrorMiddleware(logger).InvokeAsync);
        _app.UseForwardedHeaders(CreateForwardedHeadersOptions(settings));
        _app.Use(ApplyBasePathAsync);
        _app.UseRouting();
        _app.UseWebSockets(new WebSocketOptions { KeepAliveInterval = KeepAliveInterval, KeepAliveTimeout = KeepAliveInterval });
        _app.Use(ValidateRequestAsync);
        _app.UseAuthentication();
        _app.UseAuthorization();
        _app.Use(InvokeEndpointAsync);
        WebAssets.Map(_app);
        var sessions = new SessionManager(accounts, time);
        var cookies = new SessionCookies(settings, accounts, time);
        var oidc = new OidcEndpoints(settings, accounts.Store, authenticator, sessions, cookies, audit, time, logger);
        oidc.Map(_app);
        new SignInEndpoints(settings, authenticator, sessions, cookies, _throttle, oidc, audit, logger).Map(_app);

        var accountService = new AccountService(accounts, sessions, _throttle, audit, time);
        new AccountPage(settings, accountService).Map(_app);
        new ReadinessEndpoint(router).Map(_app);
        new PushEndpoints(_pushes, settings).Map(_app);
        var feed = new LiveFeedRegistry(router, time);
        new WebApi(router, new AccountEndpoints(settings, accountService), time, statusPage).Map(_app, () => settings.BasePath);
        new ReportEndpoints(router, time).Map(_app);
        new WallEndpoint(authenticator, router, time).Map(_app);
        statusPage?.Map(_app);
        agents?.Map(_app);

        // Over HTTP/2, browsers open WebSockets with the CONNECT method (RFC 8441).
        var liveSocket = new LiveWebSocketHandler(
            feed, router, new ConnectionLimiter(MaxWebSockets), authenticator.IsUnchanged);

        // Check the permission here because the live feed is shared, so the request pipeline never sees individual callers.
        _app.MapMethods("/live", [HttpMethods.Get, HttpMethods.Connect], liveSocket.HandleAsync)
            .RequirePermission(Permission.Read)
            .RequirePermission(Permission.ReadMetrics);
    }

    public Uri Address { get; private set; } = new("http://127.0.0.1");

    public IEnumerable<RouteEndpoint> Routes =>
        ((IEndpointRouteBuilder)_app).DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>();

    /// <param name="statusPage">The status page, or null if it is disabled.</param>
    /// <exception cref="UserError">The address is unavailable, or the certificate cannot be read.</exception>
    public static async Task<WebServer> StartAsync(
        WebSettings settings,
        IActorRef router,
        AccountStore accounts,
        AuditLog audit,
        TimeProvider time,
        StatusPageService? statusPage,
        ILogger<WebServer> logger,
        AgentEndpoints? agents = null)
    {
        var server = new WebServer(settings, router, accounts, audit, time, statusPage, logger, agents);
        try
        {
            await server._app.StartAsync().ConfigureAwait(false);
        }
        catch (IOException e)
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw new UserError(
                $"cannot bind to port {settings.Port} on {settings.Host} ({e.GetBaseException().Message}); set "
                    + "monitor.seed.web.port to a different port",
                e);
        }
        catch (SocketException e)
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw new UserError(
                $"cannot bind to port {settings.Port} on {settings.Host} ({e.Message}); check monitor.seed.web.port, and set "
                    + "monitor.seed.web.host to an address of this host or to 0.0.0.0",
                e);
        }

        server.Address = new Uri(server._app.Urls.First());
        return server;
    }

    /// <inheritdoc cref="PushReceiver.Stop"/>
    public void StopAcceptingPushes() => _pushes.Stop();

    public async ValueTask DisposeAsync()
    {
        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _app.StopAsync(timeoutSource.Token).ConfigureAwait(false);
        await _app.DisposeAsync().ConfigureAwait(false);
        _throttle.Dispose();
        _pushes.Dispose();
    }

    /// <summary>Loads the certificate immediately, so that an error is reported at startup. Returns null if TLS is not used.</summary>
    private static Func<SslStreamCertificateContext>? OpenCertificate(WebSettings settings, ILogger logger)
    {
        if (settings.SelfSignedCertificate is { } selfSigned)
        {
            selfSigned.GetCurrent(settings.PublicHost, logger);
            return () => selfSigned.GetCurrent(settings.PublicHost, logger);
        }

        return settings.Certificate is { } files ? ReloadingCertificateProvider.Open(files.Certificate, files.Key).GetCurrent : null;
    }

    /// <summary>Creates options that accept the forwarded scheme and host from trusted proxies only.</summary>
    private static ForwardedHeadersOptions CreateForwardedHeadersOptions(WebSettings settings)
    {
        var options = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost };
        foreach (var proxy in settings.TrustedProxies)
        {
            options.KnownIPNetworks.Add(proxy);
        }

        return options;
    }

    private void ConfigureKestrel(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxRequestBodySize = 16 << 10;
        kestrel.Limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 2 << 10, gracePeriod: TimeSpan.FromSeconds(5));
        kestrel.Limits.MaxRequestHeadersTotalSize = 16 << 10;
        kestrel.Limits.MaxRequestLineSize = MaxRequestLineBytes;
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
            if (_getCertificate is { } getCertificate)
            {
                // Kestrel builds the pipeline from its end, so the HTTP handler is known before the first connection.
                ConnectionDelegate? serveHttp = null;
                listen.Use(next => connection => HttpsRedirectMiddleware.OnConnectionAsync(connection, next, serveHttp!));
                listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => new(new SslServerAuthenticationOptions { ServerCertificateContext = getCertificate() }),
                });
                listen.Use(next => serveHttp = next);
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

    /// <summary>Applies the current base path. <c>UsePathBase</c> is not used because it does not support changes at run time.</summary>
    private Task ApplyBasePathAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Path.StartsWithSegments(_settings.BasePath, out var basePath, out var remainingPath))
        {
            context.Request.PathBase = basePath;
            context.Request.Path = remainingPath;
        }

        return next(context);
    }

    /// <summary>Sets the security headers and enforces the TLS and origin requirements.</summary>
    private Task ValidateRequestAsync(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        var headers = context.Response.Headers;

        // Block external and inline content so that untrusted values such as node names cannot inject scripts.
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "same-origin";
        var allowAnonymous = context.GetEndpoint()?.Metadata.GetMetadata<AllowAnonymousMetadata>();
        if (!_settings.UsesTls && allowAnonymous is not { AllowInsecure: true }
            && !_settings.IsTrustedProxy(context.Connection.RemoteIpAddress ?? IPAddress.None))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            context.Response.ContentType = "text/plain; charset=utf-8";
            return context.Response.WriteAsync(
                $"HTTPS is required. If {context.Connection.RemoteIpAddress} is a TLS-terminating proxy, add it to "
                    + "monitor.seed.web.proxies.\n",
                context.RequestAborted);
        }

        if (!request.Path.HasValue)
        {
            // Without a trailing slash, relative URLs would resolve against the parent path.
            context.Response.Redirect(request.PathBase + "/");
            return Task.CompletedTask;
        }

        // Browsers send an Origin header with POST and WebSocket requests. Non-browser clients omit the header.
        if ((context.WebSockets.IsWebSocketRequest || !HttpMethods.IsGet(request.Method)) && !_settings.IsSameOrigin(request))
        {
            var reason = $"The request origin {request.Headers.Origin} does not match "
                + $"{request.Scheme}://{request.Host}. If the web UI is behind a reverse proxy, "
                + "set monitor.seed.web.address to its public URL.";
            return request.Path.StartsWithSegments("/api") || PrometheusEndpoints.Handles(request)
                ? ErrorMiddleware.WriteErrorAsync(context, StatusCodes.Status403Forbidden, reason)
                : new MessagePage("Cross-origin request blocked", HtmlEncoder.Default.Encode(reason))
                    .SendAsync(context, StatusCodes.Status403Forbidden);
        }

        if (context.GetEndpoint() is null)
        {
            // Return 404 explicitly because the fallback authorization policy would return 401 for unknown paths.
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        if (request.GetUrlWithoutTrailingSlash() is { } url)
        {
            context.Response.Redirect(url);
            return Task.CompletedTask;
        }

        return next(context);
    }

    /// <summary>
    /// Protects an authenticated request from eviction while it is processed. Slow unauthenticated connections remain evictable.
    /// </summary>
    private static async Task InvokeEndpointAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Features.Get<Caller>() is null)
        {
            await next(context).ConfigureAwait(false);
            return;
        }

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
}
