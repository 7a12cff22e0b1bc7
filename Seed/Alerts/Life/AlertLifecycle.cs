using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Life;

/// <summary>
/// Turns findings and operators' commands into events for the journal. Only an alert that has fired can end, and it fires only
/// once while it is open, as each event is made from the book and applied to it at once. Pure.
/// </summary>
/// <param name="book">The alerts; every event is applied to it at once.</param>
internal sealed class AlertLifecycle(AlertsState book)
{
    /// <summary>The attribute that names the receiver, of an alert about one.</summary>
    public const string Receiver = "receiver";

    private List<IMessage> _events = [];

    /// <summary>Events since it was last asked: in the book already, to be journalled in this order.</summary>
    public IReadOnlyList<IMessage> Take()
    {
        var taken = _events;
        _events = [];
        return taken;
    }

    public void Found(ConditionResult finding, FlappingConfig flapping, ClockReading now)
    {
        var alert = book.Find(finding.Progress.Key);
        switch (finding.Step)
        {
            case ConditionStep.Fired when alert is null:
                Fire(finding, flapping, now);
                break;
            case ConditionStep.Fired or ConditionStep.Confirmed when alert is not null:
                Change(alert, now, AlertState.Firing, finding.Text, finding.Progress.Value);
                break;
            case ConditionStep.Lost when alert is { State: AlertState.Firing }:
                Change(alert, now, AlertState.Unknown);
                break;
            case ConditionStep.Gone when alert is not null:
                End(alert, finding.Why, now);
                break;
            case ConditionStep.Cleared when alert is not null:
                var repair = book.RepairOf(alert.Id) is { ExitCode: 0, EndedMs: > 0 } r ? $" (after {r.Verb} of {r.Target})" : "";
                Change(alert, now, AlertState.Resolved, finding.Text + repair, finding.Progress.Value, finding.Why);
                break;
        }
    }

    /// <summary>The alert about a receiver that can't be reached. No rule of the file is about that.</summary>
    public static AlertKey BrokenKey(string receiver) => new(Rule.ReceiverBroken, AlertKey.SeedNode, $"{Receiver}={receiver}");

    public void Break(string receiver, string error, long sinceMs, ClockReading now)
    {
        var key = BrokenKey(receiver);
        var text = $"receiver {receiver} can't be reached: {error}";
        if (book.Find(key) is not { } open)
        {
            var alert = new AlertInfo
            {
                Rule = key.Rule,
                NodeId = key.NodeId,
                Node = key.NodeId,
                Instance = key.Instance,
                Severity = Severity.Critical,
                State = AlertState.Firing,
                Text = text,
                SinceMs = sinceMs,
                Attributes = { [Receiver] = receiver },
            };
            Fire(alert, double.NaN, now);
        }
        else if (open.Text != text)
        {
            Change(open, now, open.State, text, double.NaN);
        }
    }

    /// <summary>An alert is over for another reason than its condition.</summary>
    /// <param name="why">A clause that can follow the name of the node or receiver.</param>
    public void End(AlertInfo alert, string why, ClockReading now)
    {
        var subject = alert.Attributes.TryGetValue(Receiver, out var receiver) ? $"receiver {receiver}" : alert.Node;
        Change(alert, now, AlertState.Resolved, $"{subject}: {why}", alert.Value, why);
    }

    /// <summary>Adds something to the text of an alert.</summary>
    public void Remark(AlertInfo alert, string remark, ClockReading now) => Change(alert, now, alert.State, alert.Text + remark, alert.Value);

    /// <summary>Time has passed. True when a silence ended with it.</summary>
    public bool Pass(ClockReading now)
    {
        book.Tidy();
        var over = book.Silences.Values.Where(s => s.IsOver(now)).ToList();
        foreach (var silence in over)
        {
            // Written down, as by another clock after a restart its time might not be over.
            Do(new SilenceChanged { Silence = silence.Info, Ended = Word("", "its time is over", now) }, now);
        }

        foreach (var reset in book.Silences.Values.Select(s => s.Reset(now)).OfType<SilenceInfo>().ToList())
        {
            Do(new SilenceChanged { Silence = reset }, now);
        }

        return over.Count > 0;
    }

    /// <summary>Applies an event that was decided elsewhere: notifications.</summary>
    public void Do(IMessage e, ClockReading now)
    {
        book.Apply(e, now);
        _events.Add(e);
    }

