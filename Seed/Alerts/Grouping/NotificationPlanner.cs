using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Alerts.Grouping;

/// <summary>
/// Decides which receiver gets which notification, and when: alerts that start together become an incident, and each receiver gets a
/// message about an incident once, about alerts that join it after the interval, a reminder after the repeat interval while nobody has
/// acknowledged, and its end if it got its start. Decides by the book alone, except for the time that a group has been gathering. Pure.
/// </summary>
internal sealed class NotificationPlanner(AlertsState book, AlertLifecycle life)
{
    private const long LookAgainMs = 15_000;

    private readonly Dictionary<string, long> _gathering = new(StringComparer.Ordinal);

    /// <summary>Latest time of the next planning, steady clock.</summary>
    public long NextMs { get; private set; } = long.MaxValue;

    public void Plan(AlertSuppressions situation, ClockReading now)
    {
        NextMs = situation.NextRepairMs is var wait and < long.MaxValue ? now.MonoMs + wait : long.MaxValue;
        Gather(situation, now);
        foreach (var incident in book.Incidents.Values.ToList())
        {
            Tell(incident, situation, now);
        }

        foreach (var receiver in book.Held.Keys.ToList())
        {
            TellHeld(receiver, situation, now);
        }
    }

    /// <summary>
    /// When quiet hours are over, a receiver is told of each incident that lasts, and in one message of all that came and went.
    /// On-call services get no such summary: they have no open alert to show it on.
    /// </summary>
    private void TellHeld(string receiver, AlertSuppressions situation, ClockReading now)
    {
        if (situation.Rules.Quiet.TryGetValue(receiver, out var quiet) && quiet.Hold(Severity.Info, now.WallMs))
        {
            Wake(now.MonoMs + LookAgainMs);
            return;
        }

        var over = book.Held[receiver].Select(book.Find).OfType<AlertInfo>().Where(a => a.State == AlertState.Resolved).ToList();
        if (over.Count > 0 && situation.Rules.Receivers.ContainsKey(receiver) && !TracksIncidents(receiver, situation))
        {
            var severity = over.Max(a => a.Severity);
            life.Do(
                new PagePlanned
                {
                    Key = $"quiet-{now.WallMs:x}/{receiver}/1",
                    Receiver = receiver,
                    Kind = (int)NotificationKind.Resolved,
                    TimeMs = now.WallMs,
                    Severity = severity,
                    Title = $"{NotificationBuilder.Title(NotificationKind.Resolved, severity, over)} (in quiet hours)",
                    Alerts = { over.OrderBy(a => a.FiredMs).Select(a => a.Id) },
                },
                now);
        }

        life.Do(new PageHeld { Receiver = receiver }, now);
    }

    private void Gather(AlertSuppressions situation, ClockReading now)
    {
        var groups = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var alert in book.Open.Values.Where(situation.Speaks))
        {
            foreach (var destination in Router.Of(alert, situation.Rules).Where(d => !Belongs(alert, d)))
            {
                if (!groups.TryGetValue(destination.Group, out var alerts))
                {
                    groups.Add(destination.Group, alerts = []);
                }

                alerts.Add(alert.Id);
            }
        }

        foreach (var gone in _gathering.Keys.Where(g => !groups.ContainsKey(g)).ToList())
        {
            _gathering.Remove(gone);
        }

