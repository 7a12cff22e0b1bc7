namespace ClusterMonitor.Seed.Outputs;

/// <summary>A change of state, or a new state of an alert, that the other side is to confirm.</summary>
/// <param name="Subject">Node, service or alert. Events about one subject stay in order.</param>
/// <param name="Id">The same when it is sent again.</param>
/// <param name="Topic">Its words from general to particular: <c>node</c>, <c>down</c>, the name of the node.</param>
/// <param name="Json">As the HTTP API has it.</param>
/// <param name="Confirm">Marks it as confirmed.</param>
internal sealed record OutputEvent(
    long TimeMs, string Subject, string Id, ImmutableArray<string> Topic, byte[] Json, Func<OutputProgress, OutputProgress> Confirm)
{
    public static OutputEvent Of(string subject, StateChanged change, ChangeCheckpoint mark, bool isService)
    {
        var name = change.Name.Length > 0 ? change.Name : change.NodeId;
        var line = new EventLine(change.TimeMs, change.NodeId, name, change.From, change.To, change.Reason, Refused: false, isService);
        return new OutputEvent(
            change.TimeMs,
            subject,
            $"{subject}:{mark.TimeMs}:{mark.Count}",
            [isService ? "service" : "node", change.To.Word(), name],
            Encoding.UTF8.GetBytes(Client.Json.Text(new EventDto(line))),
            progress => progress with { Changes = progress.Changes.SetItem(subject, mark) });
    }

    public static OutputEvent Of(AlertInfo alert, AlertCheckpoint mark) => new(
        alert.ResolvedMs > 0 ? alert.ResolvedMs : alert.FiredMs,
        $"alert:{alert.Id}",
        $"alert:{alert.Id}:{mark.FiredMs}:{mark.Count}",
        ["alert", alert.State.Word(), alert.Severity.Word(), alert.Rule, alert.Node],
        Encoding.UTF8.GetBytes(Client.Json.Text(new AlertDto(alert))),
        progress => progress with { Alerts = progress.Alerts.SetItem(alert.Id, mark) });
}
