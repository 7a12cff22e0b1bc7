using System.Data.Common;
using Akka.Coordination;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// A database-backed lease that the split brain resolver uses to select the surviving side of a partition. Akka creates it from the type
/// name in the configuration.
/// </summary>
internal sealed class SeedLease : Lease
{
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

    /// <inheritdoc/>
    public override Task<bool> Acquire() => Task.Run(() =>
    {
        try
        {
            var unreachableSeeds = Cluster.Get(_system).State.Unreachable.Select(m => StoredSeed.FromMember("", m.UniqueAddress));
            return _table.TryAcquireLease(Settings.LeaseName, Self, unreachableSeeds);
        }
        catch (DbException e)
        {
            // The database is unavailable, so fall back to the keep-majority strategy.
            var state = Cluster.Get(_system).State;
            _system.Log.Warning(
                "Failed to acquire the split brain lease from the database; falling back to the keep-majority strategy: {Error}",
                e.Message);
            return (state.Members.Count - state.Unreachable.Count) * 2 > state.Members.Count;
        }
    });

    /// <inheritdoc/>
    public override Task<bool> Acquire(Action<Exception> leaseLostCallback) => Acquire();

    /// <inheritdoc/>
    public override Task<bool> Release() => Task.Run(() =>
    {
        try
        {
            _table.ReleaseLease(Settings.LeaseName, Self);
        }
        catch (DbException e)
        {
            // The error is safe to ignore. This seed can reacquire the lease, and the lease expires when this seed stops.
            _system.Log.Debug("Failed to release the lease: {Error}", e.Message);
        }

        return true;
    });

    /// <summary>
    /// Always returns false to force Akka's resolver to call <see cref="Acquire()"/>, which is the only call that marks downed seeds as
    /// removed in the database. The current owner can reacquire the lease.
    /// </summary>
    public override bool CheckLease() => false;
}
