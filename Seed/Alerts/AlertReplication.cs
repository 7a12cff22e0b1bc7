using Google.Protobuf.Reflection;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>Converts events of the book of alerts for the other seeds, and back.</summary>
internal static class AlertReplication
{
    private static readonly OneofDescriptor Step = AlertStep.Descriptor.Oneofs[0];

    public static AlertsSaid Of(IEnumerable<IMessage> events) => new() { Steps = { events.Select(StepOf) } };

    /// <summary>The events in another seed's message, without those of a newer version.</summary>
    public static IReadOnlyList<IMessage> EventsOf(AlertsSaid said) =>
        [.. said.Steps.Select(s => Step.Accessor.GetCaseFieldDescriptor(s)?.Accessor.GetValue(s)).OfType<IMessage>()];

    private static AlertStep StepOf(IMessage e)
    {
        var step = new AlertStep();
        Step.Fields.Single(f => f.MessageType == e.Descriptor).Accessor.SetValue(step, e);
        return step;
    }
}
