using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>
/// Reads the metrics of one application. Calls run on the thread pool and never overlap. A reader can keep state, such as a connection,
/// between calls, and must be able to reconnect after a failed call. It is replaced when a discovered process restarts.
/// </summary>
internal interface IApplicationReader : IDisposable
{
    /// <summary>Polls the application once. If the method throws, the values that it has added are discarded.</summary>
    /// <param name="cancellationToken">Canceled when the poll times out or the application is removed.</param>
    /// <exception cref="ApplicationStatusException">
    /// The poll failed with a specific status. Other exceptions are converted by <see cref="ApplicationStatus.FromException"/>.
    /// </exception>
    Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken);
}

/// <summary>The services that are shared by all application readers of an agent.</summary>
/// <param name="Root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed record ApplicationContext(
    string Root, TimeProvider Time, TrustedRootStore TrustedRoots, Func<string, string?> GetEnvironmentVariable)
{
    public ScrapeBudget ScrapeBudget { get; init; } = new();

    public HelperClient Helper { get => field ?? new HelperClient(Root, Time); init; }

    /// <summary>Gets the directory in which the kubelet mounts the credentials of a pod.</summary>
    public string ServiceAccountDirectory { get; init; } = "/var/run/secrets/kubernetes.io/serviceaccount";

    /// <summary>Resolves a secret. Call this method for each login so that a rotated secret takes effect without a restart.</summary>
    /// <exception cref="SecretException">The secret is missing or unreadable.</exception>
    public string? ReadSecret(Secret? secret) => secret?.Read(GetEnvironmentVariable, "agent");
}
