using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>Decides whether a host may join as a node that already exists. Each check returns a rejection, or null to allow it.</summary>
internal static class RejoinPolicy
{
    /// <summary>The time that a seed needs after startup to learn which nodes are connected to other seeds.</summary>
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromSeconds(15);

    /// <summary>The time after startup during which an unknown node may not have been loaded from the database yet.</summary>
    private static readonly TimeSpan RecoveryGracePeriod = TimeSpan.FromMinutes(2);

    /// <summary>The time that a host has to connect after it joins.</summary>
    private static readonly TimeSpan ConnectGracePeriod = TimeSpan.FromSeconds(30);

    /// <summary>Prevents an agent from undoing a revocation with a token that it already has.</summary>
    public static EnrollmentResponse? CheckPreviousCertificate(
        EnrollmentRegistry registry, TokenEntry token, EnrollmentRequest request, DateTimeOffset now)
    {
        if (request.PreviousSerial.Length == 0)
        {
            return null;
        }

        const string Remedy = "join with a new single-use token from `clustermonitor node add`, or delete agent.pfx on this host";
        var previous = registry.Certificates.GetValueOrDefault(request.PreviousSerial);
        if (previous?.Revoked is { } revoked && (token.Fleet is not null || !IsCreatedAfter(token, revoked, now)))
        {
            return new EnrollmentResponse { Refusal = $"{FormatRevocation(request.Name, revoked, now)}; {Remedy}" };
        }

        // The registry no longer records whether this certificate was revoked.
        if (previous is null && token.Fleet is not null && !registry.Retired.Contains(request.PreviousSerial))
        {
            return new EnrollmentResponse { Refusal = $"the certificate of {request.Name} expired too long ago; {Remedy}" };
        }

        return null;
    }

    /// <summary>Prevents a fleet token from taking over an agent on a seed host, whose certificate is not bound to a node.</summary>
    public static EnrollmentResponse? CheckOwnership(EnrollmentRegistry registry, NodeDetail? node) =>
        node is null || registry.Certificates.Values.Any(c => c.NodeId == node.Node.NodeId)
            ? null
            : new EnrollmentResponse
            {
                Refusal = $"node {node.Node.Identity.Name} did not join with a fleet token; specify a different name with --name",
            };

    /// <param name="node">The node that <paramref name="holder"/> is bound to, or null if it has never connected.</param>
    /// <param name="requestNodeId">The joining host's node ID. It matches the holder if the previous response was lost.</param>
    public static EnrollmentResponse? CheckDisconnected(
        CertificateEntry holder, NodeDetail? node, string requestNodeId, TimeSpan seedUptime, DateTimeOffset now)
    {
        if (node?.Node.Status.State is AvailabilityJoining or AvailabilityUp or AvailabilitySuspect)
        {
            return Defer("is connected");
        }

        if (node is null && requestNodeId == holder.NodeId && (now - holder.Issued).Duration() < seedUptime)
        {
            return null;
        }

        if (node?.Node.Status.State == AvailabilityUnknown || seedUptime < (node is null ? RecoveryGracePeriod : StartupGracePeriod))
        {
            return Defer("may still connect, because the seed has just started");
        }

        var hasConnected = node?.Evidence?.LastHeartbeatMs > holder.Issued.ToUnixTimeMilliseconds();
        return !hasConnected && (now - holder.Issued).Duration() < ConnectGracePeriod ? Defer("has just joined") : null;

        EnrollmentResponse Defer(string state) => new()
        {
            Refusal = $"another host named {holder.Name} {state}; a fleet token can replace only a disconnected node",
            Transient = true,
        };
    }

    /// <summary>Omits a revocation time in the future, which was recorded while the clock was ahead.</summary>
    public static string FormatRevocation(string name, DateTimeOffset revoked, DateTimeOffset now) => revoked - now > ClockMonitor.MaxSkew
        ? $"the certificate of {name} was revoked"
        : $"the certificate of {name} was revoked at {revoked.UtcDateTime:u}";

    // A revocation that is dated in the future cannot be ordered. An unused single-use token is then treated as new.
    private static bool IsCreatedAfter(TokenEntry token, DateTimeOffset revoked, DateTimeOffset now) =>
        revoked > now ? token.Uses == 1 : token.Created >= revoked;
}