        foreach (var (group, alerts) in groups)
        {
            _gathering.TryAdd(group, now.MonoMs);
            var ready = ReadyMs(group, _gathering[group], situation);
            if (now.MonoMs < ready)
            {
                Wake(ready);
                continue;
            }

            _gathering.Remove(group);
            var joined = new IncidentJoined
            {
                Id = Running(group, situation, now) ?? $"i{book.LastIncident + 1}",
                Group = group,
                TimeMs = now.WallMs,
            };
            joined.Alerts.Add(alerts);
            life.Do(joined, now);
        }
    }

    /// <summary>Others of the group that would fire soon are waited for.</summary>
    private static long ReadyMs(string group, long firstMs, AlertSuppressions situation)
    {
        var plan = situation.Rules.Grouping;
        var ready = firstMs + plan.WaitMs;
        foreach (var (alert, dueMs) in situation.Pending)
        {
            // A little more than its time: it fires with the next look at the clock.
            var due = Math.Min(dueMs + plan.WaitMs, firstMs + Math.Max(plan.WaitMs, plan.GatherMs));
            if (due > ready && dueMs <= firstMs + plan.GatherMs && Router.Of(alert, situation.Rules).Any(d => d.Group == group))
            {
                ready = due;
            }
        }

        return ready;
    }

    /// <summary>The incident of a group that new alerts still join: no message about it was sent yet, or only just.</summary>
    private string? Running(string group, AlertSuppressions situation, ClockReading now) => book.Incidents.Values
        .Where(i => i.Group == group && (i.LastToldMonoMs is not { } last || now.MonoMs - last < situation.Rules.Grouping.IntervalMs))
        .MaxBy(i => i.OpenedMonoMs)?.Id;

    private bool Belongs(AlertInfo alert, Destination destination) => book.IncidentsOf(alert.Id)
        .Any(i => i.Group == destination.Group
            || destination.Steps[0].Receivers.Any(r => i.Receivers.TryGetValue(r, out var told) && told.Alerts.Contains(alert.Id)));

    private void Tell(AlertIncident incident, AlertSuppressions situation, ClockReading now)
    {
        var open = incident.Alerts.Select(id => book.Open.GetValueOrDefault(id)).OfType<AlertInfo>().ToList();
        if (open.Count == 0)
        {
            TellEnd(incident, situation, now);
            return;
        }

        var speaking = open.Where(situation.Speaks).ToList();
        if (speaking.Count == 0)
        {
            return;
        }

        // Receivers may have been added or renamed since: then the route counts that leads to somebody who got the first message.
        var destinations = Router.Of(speaking[0], situation.Rules).ToList();
        var destination = destinations.Find(d => d.Group == incident.Group)
            ?? destinations.Find(d => d.Steps[0].Receivers.Any(incident.Receivers.ContainsKey));
        for (var step = 0; step < destination?.Steps.Length; step++)
        {
            var due = incident.OpenedMonoMs + destination.Steps[step].AfterMs;
            if (step > 0 && now.MonoMs < due)
            {
                Wake(due);
                break;
            }

            // A receiver that was added to the first step hears of alerts that start from now on.
            foreach (var receiver in destination.Steps[step].Receivers.Where(r => step > 0 || destination.Group == incident.Group
                || incident.Receivers.ContainsKey(r)))
            {
                Tell(incident, receiver, step, speaking, destination.RepeatMs, situation, now);
            }
        }
    }

    private void Tell(
        AlertIncident incident, string receiver, int step, List<AlertInfo> speaking, long repeatMs, AlertSuppressions situation, ClockReading now)
    {
        var told = incident.Receivers.GetValueOrDefault(receiver);
        var news = told is null ? speaking : speaking.Where(a => !told.Alerts.Contains(a.Id)).ToList();
        if (told is null)
        {
            Plan(incident, receiver, step == 0 ? NotificationKind.Firing : NotificationKind.Escalation, step, speaking, situation, now);
        }
        else if (news.Count > 0)
        {
            if (now.MonoMs < told.MonoMs + situation.Rules.Grouping.IntervalMs)
            {
                Wake(told.MonoMs + situation.Rules.Grouping.IntervalMs);
            }
            else
            {
                // An on-call service replaces the text of its alert, so it needs the earlier alerts too.
                var alerts = TracksIncidents(receiver, situation) ? speaking : news;
                Plan(incident, receiver, NotificationKind.Firing, step, alerts, situation, now);
            }
        }
        else if (repeatMs > 0)
        {
            if (now.MonoMs < told.MonoMs + repeatMs)
            {
                Wake(told.MonoMs + repeatMs);
            }
            else
            {
                Plan(incident, receiver, NotificationKind.Reminder, step, speaking, situation, now);
            }
        }
    }

    private void TellEnd(AlertIncident incident, AlertSuppressions situation, ClockReading now)
    {
        foreach (var (receiver, told) in incident.Receivers.Where(r => r.Value.Kind != NotificationKind.Resolved).ToList())
        {
            if (situation.Rules.Receivers.ContainsKey(receiver))
            {
                Plan(
                    incident,
                    receiver,
                    NotificationKind.Resolved,
                    told.Step,
                    [.. told.Alerts.Select(book.Find).OfType<AlertInfo>()],
                    situation,
                    now);
            }
            else
            {
                incident.Forget(receiver);
            }
        }
    }

    private void Plan(
        AlertIncident incident, string receiver, NotificationKind kind, int step, List<AlertInfo> alerts, AlertSuppressions situation, ClockReading now)
    {
        var severity = alerts.Count == 0 ? Severity.Info : alerts.Max(a => a.Severity);

        // An alert that stays open in an on-call service would go on escalating during quiet hours.
        var closesAlert = kind == NotificationKind.Resolved && TracksIncidents(receiver, situation);
        if (!closesAlert && situation.Rules.Quiet.TryGetValue(receiver, out var quiet) && quiet.Hold(severity, now.WallMs))
        {
            Wake(now.MonoMs + LookAgainMs);
            var told = incident.Receivers.GetValueOrDefault(receiver)?.Alerts ?? ImmutableHashSet<string>.Empty;
            var held = alerts.Select(a => a.Id).Except(told).Except(book.Held.GetValueOrDefault(receiver) ?? []).ToList();
            if (held.Count > 0)
            {
                life.Do(new PageHeld { Receiver = receiver, Alerts = { held } }, now);
            }

            return;
        }

        var notification = new PagePlanned
        {
            Key = incident.NextKey(receiver),
            Receiver = receiver,
            Kind = (int)kind,
            Incident = incident.Id,
            TimeMs = now.WallMs,
            Step = step,
            Severity = severity,
            Title = NotificationBuilder.Title(kind, severity, alerts),
            FirstMessage = incident.Receivers.GetValueOrDefault(receiver)?.FirstMessage ?? "",
            EarlierSeverities = { incident.Receivers.GetValueOrDefault(receiver)?.Severities ?? [] },
        };
        notification.Alerts.Add(alerts.Select(a => a.Id));
        life.Do(notification, now);
    }

    private static bool TracksIncidents(string receiver, AlertSuppressions situation) =>
        situation.Rules.Channels.ByName.GetValueOrDefault(receiver) is { Channel.TracksIncidents: true };

    private void Wake(long monoMs) => NextMs = Math.Min(NextMs, monoMs);
}
