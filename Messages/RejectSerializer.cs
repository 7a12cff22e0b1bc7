using System.Runtime.Serialization;

namespace ClusterMonitor.Messages;

/// <summary>
/// A serializer that always throws. It is bound to <c>object</c> so that an unregistered message type fails with a clear error. It also
/// replaces Akka's JSON serializer, which would instantiate any type named in the payload.
/// </summary>
internal sealed class RejectSerializer : Serializer
{
    public RejectSerializer(ExtendedActorSystem system)
        : base(system)
    {
    }

    /// <summary>Akka requires this constructor for the serializer registered as <c>json</c>.</summary>
    public RejectSerializer(ExtendedActorSystem system, Config settings)
        : this(system) => _ = settings;

    /// <inheritdoc/>
    public override int Identifier => 4054;

    /// <inheritdoc/>
    public override bool IncludeManifest => false;

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => throw new NotSupportedException(
        $"{obj.GetType()} is not registered in {nameof(MonitorSerializer)} and cannot be sent to another process or persisted");

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException($"serializer {Identifier} does not support deserialization");
}
