namespace ClusterMonitor.Seed.Trust;

/// <summary>
/// The messages that a peer may send, by the role in its certificate: an agent speaks for its own node, a dashboard asks, an operator also
/// sets maintenance, acknowledges, silences, forgets, and acts on machines. Everything else is refused before an actor sees it. Pure.
/// Seeds may send everything.
/// </summary>
internal static class RolePolicy
{
    /// <summary>Null: let it through.</summary>
    /// <param name="to">The actor it is for; null when it is not one, named plainly.</param>
    public static AccessDenied? Judge(PeerIdentity peer, ActorPath? to, object message)
    {
        var path = to?.Elements ?? [];
        return path switch
        {
            ["user", RenewalOptions.DoorName] when message is CertificateWanted && PeerRoles.All.Contains(peer.Role) => null,

            // The cluster's own actor uses the same role to decide who may vote; agents may only speak for themselves there.
            ["system", "cluster"] when peer.Role == PeerRoles.Agent => null,
            ["user", SeedPaths.Nodes] when peer.Role == PeerRoles.Agent && message is NodeHello hello => Hello(peer, hello),
            ["user", SeedPaths.Nodes, var id] when peer.Role == PeerRoles.Agent => Stream(peer, id, message),
            ["user", SeedPaths.Dashboards] when peer.Role is PeerRoles.Dashboard or PeerRoles.Operator => Ask(peer, message),
            _ => MayNot(peer, message),
        };
    }

    private static AccessDenied? Hello(PeerIdentity peer, NodeHello hello) =>
        peer.NodeId.Length == 0 || (hello.NodeId == peer.NodeId && hello.Name == peer.Name)
            ? null
            : new AccessDenied(
                "an agent claims to be another node than the one in its certificate",
                new HelloRefused
                {
                    Reason = HelloRefusal.NotAuthorized,
                    Text = $"the certificate is for node \"{peer.Name}\" ({peer.NodeId}), not for \"{hello.Name}\" ({hello.NodeId}): "
                        + "start the agent with the name and data folder it joined with, or join again with NodeAgent join",
                });

    private static AccessDenied? Stream(PeerIdentity peer, string id, object message)
    {
        var about = message switch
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
        return about is null ? MayNot(peer, message)
            : about == id && (peer.NodeId.Length == 0 || peer.NodeId == id) ? null
            : new AccessDenied(
                $"an agent may not send a {message.GetType().Name} of another node",
                new HelloRefused
                {
                    Reason = HelloRefusal.NotAuthorized,
                    Text =
                        $"the certificate is for node \"{peer.Name}\" ({peer.NodeId}) and nothing is taken of another: start the agent "
                            + "with the name and data folder it joined with",
                });
    }

    private static AccessDenied? Ask(PeerIdentity peer, object message) => message switch
    {
        DashboardHello or FleetPull or NodeQuery or HistoryQuery or EventsQuery => null,
        FleetAtQuery or TopQuery or ReplayQuery or HistoryOpen or HistoryNext or HistoryStop => null,
        AlertsPull or AlertsQuery or ProcessesQuery or WorkloadsQuery or ChecksPull or MeshPull or MaintenanceQuery => null,
        ReportQuery or ServicesQuery => null,
        SetMaintenance or ForgetNode or AckAlert or SetSilence or EndSilence or KeepRule or KeepReceiver or KeepMaintenance
            or TestReceiver or MakeToken or TryCheck or ReportJob or ActionsQuery or DoAction or ActionNext
            or ActionStop => peer.Role == PeerRoles.Operator ? null : Refused(
            $"a dashboard may not {(message is ActionsQuery or DoAction ? "act on machines" : "send " + message.GetType().Name)}",
            "this needs an operator's certificate, and this one is a dashboard's: use the seed's own dashboard or Seed's verbs on its "
                + "machine, "
                + "or join again with a token of Seed token create --role operator"),
        _ => MayNot(peer, message),
    };

    private static AccessDenied MayNot(PeerIdentity peer, object message) =>
        Refused($"{PeerRoles.Called(peer.Role)} may not send {message.GetType().Name} there", "the certificate does not allow this");

    private static AccessDenied Refused(string why, string text) =>
        new(why, new QueryRefused { Reason = QueryRefusal.NotAuthorized, Text = text });
}
