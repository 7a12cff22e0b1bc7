using System.Security.Cryptography;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Certificates.Installation;

/// <summary>Serves <c>bootstrap.sh</c> and its requests under <c>/install/TOKEN</c>. No request counts as a use of the token.</summary>
internal sealed class AgentDownloadHandler(
    DataFolder folder, AgentArchiveProvider archives, NodeLookup nodes, SeedProblemRegistry problems, ClockMonitor time) : IDownloadHandler
{
    private const string UnknownToken =
        "unknown agent token; download from the first seed, or create a token with `clustermonitor node add`";

    private const string ReportRunningAgent = "systemctl --quiet is-active clustermonitor-agent.service 2>/dev/null "
        + "&& echo 'The agent on this host is already running and was not changed.' >&2";

    private static readonly TimeSpan ProblemLifetime = TimeSpan.FromMinutes(10);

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
            return Reject(route, UnknownToken);
        }

        var pin = LocalCertificateManager.GetPublicKeyPin(folder);
        var variables = $"seed={ShellQuoting.Quote(host.ToString())} token='{token.ToSecretString()}' pin='{pin}'";
        return await RespondAsync(entry, route, variables).ConfigureAwait(false);
    }

    public async Task<DownloadResponse> HandleProxiedRequestAsync(string path)
    {
        if (path.Split('/') is not ["", "install", var id, .. var route])
        {
            return NotFound;
        }

        foreach (var entry in _store.Read().Tokens.Values.Where(entry => entry.Role == PeerRoles.Agent))
        {
            var credentials = DownloadCredentials.FromSecretHash(Convert.FromHexString(entry.SecretHash));
            if (CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(credentials.Id), Encoding.UTF8.GetBytes(id)))
            {
                // The command sets u, t and k. Signed text is executed, so it must never contain anything from the request.
                var response = await RespondAsync(entry, route, $"seed=$u token=$t key=$k id={credentials.Id}").ConfigureAwait(false);

                // A script that reports an error has status 200, so that the proxy does not replace it with an error page.
                var isSigned = route is [] || (route is [.., "sha256"] && response.Status == HttpStatusCode.OK);
                return isSigned ? response with { Status = HttpStatusCode.OK, Text = credentials.Sign(response.Text) } : response;
            }
        }

        return Reject(route, UnknownToken);
    }

    /// <param name="variables">The shell assignments that tell the script how to reach and authenticate the seed.</param>
    private async Task<DownloadResponse> RespondAsync(TokenEntry entry, string[] route, string variables)
    {
        // The script requests the node state after it has joined, which may have used up the token.
        if (route is ["nodes", _])
        {
            entry = entry with { Used = 0 };
        }

        if (entry.GetRejectionReason(time.GetUtcNow()) is { } reason)
        {
            if (entry.Fleet is not null)
            {
                // A launch template runs the command once, unattended.
                var text = $"a host cannot install the agent: {reason}";
                problems.Set(SeedProblemKind.General, $"installation with token {entry.Id}", text, ProblemLifetime);
            }

            return Reject(route, reason);
        }

        return route switch
        {
            [] => new DownloadResponse(HttpStatusCode.OK, RenderScript(variables)),
            ["agents", var architecture] => archives.GetArchive(architecture),
            ["agents", var architecture, "sha256"] => archives.GetChecksum(architecture),
            ["nodes", var nodeId] => await GetNodeStateAsync(nodeId).ConfigureAwait(false),
            _ => NotFound,
        };
    }

    private static DownloadResponse Reject(string[] route, string reason)
    {
        // The response to a request for the script is piped to a shell.
        var text = route is [] ? $"echo {ShellQuoting.Quote($"clustermonitor: {reason}")} >&2\n{ReportRunningAgent}\nexit 1" : reason;
        return new DownloadResponse(HttpStatusCode.Forbidden, text + "\n") { RejectionReason = reason };
    }

    private static string RenderScript(string variables)
    {
        using var reader = new StreamReader(typeof(AgentDownloadHandler).Assembly.GetManifestResourceStream("bootstrap.sh")!);
        return reader.ReadToEnd().Replace("# @VARIABLES@", variables, StringComparison.Ordinal);
    }

    private async Task<DownloadResponse> GetNodeStateAsync(string nodeId)
    {
        try
        {
            // The lookup also matches names, which a client could guess.
            var node = await nodes.FindAsync(nodeId).ConfigureAwait(false);
            return node is { Node.Status.State: AvailabilityState.AvailabilityUp } && node.Node.NodeId == nodeId
                ? new DownloadResponse(HttpStatusCode.OK, $"up {node.Node.Identity?.Name}\n")
                : new DownloadResponse(HttpStatusCode.ServiceUnavailable, "Waiting for the first sample\n");
        }
        catch (AskTimeoutException)
        {
            return new DownloadResponse(HttpStatusCode.ServiceUnavailable, "Waiting for the seed, which is starting or busy\n");
        }
    }
}