    public IMessage Acknowledge(AckAlert ack, ClockReading now)
    {
        var incident = book.Incidents.GetValueOrDefault(ack.Id);
        List<AlertInfo> alerts = incident is null
            ? book.Open.TryGetValue(ack.Id, out var one) ? [one] : []
            : [.. incident.Alerts.Select(id => book.Open.GetValueOrDefault(id)).OfType<AlertInfo>()];
        if (alerts.Count == 0)
        {
            return Refused(incident is not null ? $"all of {ack.Id} is over"
                : book.Find(ack.Id) is { } over ? $"{ack.Id} is over: {over.Ended}"
                : $"there is no alert \"{ack.Id}\": Tui alerts lists them");
        }

        alerts.RemoveAll(a => ack.Undo && a.Acknowledged is null);
        if (alerts.Count == 0)
        {
            return Refused($"nobody has acknowledged {ack.Id}");
        }

        foreach (var alert in alerts)
        {
            Do(new AlertAcknowledged { Id = alert.Id, Word = Word(ack.Who, ack.Why, now), Undone = ack.Undo }, now);
        }

        var what = alerts is [var only] ? $"{only.Id} is" : $"{alerts.Count} alerts are";
        return new OperatorDone { Text = ack.Undo ? $"{what} no longer acknowledged" : $"{what} acknowledged: {alerts[0].Text}" };
    }

    public IMessage Silence(SetSilence set, ClockReading now)
    {
        if (set.ForMs is <= 0 or > 366L * 86_400_000)
        {
            return Refused("a silence lasts up to 366 days", QueryRefusal.BadRange);
        }

        if (set.Rule.Length + set.Node.Length + set.AlertId.Length + set.Labels.Count == 0)
        {
            return Refused("name what to silence: a rule, a node, labels, or one alert");
        }

        if (set.AlertId.Length > 0 && !book.Open.ContainsKey(set.AlertId))
        {
            return Refused($"there is no open alert \"{set.AlertId}\": Tui alerts lists them");
        }

        var silence = new SilenceInfo
        {
            Id = $"s{book.LastSilence + 1}",
            Rule = set.Rule,
            Node = set.Node,
            AlertId = set.AlertId,
            FromMs = now.WallMs,
            UntilMs = now.WallMs + set.ForMs,
            Set = Word(set.Who, set.Why, now),
        };
        silence.Labels.Add(set.Labels);
        Do(new SilenceChanged { Silence = silence }, now);
        return new OperatorDone
        {
            Text = $"{Life.Silence.Say(silence)} is silenced until {TimestampFormat.Time(silence.UntilMs)} UTC ({silence.Id})",
        };
    }

    public IMessage Unsilence(EndSilence end, ClockReading now)
    {
        if (!book.Silences.TryGetValue(end.Id, out var silence))
        {
            return Refused($"there is no silence \"{end.Id}\": Tui alerts lists them");
        }

        Do(new SilenceChanged { Silence = silence.Info, Ended = Word(end.Who, "", now) }, now);
        return new OperatorDone { Text = $"{Life.Silence.Say(silence.Info)} is no longer silenced" };
    }

    private static QueryRefused Refused(string text, QueryRefusal reason = QueryRefusal.Unspecified) =>
        new() { Reason = reason, Text = text };

    private static AlertWord Word(string who, string why, ClockReading now) => new() { Who = who, Why = why, TimeMs = now.WallMs };

    private void Fire(ConditionResult finding, FlappingConfig flapping, ClockReading now)
    {
        var progress = finding.Progress;
        var rule = finding.Progress.Rule;
        var since = Math.Min(now.WallMs, now.WallOf(finding.SinceMonoMs - rule.ForMs));
        var alert = finding.ToAlert(AlertState.Firing, since);
        var times = book.Fires.Since(progress.Key, now.WallMs - flapping.WithinMs) + 1;
        if (times >= flapping.Fires)
        {
            alert.Flapping = true;
            alert.Text += $" (it flaps: {times} times in {Durations.Say(flapping.WithinMs)})";
            progress.CalmMs = flapping.CalmMs;
        }

        Fire(alert, progress.Value, now);
    }

    private void Fire(AlertInfo alert, double value, ClockReading now)
    {
        alert.Id = $"a{book.LastAlert + 1}";
        alert.Value = value;
        alert.FiredMs = now.WallMs;
        Do(new AlertFired { Alert = alert }, now);
    }

    private void Change(
        AlertInfo alert, ClockReading now, AlertState state, string text = "", double value = double.NaN, string ended = "") => Do(
        new AlertChanged
        {
            Id = alert.Id,
            TimeMs = now.WallMs,
            State = state,
            Text = text,
            Value = value,
            Ended = ended,
            Flapping = alert.Flapping,
        },
        now);
}
