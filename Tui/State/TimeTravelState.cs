namespace ClusterMonitor.Tui.State;

/// <summary>
/// Tracks whether the dashboard shows live data or a fixed second in the past. The clock is kept in sync so that ages and charts refer to
/// the same time.
/// </summary>
internal sealed class TimeTravelState(Clock clock)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Accumulates a multi-part fleet response until the last part arrives.</summary>
    private FleetAt? _partialFleet;

    /// <summary>The selected time in Unix milliseconds, truncated to a whole second, or null when showing live data.</summary>
    public long? SelectedTimeMs => clock.SelectedTimeMs;

    public bool IsActive => SelectedTimeMs is not null;

    /// <summary>The most recently loaded historical fleet, or null if none has been loaded.</summary>
    public FleetState? Fleet { get; private set; }

    /// <summary>Gets whether the fleet for the selected time has not been loaded yet.</summary>
    public bool IsLoading => SelectedTimeMs is { } atMs && Error.Length == 0 && Fleet?.TimeMs != atMs;

    public string Error { get; private set; } = "";

    /// <summary>
    /// Selects a point in time. Switches back to live data if the time is at or after the start of the seed's current second.
    /// </summary>
    public void SeekTo(long timeMs)
    {
        if (timeMs / 1000 >= clock.SeedNowMs / 1000)
        {
            ReturnToLive();
            return;
        }

        clock.SelectedTimeMs = Math.Max(0, timeMs / 1000 * 1000);
        Error = "";
    }

    public void ReturnToLive()
    {
        clock.SelectedTimeMs = null;
        Fleet = null;
        Error = "";
    }

    /// <summary>
    /// Creates the request for the historical fleet or its next part. Returns null if the fleet is already loaded or live data is shown.
    /// </summary>
    public SeedRequest? CreateRequest(Action<FleetAt> onLoaded)
    {
        if (SelectedTimeMs is not { } atMs || Fleet?.TimeMs == atMs)
        {
            return null;
        }

        var partialFleet = _partialFleet?.TimeMs == atMs ? _partialFleet : null;
        var continuationToken = partialFleet?.More ?? "";
        var query = new FleetAtQuery { TimeMs = atMs, Parts = true, After = continuationToken, IncludeStatus = true };
        return new SeedRequest(
            $"past {atMs} {continuationToken}", query, response =>
            {
                if (response is FleetAt part)
                {
                    AppendPart(partialFleet, part, onLoaded);
                }
                else
                {
                    SetError(atMs, response is QueryRefused refused ? refused.Text : "no response from the seed");
                }
            })
        {
            // These requests share a queue, so only the most recently selected time is requested while an arrow key is held down.
            Timeout = RequestTimeout,
            QueueName = "past",
        };
    }

    /// <summary>
    /// Applies a historical fleet. A response for a previously selected time is still applied, because it is closer to the current
    /// selection than the displayed data.
    /// </summary>
    public void Apply(FleetAt response)
    {
        if (IsActive)
        {
            Fleet = FleetState.From(response);
        }
    }

    public void SetError(long atMs, string error)
    {
        if (SelectedTimeMs == atMs)
        {
            Error = error;
        }
    }

    private void AppendPart(FleetAt? partialFleet, FleetAt part, Action<FleetAt> onLoaded)
    {
        var fleet = partialFleet ?? part;
        if (partialFleet is not null)
        {
            fleet.Nodes.Add(part.Nodes);
            fleet.More = part.More;
        }

        _partialFleet = fleet.More.Length > 0 ? fleet : null;
        if (_partialFleet is null)
        {
            onLoaded(fleet);
        }
    }
}
