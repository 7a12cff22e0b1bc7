namespace ClusterMonitor.Client;

internal enum StatusLevel
{
    Good,
    Warn,
    Bad,
}

/// <summary>
/// One sentence that answers whether everything is all right: what is worst, where, since when, and who takes care of it. The least
/// important part comes last, after a comma or a semicolon. Dashboard, <c>Tui frame</c> and browser show the same one.
/// </summary>
/// <param name="Text">The sentence, up to the time in it if there is one.</param>
/// <param name="SinceMs">A time that each reader sees in their own time zone, Unix milliseconds; 0: none.</param>
/// <param name="Rest">The sentence after that time.</param>
internal readonly record struct StatusSummary(StatusLevel Level, string Text, long SinceMs = 0, string Rest = "")
{
    /// <param name="alerts">Null: the fleet is shown as it was, and its alerts are not known.</param>
    public static StatusSummary Of(FleetState fleet, AlertListState? alerts) => Of(StatusSummaryInput.Of(fleet, alerts));

    public static StatusSummary Of(in StatusSummaryInput facts)
    {
        if (facts.Total == 0)
        {
            return new(StatusLevel.Good, "no node reports yet");
        }

        if (facts.Away > 0)
        {
            var (one, many) = facts.IsPast ? ("was", "were") : ("is", "are");
            var what = facts.One.Length > 0 ? $"{facts.One} {one} away" : $"{facts.Away} of {facts.Total} nodes {many} away";
            var where = facts.Where.Key is { } key ? $", all in {key} {facts.Where.Value}" : "";
            var on = !facts.HasAlerts ? "" : facts.Who.Length > 0 ? $"; {facts.Who} is on it" : "; nobody is on it";
            var others = Count(facts.Firing, "more alert fires", "more alerts fire");
            return new(StatusLevel.Bad, $"{what}{where}, since ", facts.SinceMs, on + others);
        }

        if (facts.Firing > 0)
        {
            return new(
                facts.IsCritical ? StatusLevel.Bad : StatusLevel.Warn,
                facts.Firing == 1 ? "1 alert fires; nobody is on it" : $"{facts.Firing} alerts fire; nobody is on them");
        }

        if (facts.Unknown > 0)
        {
            var have = facts.Unknown == 1 ? "has" : "have";
            return new(StatusLevel.Warn, $"{facts.Unknown} of {facts.Total} nodes {have} not been heard yet");
        }

        return new(
            facts.Suspect + facts.Acknowledged > 0 ? StatusLevel.Warn : StatusLevel.Good,
            Presence(facts)
                + Count(facts.Acknowledged, "alert is acknowledged", "alerts are acknowledged")
                + Count(facts.Silenced, "alert is silenced", "alerts are silenced")
                + Count(facts.Strangers, "has another release than the seed", "have another release than the seed"));
    }

    /// <summary>The whole sentence, with times as the clock's owner reads them.</summary>
    public string Say(Clock clock)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        return SinceMs > 0 ? $"{Text}{clock.Moment(SinceMs, buffer)}{Rest}" : Text;
    }

    /// <summary>"Well" needs a fleet without any alert; when alerts are unknown or muted, the sentence is only about presence.</summary>
    private static string Presence(in StatusSummaryInput facts)
    {
        var isWell = facts.HasAlerts && facts.Acknowledged + facts.Silenced == 0;
        var verb = facts.IsPast ? "were" : "are";
        return facts.Up < facts.Total ? $"{facts.Up} of {facts.Total} nodes {verb} up"
            : facts.Total == 1 ? isWell ? "all is well" : facts.IsPast ? "the only node was up" : "the only node is up"
            : $"all {facts.Total} nodes {verb} {(isWell ? "well" : "up")}";
    }

    private static string Count(int count, string one, string many) => count switch
    {
        0 => "",
        1 => $"; 1 {one}",
        _ => $"; {count} {many}",
    };
}

/// <summary>What a <see cref="StatusSummary"/> is made of. Comparing it is cheaper than making the sentence for each frame.</summary>
/// <param name="Away">Nodes that are down or unreachable.</param>
/// <param name="Unknown">Nodes that no seed has watched lately.</param>
/// <param name="Strangers">Nodes whose agent is of another release than the seed.</param>
internal readonly record struct StatusSummaryInput(int Total, int Up, int Away, int Suspect, int Unknown, int Strangers)
{
    /// <summary>The fleet is shown as it was: its alerts are not known.</summary>
    public bool IsPast { get; init; }

    /// <summary>The seed has sent its alerts.</summary>
    public bool HasAlerts { get; init; }

    /// <summary>The name of the only node that is away.</summary>
    public string One { get; init; } = "";

    /// <summary>A label that all absent nodes share.</summary>
    public (string? Key, string? Value) Where { get; init; }

    /// <summary>Time of the first absence, Unix milliseconds.</summary>
    public long SinceMs { get; init; }

    /// <summary>The person who acknowledged an alert about one of them; empty: nobody.</summary>
    public string Who { get; init; } = "";

    /// <summary>Critical alerts and warnings that nobody has acknowledged; without those about nodes that are away.</summary>
    public int Firing { get; init; }
    public bool IsCritical { get; init; }
    public int Acknowledged { get; init; }
    public int Silenced { get; init; }

    /// <param name="alerts">Null: the fleet is shown as it was.</param>
    public static StatusSummaryInput Of(FleetState fleet, AlertListState? alerts)
    {
        var tally = fleet.Tally;
        var facts = new StatusSummaryInput(
            fleet.Count,
            fleet.CountOf(AvailabilityState.AvailabilityUp),
            tally.Away,
            fleet.CountOf(AvailabilityState.AvailabilitySuspect),
            fleet.CountOf(AvailabilityState.AvailabilityUnknown),
            tally.Strangers)
        {
            IsPast = alerts is null,
            HasAlerts = alerts is { IsKnown: true },
            One = tally.One,
            Where = tally.Where,
            SinceMs = tally.SinceMs,
        };
        return alerts is not { IsKnown: true, Counts: var counts } ? facts
            : tally.Away > 0 ? WithOthers(facts, fleet, alerts)
            : facts with
            {
                Firing = AlertFormatter.Firing(counts),
                IsCritical = counts.Critical > 0,
                Acknowledged = counts.Acknowledged,
                Silenced = counts.Silenced,
            };
    }

    /// <summary>While nodes are away, alerts about them are no further news.</summary>
    private static StatusSummaryInput WithOthers(in StatusSummaryInput facts, FleetState fleet, AlertListState alerts)
    {
        var who = "";
        var others = 0;
        foreach (var alert in alerts.Alerts)
        {
            if (alert.State != AlertState.Firing)
            {
                continue;
            }

            if (fleet.Find(alert.NodeId) is { IsAway: true })
            {
                who = who.Length == 0 ? alert.Acknowledged?.Who ?? "" : who;
            }
            else if (alert.Severity >= Severity.Warning && AlertListState.ShelfOf(alert) == AlertCategory.Firing)
            {
                others++;
            }
        }

        return facts with { Who = who, Firing = others };
    }
}
