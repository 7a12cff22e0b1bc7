using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Serves the links and downloads of agents that reach the seed only through its web server.</summary>
internal sealed class AgentEndpoints(PeerLinkManager links, IDownloadHandler downloads, WebSettings settings)
{
    private const int MaxTransfers = 8;

    /// <summary>Each request reads the enrollment registry before it is authorized.</summary>
    private const int MaxConcurrentLookups = 4;

    private static readonly TimeSpan TransferTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A seed that is behind reads the pong late. Membership detects a silent tunnel without this timeout.</summary>
    private static readonly TimeSpan TunnelPongTimeout = TimeSpan.FromMinutes(10);

    private readonly SemaphoreSlim _transfers = new(MaxTransfers);
    private readonly SemaphoreSlim _lookups = new(MaxConcurrentLookups);

    /// <summary>Both routes have their own authentication, and work even if the hop from the proxy is not encrypted.</summary>
    public void Map(WebApplication app)
    {
        var anonymous = new AllowAnonymousMetadata { AllowInsecure = true };
        app.MapGet(TunnelDialer.Route, AcceptLinkAsync).WithMetadata(anonymous);
        app.MapGet("/install/{**route}", DownloadAsync).WithMetadata(anonymous);
    }

    private static Task WriteTextAsync(HttpContext context, HttpStatusCode status, string text)
    {
        context.Response.StatusCode = (int)status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(text, context.RequestAborted);
    }

    private static Task RefuseRemoteAgentAsync(HttpContext context) =>
        WriteTextAsync(context, HttpStatusCode.Conflict, "the seed does not accept remote agents\n");

    private async Task AcceptLinkAsync(HttpContext context)
    {
        if (links.IsLocalOnly)
        {
            await RefuseRemoteAgentAsync(context).ConfigureAwait(false);
            return;
        }

        if (!context.WebSockets.IsWebSocketRequest)
        {
            await WriteTextAsync(context, HttpStatusCode.UpgradeRequired, "expected a WebSocket request\n").ConfigureAwait(false);
            return;
        }

        // Links have their own limits. They must neither be evicted by browsers nor use up their connections.
        context.Features.GetRequiredFeature<ConnectionLimiter.Slot>().Dispose();
        var options = new WebSocketAcceptContext { KeepAliveTimeout = TunnelPongTimeout };
        using var socket = await context.WebSockets.AcceptWebSocketAsync(options).ConfigureAwait(false);
        var transport = context.Features.Get<IConnectionSocketFeature>()?.Socket;
        await links.AcceptTunnelAsync(socket, settings.GetClientAddress(context), transport).ConfigureAwait(false);
    }

    private async Task DownloadAsync(HttpContext context)
    {
        if (links.IsLocalOnly)
        {
            await RefuseRemoteAgentAsync(context).ConfigureAwait(false);
            return;
        }

        context.Response.Headers.CacheControl = "no-store, no-transform";
        var response = await LookUpAsync(context).ConfigureAwait(false);
        if (response.RejectionReason is { } reason)
        {
            links.LogRejection($"Download request from {settings.GetClientAddress(context)} rejected: {reason}");
        }

        if (response.FilePath is { } path)
        {
            await SendFileAsync(context, path).ConfigureAwait(false);
            return;
        }

        await WriteTextAsync(context, response.Status, response.Text).ConfigureAwait(false);
    }

    private async Task<DownloadResponse> LookUpAsync(HttpContext context)
    {
        await _lookups.WaitAsync(context.RequestAborted).ConfigureAwait(false);
        try
        {
            return await downloads.HandleProxiedRequestAsync(context.Request.Path.Value!).ConfigureAwait(false);
        }
        finally
        {
            _lookups.Release();
        }
    }

    private async Task SendFileAsync(HttpContext context, string path)
    {
        if (!await _transfers.WaitAsync(TimeSpan.Zero).ConfigureAwait(false))
        {
            await WriteTextAsync(context, HttpStatusCode.ServiceUnavailable, "Waiting for other hosts to finish downloading\n")
                .ConfigureAwait(false);
            return;
        }

        try
        {
            using var timeout = new CancellationTokenSource(TransferTimeout);
            using var abort = timeout.Token.Register(context.Abort);
            using var file = File.OpenRead(path);
            context.Response.ContentType = "application/octet-stream";
            context.Response.ContentLength = file.Length;
            await file.CopyToAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
        }
        finally
        {
            _transfers.Release();
        }
    }
}
