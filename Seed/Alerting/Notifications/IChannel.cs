using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications;

/// <summary>
/// Delivers notifications to an external service. Delivery is at least once, so implementations should pass the notification key to the
/// service for deduplication where possible. Exceptions are treated as retryable failures.
/// </summary>
internal interface IChannel
{
    /// <summary>
    /// A human-readable description of the destination. Must not contain secrets. Stored message IDs are prefixed with this text, so a
    /// channel that returns message IDs must keep the previous wording in <see cref="LegacyDestination"/>.
    /// </summary>
    string Destination { get; }

    /// <summary><see cref="Destination"/> without the host of a write-only URL. Used in errors, which the audit log records.</summary>
    string PublicDestination => Destination;

    /// <summary>The destination text that earlier releases used in stored message IDs, or null if there is no legacy format.</summary>
    string? LegacyDestination => null;

    /// <summary>Whether the channel applies <c>timeout</c> to each step itself, in which case no overall timeout is enforced.</summary>
    bool HandlesTimeouts => false;

    /// <summary>Whether the service keeps an alert open and escalates it until a resolved notification arrives.</summary>
    bool TracksAlertState => false;

    /// <summary>Whether the service repeats or escalates an alert until it receives <see cref="NotificationKind.Acknowledged"/>.</summary>
    bool AcceptsAcknowledgments => false;

    /// <summary>Whether success only means that the service has queued the notification.</summary>
    bool OnlyQueues => false;

    /// <summary>
    /// The distinct addresses that can fail independently. An attempt goes to <see cref="Notification.Recipient"/> only, and attempts for
    /// different recipients run concurrently. A channel with a single destination has one recipient, whose address is empty.
    /// </summary>
    ImmutableArray<string> Recipients => [""];

    /// <summary>The file or program that the channel accesses before its first await, or null. Its mount may hang.</summary>
    string? LocalPath => null;

    /// <summary>Connects to the service without sending anything. Does nothing if the channel does not connect to a known host.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">The service is unreachable.</exception>
    Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) => Task.CompletedTask;

    Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken);

    /// <summary>Closes any connection that was kept open between notifications.</summary>
    Task DisconnectAsync() => Task.CompletedTask;
}

/// <param name="GetEnvironmentVariable">Resolves <c>env:NAME</c> secret references.</param>
internal sealed record ChannelDependencies(TimeProvider Clock, Func<string, string?> GetEnvironmentVariable)
{
    /// <summary>The egress policy for restricted receivers. The same policy applies to checks that run on this host.</summary>
    public EgressPolicy RestrictedEgressPolicy { get; init; } = EgressPolicy.AllowAll;

    /// <summary>The egress policy for the current receiver, or null if it is unrestricted.</summary>
    public EgressPolicy? ActiveEgressPolicy { get; init; }

    /// <summary>Called with the name or address of each host that has accepted a notification or heartbeat.</summary>
    public Action<string>? OnDelivered { get; init; }

    /// <exception cref="UserError">The egress settings are invalid.</exception>
    public ChannelDependencies WithSettings(MonitorSettings settings) =>
        this with { RestrictedEgressPolicy = CheckPermissions.FromSettings(settings).Egress ?? EgressPolicy.AllowAll };
}
