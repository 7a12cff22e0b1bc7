namespace ClusterMonitor.NodeAgent;

internal sealed class CheckResultSender(AgentState state, UplinkSettings settings)
{
    private long _told;
    private long _roundTripToldUs;

    /// <summary>The seed knows nothing: all results are sent again.</summary>
    public void Anew()
    {
        _told = 0;
        _roundTripToldUs = 0;
    }

    /// <summary>Results since the last call; null: none.</summary>
    public ChecksSeen? Next()
    {
        var results = state.Checks?.Untold(settings.Seed, ref _told) ?? [];
        var roundTripUs = settings.RoundTripUs();
        if (results.Count == 0 && roundTripUs == _roundTripToldUs)
        {
            return null;
        }

        var seen = new ChecksSeen
        {
            NodeId = state.Profile.NodeId,
            Incarnation = state.Profile.Incarnation,
            RoundTripUs = roundTripUs == _roundTripToldUs ? 0 : roundTripUs,
        };
        seen.Results.Add(results);
        _roundTripToldUs = roundTripUs;
        return seen;
    }
}
