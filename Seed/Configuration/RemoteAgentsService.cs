using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Store;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Rebinds the seed's listener when the <see cref="ListenersKind"/> entry changes.</summary>
/// <param name="configured">The configured listen host and the port that was bound.</param>
internal sealed class RemoteAgentsService(
    ListenersKind kind,
    IConfigSource config,
    PeerLinkManager links,
    HostPort configured,
    DataFolder folder,
    SeedProblemRegistry problems,
    TimeProvider time,
    ILogger<RemoteAgentsService> logger)
    : PollingService("listener update", PollInterval, problems, time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>The delay is long because each attempt briefly closes the listener.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private (ConfigEntry? Entry, long Timestamp, string? Error)? _lastAttempt;
    private RemoteAccess? _access;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Apply();
        return base.StartAsync(cancellationToken);
    }

    /// <summary>Applies a pending change. Failures are reported as seed warnings.</summary>
    public void Apply()
    {
        lock (_lock)
        {
            var snapshot = config.Current;
            var entry = snapshot.Find(ListenersKind.Kind, ListenersKind.RemoteAgents);
            if (_lastAttempt is { } last && last.Entry == entry && (last.Error is null || Time.GetElapsedTime(last.Timestamp) < RetryDelay))
            {
                return;
            }

            string? error = null;
            try
            {
                Listen(kind.GetRemoteAccess(snapshot, configured.Port));
            }
            catch (Exception e) when (e is UserError or HoconException)
            {
                error = $"failed to apply {ListenersKind.Kind}/{ListenersKind.RemoteAgents}: {e.Message}";
            }

            _lastAttempt = (entry, Time.GetTimestamp(), error);
            Problems.SetAndLog(SeedProblemKind.General, ListenersKind.RemoteAgents, error ?? "");
        }
    }

    protected override Task PollAsync(CancellationToken stoppingToken)
    {
        Apply();
        return Task.CompletedTask;
    }

    private void Listen(RemoteAccess? access)
    {
        links.AllowsTunnels = access is not null;
        if (access is { IsPortOpen: true, Address: var address })
        {
            // The IPv6 wildcard also accepts IPv4, but cannot be bound on hosts without IPv6.
            links.ListenOn(address.Host.Contains(':', StringComparison.Ordinal) ? "::" : "0.0.0.0");
            logger.LogInformation("Accepting remote agents on all interfaces; join commands use {Address}", address);
        }
        else if (access is not null)
        {
            links.ListenOn(configured.Host);
            links.DisconnectRemotePeers($"the seed now accepts remote agents only at {access.Address}");
            logger.LogInformation("Accepting remote agents through the web server only; join commands use {Address}", access.Address);
        }
        else if (_access is not null)
        {
            links.ListenOn(configured.Host);
            links.DisconnectRemotePeers("the seed no longer accepts remote connections");
            logger.LogInformation("No longer accepting remote agents; listening on {Address} only", configured);
        }

        _access = access;
        JoinAddressFile.Write(folder, access);
    }
}
