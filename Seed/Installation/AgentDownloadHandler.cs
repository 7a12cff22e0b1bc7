using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Installation;

/// <summary>Serves <c>bootstrap.sh</c> and its requests under <c>/install/TOKEN</c>. No request counts as a use of the token.</summary>
internal sealed class AgentDownloadHandler(DataFolder folder, AgentArchiveProvider archives, NodeLookup nodes, TimeProvider time)
    : IDownloadHandler
{
    private static readonly DownloadResponse NotFound = new(HttpStatusCode.NotFound, "not found\n");

    private readonly EnrollmentStore _store = new(folder, time);

    public async Task<DownloadResponse> HandleRequestAsync(HostPort host, string path)
    {
        if (path.Split('/') is not ["", "install", var tokenText, .. var route])
        {
            return NotFound;
        }

        if (!JoinToken.TryParse(tokenText, out var token, out var error))
        {
            return Reject(route, error);
        }

        if (_store.Read().FindToken(token.SecretHash) is not { Role: PeerRoles.Agent } entry)
        {
            return Reject(route, "unknown agent token; create one on this seed with `clustermonitor node add`");
        }

        // The script requests the node state after it has joined, which may have used up the token.
        if (route is ["nodes", _])
        {
            entry = entry with { Used = 0 };
        }

        if (entry.GetRejectionReason(time.GetUtcNow()) is { } reason)
        {
            return Reject(route, reason);
        }

        return route switch
        {
            [] => new DownloadResponse(HttpStatusCode.OK, RenderScript(host, token)),
            ["agents", var architecture] => archives.GetArchive(architecture),
            ["agents", var architecture, "sha256"] => archives.GetChecksum(architecture),
            ["nodes", var nodeId] => await GetNodeStateAsync(nodeId).ConfigureAwait(false),
            _ => NotFound,
        };
    }

    private static DownloadResponse Reject(string[] route, string reason)
    {
        // The response to a request for the script is piped to a shell.
        var text = route is [] ? $"echo {ShellQuoting.Quote($"clustermonitor: {reason}")} >&2\nexit 1" : reason;
        return new DownloadResponse(HttpStatusCode.Forbidden, text + "\n") { RejectionReason = reason };
    }

    private string RenderScript(HostPort host, JoinToken token)
    {
        using var reader = new StreamReader(typeof(AgentDownloadHandler).Assembly.GetManifestResourceStream("bootstrap.sh")!);
        return reader.ReadToEnd()
            .Replace("'@SEED@'", ShellQuoting.Quote(host.ToString()), StringComparison.Ordinal)
            .Replace("@TOKEN@", token.ToSecretString(), StringComparison.Ordinal)
            .Replace("@PIN@", LocalCertificateManager.GetPublicKeyPin(folder), StringComparison.Ordinal);
    }

    private async Task<DownloadResponse> GetNodeStateAsync(string nodeId)
    {
        try
        {
            // The lookup also matches names, which a client could guess.
            var node = await nodes.FindAsync(nodeId).ConfigureAwait(false);
            return node is { Node.Standing.State: AvailabilityState.AvailabilityUp } && node.Node.NodeId == nodeId
                ? new DownloadResponse(HttpStatusCode.OK, "up\n")
                : new DownloadResponse(HttpStatusCode.ServiceUnavailable, "Waiting for the first sample\n");
        }
        catch (AskTimeoutException)
        {
            return new DownloadResponse(HttpStatusCode.ServiceUnavailable, "Waiting for the seed, which is starting or busy\n");
        }
    }
}
