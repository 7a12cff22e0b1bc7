using ClusterMonitor.NodeAgent.Checks;

namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>
/// A way to reach people. An attempt carries the notification's key to the other side in whatever form that side honours, as a
/// notification may be sent again when it is not known whether it arrived. A channel may throw: what it throws is a reason to try again.
/// </summary>
internal interface IChannel
{
    /// <summary>Where it leads, for people, without secrets: <c>mail to ops@example.org by mx.example.org:587</c>.</summary>
    string Where { get; }

    /// <summary>It limits its steps itself, by <c>timeout</c>, and an attempt as a whole takes as long as they do.</summary>
    bool KeepsTime => false;

    /// <summary>The service keeps an alert open, and escalates it, until it gets the resolved notification.</summary>
    bool TracksIncidents => false;

    Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token);

    /// <summary>Nothing more will be sent for now: what was kept open between notifications is closed. Most keep nothing.</summary>
    Task LeaveAsync() => Task.CompletedTask;
}

/// <param name="Environment">Looks up <c>env:NAME</c>.</param>
internal sealed record ChannelDependencies(TimeProvider Clock, Func<string, string?> Environment)
{
    /// <summary>Where restricted receivers may go: where the checks of this machine may.</summary>
    public EgressPolicy Reach { get; init; } = EgressPolicy.Any;

    /// <summary>Limits the receiver that is read or sent to; null: it may go anywhere.</summary>
    public EgressPolicy? Limit { get; init; }

    /// <summary>
    /// Labels of secrets that a user has entered and that are in no file yet. A receiver may use one as a secret reference, and
    /// <see cref="Environment"/> resolves it.
    /// </summary>
    public IReadOnlyCollection<string> UnsavedSecrets { get; init; } = [];

    /// <exception cref="UserError">They are wrong.</exception>
    public ChannelDependencies With(MonitorSettings settings) => this with { Reach = CheckRights.From(settings).Reach ?? EgressPolicy.Any };
}
