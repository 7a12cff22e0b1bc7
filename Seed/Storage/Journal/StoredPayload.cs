using System.Data.Common;

namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>A serialized event or snapshot.</summary>
internal sealed record StoredPayload(byte[] Bytes, string Manifest, int SerializerId)
{
    public static StoredPayload Create(ActorSystem system, object payload)
    {
        var serializer = system.Serialization.FindSerializerFor(payload);
        return new StoredPayload(
            serializer.ToBinary(payload), Akka.Serialization.Serialization.ManifestFor(serializer, payload), serializer.Identifier);
    }

    /// <summary>Deserializes a row whose first columns are the bytes, the manifest and the serializer ID.</summary>
    public static object Read(ActorSystem system, DbDataReader row) => row.IsDBNull(0) || row.IsDBNull(1) || row.IsDBNull(2)
        ? throw new InvalidDataException("a stored event or snapshot is incomplete")
        : system.Serialization.Deserialize(row.GetFieldValue<byte[]>(0), row.GetInt32(2), row.GetString(1));
}
