using System.Data.Common;
using Akka.Coordination;
using ClusterMonitor.Seed.Nodes.Archive;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>
/// Akka's split brain resolver asks it which side goes on when seeds don't reach each other. Akka makes it, by its name in the
/// configuration.
/// </summary>
internal sealed class SeedLease : Lease
{
    private readonly ExtendedActorSystem _system;
    private readonly SeedTable _table;

    public SeedLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        _system = system;
        _table = new SeedTable(HistoryDatabase.Of(system.Settings.Config));
    }

    /// <summary>The system has its address only after Akka has made this.</summary>
    private StoredSeed Self => StoredSeed.Of("", Cluster.Get(_system).SelfUniqueAddress);

    /// <inheritdoc/>
    public override Task<bool> Acquire() => Task.Run(() =>
    {
        try
        {
            var others = Cluster.Get(_system).State.Unreachable.Select(m => StoredSeed.Of("", m.UniqueAddress));
            return _table.Acquire(Settings.LeaseName, Self, others);
        }
        catch (DbException e)
        {
            // Nobody can be asked: the majority goes on, as without a lease.
            var state = Cluster.Get(_system).State;
            _system.Log.Warning("The database does not answer which seeds go on, so the majority does: {Why}", e.Message);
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
            _table.Release(Settings.LeaseName, Self);
        }
        catch (DbException e)
        {
            // It holds only while this seed lives, and this seed may take it again.
            _system.Log.Debug("The lease is kept: {Why}", e.Message);
        }

        return true;
    });

    /// <summary>
    /// Always false. Akka's resolver skips <see cref="Acquire()"/> while this is true, and only that call marks the downed seeds as
    /// removed in the database. The owner can acquire the lease again.
    /// </summary>
    public override bool CheckLease() => false;
}
