using Google.Protobuf.Reflection;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Converts alert events to and from the messages that replicate them to other seeds.</summary>
internal static class AlertReplicationMapper
{
    private static readonly OneofDescriptor EventOneofDescriptor = ReplicatedAlertEvent.Descriptor.Oneofs[0];

    public static AlertsUpdate ToMessage(IEnumerable<IMessage> events) => new() { Events = { events.Select(ToStep) } };

    /// <summary>Returns the events in a replication message, skipping unknown event types from newer versions.</summary>
    public static IReadOnlyList<IMessage> GetEvents(AlertsUpdate message) =>
        [.. message.Events.Select(s => EventOneofDescriptor.Accessor.GetCaseFieldDescriptor(s)?.Accessor.GetValue(s)).OfType<IMessage>()];

    private static ReplicatedAlertEvent ToStep(IMessage e)
    {
        var step = new ReplicatedAlertEvent();
        EventOneofDescriptor.Fields.Single(f => f.MessageType == e.Descriptor).Accessor.SetValue(step, e);
        return step;
    }
}
