using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Uplink;

internal sealed class CheckResultSender(AgentState state, UplinkSettings settings)
{
    private long _sentCursor;
    private long _lastSentRoundTripUs;

    /// <summary>Resets the send position so that all results are sent again in a new session.</summary>
    public void Reset()
    {
        _sentCursor = 0;
        _lastSentRoundTripUs = 0;
    }

    /// <summary>Returns the results since the previous call, or null if there is nothing new to send.</summary>
    public ChecksSeen? GetNextBatch()
    {
        var results = state.CheckRunner?.GetUnsentResults(settings.SeedKey, ref _sentCursor) ?? [];
        var roundTripUs = settings.GetRoundTripUs();
        if (results.Count == 0 && roundTripUs == _lastSentRoundTripUs)
        {
            return null;
        }

        var batch = new ChecksSeen
        {
            NodeId = state.Profile.NodeId,
            Incarnation = state.Profile.Incarnation,
            RoundTripUs = roundTripUs == _lastSentRoundTripUs ? 0 : roundTripUs,
        };
        batch.Results.Add(results);
        _lastSentRoundTripUs = roundTripUs;
        return batch;
    }
}
