using System.Text.Json;

namespace ClusterMonitor.Seed.Web.Live;

/// <summary>Tracks the frame in which alerts and mutes last changed, so that web clients receive only changes.</summary>
internal sealed class AlertChangeTracker
{
    private long _alertsChangedFrame;
    private long _mutesChangedFrame;
    private string _error = "";

    /// <summary>Gets the current alerts. The state is empty until the seed has responded.</summary>
    public AlertListState State { get; private set; } = new();

    /// <summary>Applies the seed's response to <see cref="AlertListState.CreatePullRequest"/>.</summary>
    /// <param name="frame">The frame number to assign to any changes.</param>
    public void Apply(object response, long frame)
    {
        if (response is not AlertsFrame changes)
        {
            _error = response is QueryRefused refused ? refused.Text : "alerts are temporarily unavailable from the seed";
            State = new AlertListState();
            return;
        }

        var isInitial = !State.IsLoaded;
        var previousErrors = State.ReceiverErrors;
        var previousRulesError = State.RulesError;
        var previousMutes = State.Mutes;

        // Compare the contents of full frames because a scoped feed receives one on every poll, even if nothing changed.
        var haveAlertsChanged = changes.Full
            ? !changes.Alerts.SequenceEqual(State.Alerts)
            : changes.Alerts.Count + changes.Removed.Count > 0;
        haveAlertsChanged |= !changes.Omitted.SequenceEqual(State.Omitted);
        if (!State.Apply(changes))
        {
            return;
        }

        if (isInitial || haveAlertsChanged || previousRulesError != State.RulesError || !previousErrors.SequenceEqual(State.ReceiverErrors))
        {
            _alertsChangedFrame = frame;
        }

        if (isInitial || !previousMutes.SequenceEqual(State.Mutes))
        {
            _mutesChangedFrame = frame;
        }
    }

    /// <summary>Writes the properties that changed after the specified frame into the current JSON object.</summary>
    /// <param name="sinceFrame">The last frame that the client received, or 0 if none.</param>
    public void Write(Utf8JsonWriter writer, long sinceFrame)
    {
        if (!State.IsLoaded)
        {
            writer.WriteString("error", _error);
            return;
        }

        if (_alertsChangedFrame > sinceFrame)
        {
            Json.Write(writer, "alerts", State.Alerts.Select(a => new AlertDto(a)));
            Json.Write(writer, "troubles", AlertFormatter.FormatErrors(State.ReceiverErrors, State.RulesError));
            if (State.Omitted.Count > 0)
            {
                Json.Write(writer, "omitted_groups", State.Omitted.Select(group => new OmittedAlertsDto(group)));
            }
        }

        if (_mutesChangedFrame > sinceFrame)
        {
            Json.Write(writer, "silences", State.Mutes.Select(s => new MuteDto(s)));
        }
    }
}
