using ClusterMonitor.Seed.Certificates.Enrollment;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>Removes a node and revokes its agent certificates. Revocations are replicated, so this works on any seed.</summary>
internal sealed class NodeRemovalHandler(ICanTell router, EnrollmentStore store, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<IMessage> HandleAsync(ForgetNode request)
    {
        var lookup = await router.Ask<IMessage>(new NodeQuery { Node = request.Node }, Timeout).ConfigureAwait(false);
        if (lookup is not NodeDetail { Node.NodeId: var nodeId })
        {
            return lookup;
        }

        var response = await router.Ask<IMessage>(new ForgetNode(request) { Node = nodeId }, Timeout).ConfigureAwait(false);
        if (response is not OperatorDone done)
        {
            return response;
        }

        try
        {
            var wasRevoked = await store.UpdateAsync(registry => Revoke(registry, nodeId)).ConfigureAwait(false);
            return wasRevoked ? new OperatorDone { Text = $"{done.Text} and revoked its certificate" } : done;
        }
        catch (UserError e)
        {
            throw new UserError(
                $"the node was removed, but revoking its certificate failed: {e.Message}; run `clustermonitor cert revoke`", e);
        }
    }

    private (EnrollmentRegistry, bool) Revoke(EnrollmentRegistry registry, string nodeId)
    {
        var revoked = registry.Certificates.Values
            .Where(c => c.Role == PeerRoles.Agent && c.NodeId == nodeId && c.Revoked is null)
            .Select(c => c with { Revoked = time.GetUtcNow() })
            .ToList();
        return (registry.Merge(revoked), revoked.Count > 0);
    }
}
