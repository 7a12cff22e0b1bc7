namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <summary>A state change or alert update that must be confirmed by the destination.</summary>
/// <param name="Subject">The node, check or alert. Events with the same subject are delivered in order.</param>
/// <param name="Id">An identifier that remains the same across retries.</param>
/// <param name="Topic">The topic segments from general to specific, for example <c>node</c>, <c>down</c> and the node name.</param>
/// <param name="Json">The payload, in the same format as the HTTP API.</param>
/// <param name="Confirm">Returns the output progress with this event marked as confirmed.</param>
internal sealed record OutputEvent(
    long TimeMs, string Subject, string Id, ImmutableArray<string> Topic, byte[] Json, Func<OutputProgress, OutputProgress> Confirm)
{
    public static OutputEvent Create(string subject, StateChanged change, ChangeCheckpoint checkpoint, bool isCheck)
    {
        var name = change.Name.Length > 0 ? change.Name : change.NodeId;
        var entry = new EventLine(change.TimeMs, change.NodeId, name, change.From, change.To, change.Reason, IsRejected: false, isCheck);
        return new OutputEvent(
            change.TimeMs,
            subject,
            $"{subject}:{checkpoint.TimeMs}:{checkpoint.Count}",
            [isCheck ? "service" : "node", change.To.ToName(), name],
            Encoding.UTF8.GetBytes(Client.Dtos.Json.Serialize(new EventDto(entry))),
            progress => progress with { Changes = progress.Changes.SetItem(subject, checkpoint) });
    }

    public static OutputEvent Create(AlertInfo alert, AlertCheckpoint checkpoint) => new(
        alert.ResolvedMs > 0 ? alert.ResolvedMs : alert.FiredMs,
        $"alert:{alert.Id}",
        $"alert:{alert.Id}:{checkpoint.FiredMs}:{checkpoint.Count}",
        ["alert", alert.State.ToName(), alert.Severity.ToName(), alert.Rule, alert.Node],
        Encoding.UTF8.GetBytes(Client.Dtos.Json.Serialize(new AlertDto(alert))),
        progress => progress with { Alerts = progress.Alerts.SetItem(alert.Id, checkpoint) });
}
