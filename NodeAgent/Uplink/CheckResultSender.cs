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

    /// <summary>Returns the messages for the results since the previous call.</summary>
    public List<CheckResults> GetNextBatches()
    {
        var results = state.CheckRunner?.GetUnsentResults(settings.SeedKey, ref _sentCursor) ?? [];
        var roundTripUs = settings.GetRoundTripUs();
        if (results.Count == 0 && roundTripUs == _lastSentRoundTripUs)
        {
            return [];
        }

        var batch = CreateBatch(results.Where(result => result.Device is null));
        batch.RoundTripUs = roundTripUs == _lastSentRoundTripUs ? 0 : roundTripUs;
        _lastSentRoundTripUs = roundTripUs;

        // Send each reading separately, because the readings of many devices could exceed the maximum frame size.
        return [batch, .. results.Where(result => result.Device is not null).Select(result => CreateBatch([result]))];
    }

    private CheckResults CreateBatch(IEnumerable<CheckResult> results) =>
        new() { NodeId = state.Profile.NodeId, Incarnation = state.Profile.Incarnation, Results = { results } };
}
