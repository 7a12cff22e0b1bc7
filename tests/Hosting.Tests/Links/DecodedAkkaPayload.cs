using System.Reflection;
using Google.Protobuf;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>A payload decoded with Akka.NET's internal parsers, which are accessed through reflection.</summary>
/// <param name="Command">The control command, such as "Associate" or "Heartbeat", or null for a message.</param>
/// <param name="Origin">The host and port that sent the handshake.</param>
/// <param name="Recipient">The recipient path, followed by the elements of any actor selection.</param>
/// <param name="Sender">The sender path, or null if there is no sender.</param>
/// <param name="SerializerId">The serializer ID, or 0 if the payload contains no message.</param>
internal sealed record DecodedAkkaPayload(
    string? Command,
    string? Origin,
    string? Recipient,
    string? Sender,
    int SerializerId,
    string Manifest,
    byte[] Bytes)
{
    private const string RemoteProtoNamespace = "Akka.Remote.Serialization.Proto.Msg.";

    /// <summary>A short label for the payload type, such as "5 HB", "16 PP", "1" (no manifest), "Associate" or "ack".</summary>
    public string Kind => Command ?? (SerializerId == 0 ? "ack" : $"{SerializerId} {Manifest.Split(',')[0].Split('.')[^1]}".TrimEnd());

    /// <exception cref="InvalidProtocolBufferException">Akka.NET cannot parse the payload.</exception>
    public static DecodedAkkaPayload Decode(ReadOnlyMemory<byte> payload)
    {
        var pdu = Parse("AkkaProtocolMessage", payload.Span);
        if (GetPropertyValue(pdu, "Instruction") is { } instruction)
        {
            var origin = GetPropertyValue(instruction, "HandshakeInfo") is { } handshake ? GetPropertyValue(handshake, "Origin") : null;
            return new DecodedAkkaPayload(
                $"{GetPropertyValue(instruction, "CommandType")}", origin is null ? null : FormatAddress(origin), null, null, 0, "", []);
        }

        var container = Parse("AckAndEnvelopeContainer", ((ByteString)GetPropertyValue(pdu, "Payload")!).Span);
        if (GetPropertyValue(container, "Envelope") is not { } envelope)
        {
            return new DecodedAkkaPayload(null, null, null, null, 0, "", []);
        }

        var recipient = GetPropertyValue(envelope, "Recipient") is { } to ? (string)GetPropertyValue(to, "Path")! : "";
        var message = GetPropertyValue(envelope, "Message");
        if (message is not null && (int)GetPropertyValue(message, "SerializerId")! == 6)
        {
            var selection = Parse("SelectionEnvelope", GetMessageBytes(message));
            recipient = recipient.TrimEnd('/')
                + string.Concat(((System.Collections.IEnumerable)GetPropertyValue(selection, "Pattern")!)
                    .Cast<object>()
                    .Select(p => $"/{GetPropertyValue(p, "Type")}:{GetPropertyValue(p, "Matcher")}"));
            message = GetPropertyValue(selection, "Payload");
        }

        return new DecodedAkkaPayload(
            null,
            null,
            recipient.Replace("ChildName:", "", StringComparison.Ordinal),
            GetPropertyValue(envelope, "Sender") is { } from ? (string)GetPropertyValue(from, "Path")! : null,
            message is null ? -1 : (int)GetPropertyValue(message, "SerializerId")!,
            message is null ? "" : ((ByteString)GetPropertyValue(message, "MessageManifest")!).ToStringUtf8(),
            message is null ? [] : GetMessageBytes(message));
    }

    /// <summary>
    /// Returns the first member address in a cluster message, or null if the message has none or its type is not supported.
    /// </summary>
    public static string? GetMemberAddress(DecodedAkkaPayload decoded)
    {
        var (type, path) = decoded.Manifest switch
        {
            "HB" => ("Heartbeat", new[] { "From" }),
            "HBR" => ("HeartBeatResponse", ["From", "Address"]),
            "Akka.Cluster.GossipStatus, Akka.Cluster" => ("GossipStatus", ["From", "Address"]),
            "Akka.Cluster.GossipEnvelope, Akka.Cluster" => ("GossipEnvelope", ["From", "Address"]),
            "Akka.Cluster.InternalClusterAction+Join, Akka.Cluster" => ("Join", ["Node", "Address"]),
            "Akka.Cluster.InternalClusterAction+ExitingConfirmed, Akka.Cluster" => ("UniqueAddress", ["Address"]),
            _ => ("", []),
        };
        object? current = type.Length == 0
            ? null
            : Parse(type, decoded.Bytes, typeof(Akka.Cluster.Cluster).Assembly, "Akka.Cluster.Serialization.Proto.Msg.");
        current = path.Aggregate(current, (o, name) => o is null ? null : GetPropertyValue(o, name));
        return current is null ? null : FormatAddress(current);
    }

    /// <summary>Parses the bytes as the named Akka.Remote protobuf type.</summary>
    public static object Parse(string typeName, ReadOnlySpan<byte> bytes) =>
        Parse(typeName, bytes, typeof(RemoteTransport).Assembly, RemoteProtoNamespace);

    public static object? GetPropertyValue(object message, string propertyName) =>
        message.GetType().GetProperty(propertyName, BindingFlags.Public | BindingFlags.Instance)!.GetValue(message);

    private static object Parse(string typeName, ReadOnlySpan<byte> bytes, Assembly assembly, string prefix) =>
        ((MessageParser)assembly.GetType(prefix + typeName, throwOnError: true)!.GetProperty("Parser")!.GetValue(null)!).ParseFrom(bytes);

    private static byte[] GetMessageBytes(object payload) => ((ByteString)GetPropertyValue(payload, "Message")!).ToByteArray();

    private static string FormatAddress(object data) => $"{GetPropertyValue(data, "Hostname")}:{GetPropertyValue(data, "Port")}";
}
