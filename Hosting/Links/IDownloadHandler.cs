namespace ClusterMonitor.Hosting.Links;

/// <summary>Handles HTTP GET requests from hosts that do not have an agent yet.</summary>
public interface IDownloadHandler
{
    /// <param name="host">The address that the client connected to, from the Host header.</param>
    /// <param name="path">The untrusted request path. It can contain a secret, so it must not be logged.</param>
    Task<DownloadResponse> HandleRequestAsync(HostPort host, string path);

    /// <summary>Handles a request to the web server. A proxy may read and change it, so the token is replaced by a download ID.</summary>
    Task<DownloadResponse> HandleProxiedRequestAsync(string path);
}

/// <param name="Text">The response body, unless <see cref="FilePath"/> is set.</param>
public sealed record DownloadResponse(HttpStatusCode Status, string Text)
{
    public string? FilePath { get; init; }

    /// <summary>Gets the reason to log, or null if the request was accepted.</summary>
    public string? RejectionReason { get; init; }
}
