using System.Net.Security;
using System.Text.Encodings.Web;
using ClusterMonitor.Seed.Web.Public;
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

namespace ClusterMonitor.Seed.Web;

/// <summary>The pages for browsers: who is let in, and which address shows what.</summary>
internal sealed class WebServer : IAsyncDisposable
{
    private const int MostConnections = 1_000;
    private const int MostLivePages = 500;

    /// <summary>A page that is silent for this long gets a ping, and is given up after as long again.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(10);

    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; frame-ancestors 'none'; base-uri "
            + "'none'; form-action 'self'";

    private readonly WebSettings _settings;
    private readonly IActorRef _door;
    private readonly SessionAuthenticator _visitors;
    private readonly RenewedCertificate? _certificate;
    private readonly ConnectionLimiter _places = new(MostConnections);
    private readonly WebApplication _app;

    private WebServer(
        WebSettings settings, IActorRef door, WebUserStore guests, TimeProvider time, PublicPage? everybody, Action<string> warn)
    {
        _settings = settings;
        _door = door;
        _visitors = new SessionAuthenticator(settings, guests, time);
        _certificate = settings.Certificate is { } files ? RenewedCertificate.Open(files.Certificate, files.Key) : null;

        // Empty: no settings from the working folder or from ASPNETCORE_…, no words on a console where a dashboard may be drawn.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore().AddSingleton<IHostLifetime, GuestLifetime>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Configure);
        if (settings.Certificate is not null)
        {
            builder.WebHost.UseKestrelHttpsConfiguration();
        }

        _app = builder.Build();
        _app.Use(AnswerHeadAsync);
        _app.Use(new ErrorMiddleware(warn).GuardAsync);
        _app.UseForwardedHeaders(Forwarded(settings));
        _app.UsePathBase(settings.BasePath);
        _app.UseRouting();
        _app.UseWebSockets(new WebSocketOptions { KeepAliveInterval = s_silence, KeepAliveTimeout = s_silence });
        _app.Use(GuardAsync);
        PageFiles.Map(_app);
        _app.MapGet("/signin", AskToSignInAsync).WithMetadata(new AllowAnonymousMetadata());
        _app.MapPost("/signin", SignInAsync).WithMetadata(new AllowAnonymousMetadata());
        new Readiness(door).Map(_app);
        var feed = new LiveFeed(door, time);
        new WebApi(door, time, everybody).Map(_app, settings.BasePath);
        new ReportPage(door, time).Map(_app);
        everybody?.Map(_app);

        // Over HTTP/2 browsers open a socket with CONNECT (RFC 8441).
        var live = new LiveSocket(feed, door, new ConnectionLimiter(MostLivePages), http => _visitors.Find(http.Request) is not null);
        _app.MapMethods("/live", [HttpMethods.Get, HttpMethods.Connect], live.ServeAsync);
    }

    public Uri Address { get; private set; } = new("http://127.0.0.1");

    /// <param name="everybody">The public page; null: there is none.</param>
    /// <exception cref="UserError">The port is taken, or the certificate can't be read.</exception>
    public static async Task<WebServer> StartAsync(
        WebSettings settings,
        IActorRef door,
        WebUserStore guests,
        TimeProvider time,
        PublicPage? everybody = null,
        Action<string>? warn = null)
    {
        var server = new WebServer(settings, door, guests, time, everybody, warn ?? (_ => { }));
        try
        {
            await server._app.StartAsync().ConfigureAwait(false);
        }
        catch (IOException e)
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw new UserError(
                $"no pages for browsers: port {settings.Port} of {settings.Host} can't be had ({e.GetBaseException().Message}); choose "
                    + "another with monitor.seed.web.port",
                e);
        }

        server.Address = new Uri(server._app.Urls.First());
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await _app.StopAsync(patience.Token).ConfigureAwait(false);
        await _app.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Takes the scheme and host that a browser asked for from a proxy; from anybody else they are ignored.</summary>
    private static ForwardedHeadersOptions Forwarded(WebSettings settings)
    {
        var options = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost };
        foreach (var proxy in settings.Proxies)
        {
            options.KnownProxies.Add(proxy);
        }

