using System.Data.Common;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>Polls for a database rollback on a seed that does not share its PostgreSQL database.</summary>
internal sealed class RollbackWatcher : ReceiveActor, IWithTimers
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private readonly TimeSpan _pollInterval;

    /// <param name="poll">Calls <see cref="RollbackDetector.Poll"/>. The detector's state survives a restart of this actor.</param>
    public RollbackWatcher(Func<bool> poll, TimeSpan pollInterval)
    {
        _pollInterval = pollInterval;
        ReceiveAsync<PollTick>(async _ =>
        {
            try
            {
                await Task.Run(poll).ConfigureAwait(true);
            }
            catch (DbException)
            {
                // The journal reports the outage, and the next poll detects any rollback that happened meanwhile.
            }

            SchedulePoll();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Self.Tell(new PollTick());

    // An immediate poll would repeat a persistent failure in a tight loop.
    protected override void PostRestart(Exception reason) => SchedulePoll();

    private void SchedulePoll() => Timers.StartSingleTimer(nameof(PollTick), new PollTick(), _pollInterval);

    private sealed record PollTick;
}
