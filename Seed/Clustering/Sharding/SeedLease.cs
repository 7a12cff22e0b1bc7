using System.Data.Common;
using Akka.Coordination;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// A database-backed lease that the split brain resolver uses to select the surviving side of a partition. Akka creates it from the type
/// name in the configuration.
/// </summary>
internal sealed class SeedLease : Lease
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AgentQueryTimeout = TimeSpan.FromSeconds(1);

    private readonly ExtendedActorSystem _system;
    private readonly SeedTable _table;

    public SeedLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        _system = system;
        _table = new SeedTable(HistoryDatabase.FromConfig(system.Settings.Config));
    }

    /// <summary>Evaluated on each access because the actor system has no address yet when the lease is constructed.</summary>
    private StoredSeed Self => StoredSeed.FromMember("", Cluster.Get(_system).SelfUniqueAddress);

    /// <summary>
    /// Returns whether the other seeds may have continued without this one: it has been downed, or it has lost a seed and has not won the
    /// lease yet.
    /// </summary>
    public static bool MayBeReplaced(ActorSystem system) =>
        CoordinatedShutdown.Get(system).ShutdownReason is CoordinatedShutdown.ClusterDowningReason
        || Cluster.Get(system).SelfMember.Status == MemberStatus.Down
        || Cluster.Get(system).State.Unreachable.Any(member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting));

    /// <inheritdoc/>
    public override async Task<bool> Acquire()
    {
        // The resolver acts on the state in which it requested the lease, even if the partition ends in the meantime.
        var state = Cluster.Get(_system).State;
        var unreachableSeeds = state.Unreachable.Select(member => StoredSeed.FromMember("", member.UniqueAddress)).ToList();
        var hasMajority = (state.Members.Count - state.Unreachable.Count) * 2 > state.Members.Count;
        try
        {
            await WaitForAgentsAsync(unreachableSeeds, hasMajority).ConfigureAwait(false);
            return await RunWithTimeoutAsync(
                token => _table.TryAcquireLease(Settings.LeaseName, Self, unreachableSeeds, token)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DbException or TimeoutException)
        {
            _system.Log.Warning(
                "Failed to acquire the split brain lease from the database; falling back to the keep-majority strategy: {Error}",
                e.Message);
            return hasMajority;
        }
    }

    /// <inheritdoc/>
    public override Task<bool> Acquire(Action<Exception> leaseLostCallback) => Acquire();

    /// <inheritdoc/>
    public override async Task<bool> Release()
    {
        try
        {
            await RunWithTimeoutAsync(_ => _table.ReleaseLease(Settings.LeaseName, Self)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DbException or TimeoutException)
        {
            // The error is safe to ignore. This seed can reacquire the lease, and the lease expires when this seed stops.
            _system.Log.Debug("Failed to release the lease: {Error}", e.Message);
        }

        return true;
    }

    /// <summary>
    /// Always returns false to force Akka's resolver to call <see cref="Acquire()"/>, which is the only call that marks downed seeds as
    /// removed in the database. The current owner can reacquire the lease.
    /// </summary>
    public override bool CheckLease() => false;

    /// <summary>
    /// Lets the side that still has its agents acquire the lease first. The wait is limited, so that the loss of all agents is notified.
    /// </summary>
    /// <param name="hasMajority">Halves the wait, so that the majority wins if neither side has agents.</param>
    private async Task WaitForAgentsAsync(List<StoredSeed> unreachableSeeds, bool hasMajority)
    {
        var maxWait = TimeSpan.FromMilliseconds(FailureDetectionTimeouts.FailoverGraceMs) / (hasMajority ? 2 : 1);
        var deadline = _system.Scheduler.MonotonicClock + maxWait;
        using var timer = new PeriodicTimer(PollInterval);
        while (_system.Scheduler.MonotonicClock < deadline
            && !await HasMostAgentsAsync().ConfigureAwait(false)
            && await RunWithTimeoutAsync(_ => unreachableSeeds.Any(_table.IsAlive)).ConfigureAwait(false))
        {
            await timer.WaitForNextTickAsync().ConfigureAwait(false);
        }
    }

    private async Task<bool> HasMostAgentsAsync()
    {
        try
        {
            var agents = _system.ActorSelection($"/user/{SeedPaths.Nodes}");
            var contact = await agents.Ask<AgentContact>(new GetAgentContact(), AgentQueryTimeout).ConfigureAwait(false);
            return contact.ReportingCount > contact.LostCount;
        }
        catch (AskTimeoutException)
        {
            return false; // The seed is still starting, or it is overloaded.
        }
    }

    /// <summary>Limits a blocking database call. If packets are dropped, the driver's own timeouts add up to a minute or more.</summary>
    private async Task<bool> RunWithTimeoutAsync(Func<CancellationToken, bool> operation)
    {
        var timeout = Settings.TimeoutSettings.OperationTimeout;
        using var cancellation = new CancellationTokenSource(timeout);
        var token = cancellation.Token;
        try
        {
            return await Task.Run(() => operation(token), token).WaitAsync(token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            throw new TimeoutException($"the database did not respond within {timeout.TotalSeconds:0} s", e);
        }
    }
}