        return options;
    }

    private void Configure(KestrelServerOptions kestrel)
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
                using var place = _places.Take(() => connection.Abort(new ConnectionAbortedException("others need its place")));
                connection.Features.Set(place);
                await next(connection).ConfigureAwait(false);
            });
            if (_certificate is { } held)
            {
                listen.Use(next => connection => HttpsRedirect.AnswerAsync(connection, next));
                listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => new(new SslServerAuthenticationOptions { ServerCertificateContext = held.Now() }),
                });
            }
        });
    }

    /// <summary>HEAD is GET without a body (RFC 9110, 9.3.2), which Kestrel leaves out by itself.</summary>
    private static Task AnswerHeadAsync(HttpContext http, RequestDelegate next)
    {
        if (HttpMethods.IsHead(http.Request.Method))
        {
            http.Request.Method = HttpMethods.Get;
        }

        return next(http);
    }

    /// <summary>Before anything is answered: who asks, from where, and by which page.</summary>
    private Task GuardAsync(HttpContext http, RequestDelegate next)
    {
        var request = http.Request;
        var headers = http.Response.Headers;

        // Nothing from elsewhere and nothing inline: a node's name can't become a script.
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "same-origin";
        var open = http.GetEndpoint()?.Metadata.GetMetadata<AllowAnonymousMetadata>();
        if (_settings.Certificate is null && open is not { Unencrypted: true }
            && !_settings.IsProxy(http.Connection.RemoteIpAddress ?? IPAddress.None))
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
            http.Response.ContentType = "text/plain; charset=utf-8";
            return http.Response.WriteAsync(
                "Only the proxies that monitor.seed.web.proxies names may ask without encryption.\n", http.RequestAborted);
        }

        if (!request.Path.HasValue)
        {
            // The relative addresses on a page start at its own: without the last slash, one step too high.
            http.Response.Redirect(request.PathBase + "/");
            return Task.CompletedTask;
        }

        // Browsers name the page that makes them post, or open a socket; scripts have no such page.
        var isSocket = http.WebSockets.IsWebSocketRequest;
        var isAct = !isSocket && !HttpMethods.IsGet(request.Method);
        if ((isAct || isSocket) && !_visitors.ComeFromHere(request))
        {
            var why = $"A page of {request.Headers.Origin} asked for this, and the seed's pages are at "
                + $"{request.Scheme}://{request.Host}. If both are the same, the proxy between hides "
                + "it: name the address of the pages in monitor.seed.web.address.";
            return request.Path.StartsWithSegments("/api")
                ? ErrorMiddleware.SendAsync(http, StatusCodes.Status403Forbidden, why)
                : SendDoorAsync(http, StatusCodes.Status403Forbidden, "Another page asked for this", HtmlEncoder.Default.Encode(why));
        }

        if (http.GetEndpoint() is null || open is not null)
        {
            return next(http);
        }

        if (_visitors.Find(request) is not { } guest)
        {
            headers.WWWAuthenticate = "Bearer realm=\"ClusterMonitor\"";
            return request.Path.StartsWithSegments("/api")
                ? ErrorMiddleware.SendAsync(
                    http,
                    StatusCodes.Status401Unauthorized,
                    "Sign in first: Seed web invite NAME prints a link, Seed web token NAME a secret for scripts.")
                : SendDoorAsync(
                    http,
                    StatusCodes.Status401Unauthorized,
                    "This page is closed",
                    "On the seed's machine, <code>Seed web invite NAME</code> prints a link that opens it for one browser.");
        }

        if (isAct && !guest.IsOperator)
        {
            return ErrorMiddleware.SendAsync(http, StatusCodes.Status403Forbidden, _door.Refuse(guest));
        }

        http.Items[nameof(WebUser)] = guest;
        return KeepPlaceAsync(http, next);
    }

    /// <summary>A guest keeps the connection while the answer is made; a stranger who asks slowly makes place for others.</summary>
    private static async Task KeepPlaceAsync(HttpContext http, RequestDelegate next)
    {
        var place = http.Features.GetRequiredFeature<ConnectionLimiter.Place>();
        place.Work(1);
        try
        {
            await next(http).ConfigureAwait(false);
        }
        finally
        {
            place.Work(-1);
        }
    }

    /// <summary>A link is used up by a click on its page, not by a program that looks at it first, as messengers do.</summary>
    private Task AskToSignInAsync(HttpContext http)
    {
        var secret = HtmlEncoder.Default.Encode(http.Request.Query["k"].ToString() is { Length: < 100 } k ? k : "");
        return SendDoorAsync(
            http,
            StatusCodes.Status200OK,
            "Welcome",
            "Sign in on the browser that you use for it: the link works once.",
            $"""<form method="post" action="signin"><input type="hidden" name="k" value="{secret}"><button class="first">Sign this browser in</button></form>""");
    }

    private async Task SignInAsync(HttpContext http)
    {
        var form = http.Request.HasFormContentType
            ? await http.Request.ReadFormAsync(http.RequestAborted).ConfigureAwait(false)
            : FormCollection.Empty;
        if (!_visitors.SignIn(http, form["k"].ToString()))
        {
            // The link may be the only address of the pages that somebody kept.
            var (text, way) = _visitors.Find(http.Request) is { } guest
                ? ($"This browser is signed in already, as {guest.Role}.",
                    """<form action="./"><button class="first">Open the pages</button></form>""")
                : ("On the seed's machine, <code>Seed web invite NAME</code> prints another one.", "");
            await SendDoorAsync(http, StatusCodes.Status403Forbidden, "This link has been used, or is too old", text, way)
                .ConfigureAwait(false);
            return;
        }

        http.Response.StatusCode = StatusCodes.Status303SeeOther;
        http.Response.Headers.Location = "./";
    }

    private static Task SendDoorAsync(HttpContext http, int status, string title, string text, string form = "")
    {
        http.Response.StatusCode = status;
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
            """)).SendAsync(http);
    }

    /// <summary>The program decides when the server stops; ASP.NET Core's own lifetime would stop it at the first Ctrl-C.</summary>
    private sealed class GuestLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
