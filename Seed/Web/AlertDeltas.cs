using System.Text.Json;

namespace ClusterMonitor.Seed.Web;

/// <summary>The alerts for pages. Each part has the number of the frame in which it last changed, so a page is sent only news.</summary>
internal sealed class AlertDeltas
{
    private long _alertsIn;
    private long _silencesIn;
    private string _problem = "";

    /// <summary>All alerts; empty until the seed has sent them.</summary>
    public AlertListState Board { get; private set; } = new();

    /// <summary>Takes the seed's answer to <see cref="AlertListState.Pull"/>.</summary>
    /// <param name="frame">The number that what changed gets.</param>
    public void Take(object answer, long frame)
    {
        if (answer is not AlertsFrame changes)
        {
            _problem = answer is QueryRefused no ? no.Text : "the seed does not send its alerts at the moment";
            Board = new AlertListState();
            return;
        }

        var isNew = !Board.IsKnown;
        var troubles = Board.Troubles;
        var rules = Board.RulesProblem;
        var silences = Board.Silences;
        if (!Board.Apply(changes))
        {
            return;
        }

        if (isNew || changes.Alerts.Count + changes.Removed.Count > 0
            || rules != Board.RulesProblem || !troubles.SequenceEqual(Board.Troubles))
        {
            _alertsIn = frame;
        }

        if (isNew || !silences.SequenceEqual(Board.Silences))
        {
            _silencesIn = frame;
        }
    }

    /// <summary>Writes the parts that changed since a frame, into an object that is begun.</summary>
    /// <param name="known">The frame that a page has; 0: none.</param>
    public void Write(Utf8JsonWriter json, long known)
    {
        if (!Board.IsKnown)
        {
            json.WriteString("error", _problem);
            return;
        }

        if (_alertsIn > known)
        {
            Json.Write(json, "alerts", Board.Alerts.Select(a => new AlertDto(a)));
            Json.Write(json, "troubles", AlertFormatter.Troubles(Board.Troubles, Board.RulesProblem));
        }

        if (_silencesIn > known)
        {
            Json.Write(json, "silences", Board.Silences.Select(s => new SilenceDto(s)));
        }
    }
}
