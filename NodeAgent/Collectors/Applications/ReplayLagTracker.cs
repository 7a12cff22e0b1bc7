namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>
/// Measures how long a PostgreSQL standby has had unreplayed WAL. The age of the last replayed commit is not sufficient, because it
/// includes the time for which the primary had nothing to commit.
/// </summary>
internal sealed class ReplayLagTracker
{
    // About 14 hours at the default poll interval.
    private const int MaxPositions = 10_000;

    private readonly List<(double Lsn, double ReceivedAt)> _positions = [];
    private double? _previousPollTime;
    private double _previousCommitTime = double.NaN;

    /// <summary>Returns the lag in seconds, or NaN if the standby has never streamed.</summary>
    /// <param name="now">The agent's monotonic time in seconds.</param>
    /// <param name="serverTime">The server's Unix time in seconds.</param>
    /// <param name="commitTime">The Unix time of the last replayed commit, or NaN if there is none.</param>
    public double Update(double now, double receivedLsn, double replayedLsn, double serverTime, double commitTime)
    {
        // A commit that was replayed since the previous poll shows the lag of WAL that arrived late or before the agent started.
        var commitLag = commitTime == _previousCommitTime ? double.NaN : serverTime - commitTime - (now - (_previousPollTime ?? now));
        _previousPollTime = now;
        _previousCommitTime = commitTime;
        if (double.IsNaN(receivedLsn) || receivedLsn <= replayedLsn)
        {
            _positions.Clear();
            return double.IsNaN(receivedLsn) ? double.NaN : 0;
        }

        _positions.RemoveAll(position => position.Lsn <= replayedLsn);
        if (_positions.Count == 0 || (receivedLsn > _positions[^1].Lsn && _positions.Count < MaxPositions))
        {
            _positions.Add((receivedLsn, now));
        }

        if (now - commitLag < _positions[0].ReceivedAt)
        {
            _positions[0] = (_positions[0].Lsn, now - commitLag);
        }

        return now - _positions[0].ReceivedAt;
    }
}
