using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// Authorizes messages based on the role in the peer certificate. Agents can send data only for their own node, dashboards can query, and
/// operators can also change state and run actions. All other messages are rejected before they reach an actor. Seeds are not restricted.
/// </summary>
internal static class RolePolicy
{
    /// <summary>Returns null if the message is allowed; otherwise, an <see cref="AccessDenied"/> response.</summary>
    /// <param name="recipient">The recipient path, or null if the message is not addressed to a single actor by a literal path.</param>
    public static AccessDenied? Authorize(PeerIdentity peer, ActorPath? recipient, object message)
    {
        var path = recipient?.Elements ?? [];
        return path switch
        {
            ["user", RenewalOptions.EnrollmentActorName] when message is CertificateWanted && PeerRoles.All.Contains(peer.Role) => null,

            // The cluster actor performs its own authorization. The role determines which members can vote, and an agent can only send
            // messages about itself.
            ["system", "cluster"] when peer.Role == PeerRoles.Agent => null,
            ["user", SeedPaths.Nodes] when peer.Role == PeerRoles.Agent && message is NodeHello hello => AuthorizeHello(peer, hello),
            ["user", SeedPaths.Nodes, var id] when peer.Role == PeerRoles.Agent => AuthorizeAgentMessage(peer, id, message),
            ["user", SeedPaths.Dashboards] when peer.Role is PeerRoles.Dashboard or PeerRoles.Operator =>
                AuthorizeDashboardRequest(peer, message),
            _ => DenyMessage(peer, message),
        };
    }

    private static AccessDenied? AuthorizeHello(PeerIdentity peer, NodeHello hello) =>
        peer.NodeId.Length == 0 || (hello.NodeId == peer.NodeId && hello.Name == peer.Name)
            ? null
            : new AccessDenied(
                "agent identity does not match its certificate",
                new HelloRefused
                {
                    Reason = HelloRefusal.NotAuthorized,
                    Text = $"the certificate was issued for node \"{peer.Name}\" ({peer.NodeId}), not \"{hello.Name}\" ({hello.NodeId}); "
                        + "start the agent with its original name and data directory, or rejoin with `NodeAgent join`",
                });

    private static AccessDenied? AuthorizeAgentMessage(PeerIdentity peer, string id, object message)
    {
        var messageNodeId = message switch
        {
            LiveSample m => m.NodeId,
            BlockOffered m => m.NodeId,
            BlocksAbandoned m => m.NodeId,
            ProcessesSeen m => m.NodeId,
            WorkloadsSeen m => m.NodeId,
            JobTaken m => m.NodeId,
            ActionAnswered m => m.NodeId,
            ChecksSeen m => m.NodeId,
            SchemaAnnounced => id,
            _ => null,
        };
        return messageNodeId is null ? DenyMessage(peer, message)
            : messageNodeId == id && (peer.NodeId.Length == 0 || peer.NodeId == id) ? null
            : new AccessDenied(
                $"agent is not authorized to send {message.GetType().Name} for another node",
                new HelloRefused
                {
                    Reason = HelloRefusal.NotAuthorized,
                    Text =
                        $"the certificate is only valid for node \"{peer.Name}\" ({peer.NodeId}); start the agent "
                            + "with its original name and data directory",
                });
    }

    private static AccessDenied? AuthorizeDashboardRequest(PeerIdentity peer, object message) => message switch
    {
        DashboardHello or FleetPull or NodeQuery or HistoryQuery or EventsQuery => null,
        FleetAtQuery or TopQuery or ReplayQuery or HistoryOpen or HistoryNext or HistoryStop => null,
        AlertsPull or AlertsQuery or ProcessesQuery or WorkloadsQuery or ChecksPull or MeshPull or MaintenanceQuery => null,
        ReportQuery or ServicesQuery => null,
        SetMaintenance or ForgetNode or AckAlert or SetSilence or EndSilence or KeepRule or KeepReceiver or KeepMaintenance
            or TestReceiver or MakeToken or TryCheck or ReportJob or ActionsQuery or DoAction or ActionNext
            or ActionStop => peer.Role == PeerRoles.Operator ? null : Deny(
            $"a dashboard is not authorized to "
                + $"{(message is ActionsQuery or DoAction ? "run actions on nodes" : "send " + message.GetType().Name)}",
            "permission denied: an operator certificate is required; use the embedded dashboard or the Seed commands on the "
                + "seed host, "
                + "or rejoin with a token from `Seed token create --role operator`"),
        _ => DenyMessage(peer, message),
    };

    private static AccessDenied DenyMessage(PeerIdentity peer, object message) =>
        Deny(
            $"{PeerRoles.FormatWithArticle(peer.Role)} is not authorized to send {message.GetType().Name} to this recipient",
            "the certificate is not authorized for this request");

    private static AccessDenied Deny(string reason, string clientMessage) =>
        new(reason, new QueryRefused { Reason = QueryRefusal.NotAuthorized, Text = clientMessage });
}
