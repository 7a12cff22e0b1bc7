namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>Applies new events to the state immediately, and collects their messages for the journal.</summary>
internal sealed class AlertEventLog(AlertsState state)
{
    private List<IMessage> _messages = [];

    /// <summary>The number of messages that <see cref="Drain"/> would return.</summary>
    public int Count => _messages.Count;

    public void Emit(IMessage e, ClockReading now) => Add(AlertEventMapper.ToMessage(e), now);

    public void Emit(DeliveryEvent e, ClockReading now) => Add(AlertEventMapper.ToMessage(e), now);

    /// <summary>Returns the messages since the previous call, which must be journaled in order.</summary>
    public IReadOnlyList<IMessage> Drain()
    {
        var messages = _messages;
        _messages = [];
        return messages;
    }

    /// <summary>Applies the message instead of the event, so that a replay of the journal produces the same state.</summary>
    private void Add(IMessage message, ClockReading now)
    {
        state.Apply(message, now);
        _messages.Add(message);
    }
}
