using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// Authorizes messages based on the role in the peer certificate. Agents can send data only for their own node. Dashboards and operators
/// can send the requests that <see cref="RequestCatalog"/> permits. All other messages are rejected before they reach an actor. Seeds are
/// not restricted.
/// </summary>
internal static class RolePolicy
{
    /// <summary>Returns null if the message is allowed; otherwise, an <see cref="AccessDenied"/> response.</summary>
    /// <param name="recipient">The recipient path, or null if the message is not addressed to a single actor by a literal path.</param>
    public static AccessDenied? Authorize(
        PeerIdentity peer,
        ActorPath? recipient,
        object message,
        CertificateCallerResolver callers,
        RequestDefinitionResolver resolve,
        Action<RequestDenied> onRequestDenied)
    {
        var path = recipient?.Elements ?? [];
        return path switch
        {
            ["user", RenewalOptions.EnrollmentActorName]
                when message is CertificateRenewalRequest && PeerRoles.All.Contains(peer.Role) => null,

            // The cluster actor performs its own authorization. The role determines which members can vote, and an agent can only send
            // messages about itself.
            ["system", "cluster"] when peer.Role == PeerRoles.Agent => null,
            ["user", SeedPaths.Nodes] when peer.Role == PeerRoles.Agent && message is NodeHello hello => AuthorizeHello(peer, hello),
            ["user", SeedPaths.Nodes, var id] when peer.Role == PeerRoles.Agent => AuthorizeAgentMessage(peer, id, message),
            ["user", SeedPaths.Monitoring, SeedPaths.Supervisor, SeedPaths.Nodes, var id] when peer.Role == PeerRoles.Agent =>
                AuthorizeAgentMessage(peer, id, message),
            ["user", SeedPaths.Dashboards] when callers.GetCaller(peer) is { } caller =>
                AuthorizeRequest(peer, caller, message, resolve, onRequestDenied),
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
                        + "start the agent with its original name and data directory, or rejoin with `clustermonitor agent join`",
                });

    private static AccessDenied? AuthorizeAgentMessage(PeerIdentity peer, string id, object message)
    {
        var messageNodeId = message switch
        {
            LiveSample m => m.NodeId,
            BlockOffered m => m.NodeId,
            BlocksAbandoned m => m.NodeId,
            ProcessesResponse m => m.NodeId,
            HostEventsResponse m => m.NodeId,
            WorkloadsResponse m => m.NodeId,
            JobRunResponse m => m.NodeId,
            AgentActionResponse m => m.NodeId,
            CheckResults m => m.NodeId,
            SchemaAnnounced => id,
            _ => null,
        };
        return messageNodeId is null || DeviceNode.IsDeviceId(id) ? DenyMessage(peer, message)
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

    private static AccessDenied? AuthorizeRequest(
        PeerIdentity peer, Caller caller, object message, RequestDefinitionResolver resolve, Action<RequestDenied> onRequestDenied)
    {
        if (RequestCatalog.Find(message) is not { } definition)
        {
            return DenyMessage(peer, message);
        }

        var request = (IMessage)message;
        if (definition.GetDenialReason(caller, request) is not { } reason)
        {
            return null;
        }

        // The config kind can require a higher role, and can restrict the audit entry to admins.
        definition = resolve(definition, request);
        reason = definition.GetDenialReason(caller, request) ?? reason;
        onRequestDenied(definition.CreateDenial(caller, request, reason));
        var operation = definition.GetPermission(request) == Permission.RunActions
            ? "run actions on nodes"
            : $"send {definition.Type.Name}";
        return Deny($"{PeerRoles.FormatWithArticle(peer.Role)} is not authorized to {operation}", reason);
    }

    private static AccessDenied DenyMessage(PeerIdentity peer, object message) =>
        Deny(
            $"{PeerRoles.FormatWithArticle(peer.Role)} is not authorized to send {message.GetType().Name} to this recipient",
            "the certificate is not authorized for this request");

    private static AccessDenied Deny(string reason, string clientMessage) =>
        new(reason, new QueryRefused { Reason = QueryRefusal.NotAuthorized, Text = clientMessage });
}
