using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Nodes;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>Detects name conflicts and reports hosts that repeatedly fail to join with a known token. This type is thread-safe.</summary>
internal sealed class JoinRejectionTracker(EnrollmentStore store, TimeProvider time)
{
    private readonly RepeatedRejections _rejections = new();

    /// <summary>The attempts that were deferred because the node with the same name was connected.</summary>
    private readonly RepeatedRejections _deferrals = new();

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    public IReadOnlyList<SeedProblem> GetProblems() => _rejections.GetProblems(NowMs);

    /// <param name="token">Null if the token is unknown. Anyone can send such a request, so it must not raise an alert.</param>
    public void Record(EnrollmentRequest request, TokenEntry? token, EnrollmentResponse response, IPAddress address)
    {
        if (token is null || response.Transient || !HandshakeValidator.IsValidNodeId(request.NodeId) || !NodeName.IsValid(request.Name))
        {
            return;
        }

        if (response.Refusal.Length == 0)
        {
            _rejections.Remove(request.NodeId);
            return;
        }

        var text = $"{request.Name} at {address} cannot join: {response.Refusal} (join token {token.Id})";
        _rejections.Add($"rejected host {request.Name}", request.NodeId, text, NowMs);
    }

    /// <summary>Returns a rejection if the host is not a rebuild of the node that has its name; otherwise, null.</summary>
    /// <exception cref="UserError">The conflict cannot be recorded.</exception>
    public async Task<EnrollmentResponse?> CheckNameConflictAsync(EnrollmentRequest request, CertificateEntry holder, NodeDetail? node)
    {
        if (request.PreviousSerial == holder.Serial)
        {
            return null;
        }

        var conflict = new NameConflict(holder.NodeId, request.NodeId);
        if (!store.Read().NameConflicts.Contains(conflict))
        {
            if (node?.Node.Status.State != AvailabilityState.AvailabilityUp)
            {
                return null;
            }

            _deferrals.Add(holder.Serial, request.NodeId, "", NowMs);
            if (!_deferrals.IsRepeated(holder.Serial, request.NodeId, NowMs))
            {
                return null;
            }

            await store.UpdateAsync(registry => (registry.AddNameConflict(conflict), true)).ConfigureAwait(false);
        }

        return new EnrollmentResponse
        {
            Refusal = $"name conflict with another host named {holder.Name}; specify a different name with --name or, "
                + $"to replace that host, run `clustermonitor cert revoke {holder.Name}`",
        };
    }
}
