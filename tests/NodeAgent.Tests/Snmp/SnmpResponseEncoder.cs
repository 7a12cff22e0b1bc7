using System.Formats.Asn1;
using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

/// <summary>Encodes the messages that a device sends, using System.Formats.Asn1 as an independent implementation of BER.</summary>
internal static class SnmpResponseEncoder
{
    public static byte[] Encode(SnmpPdu pdu, SnmpVersion version = SnmpVersion.V2c)
    {
        var writer = new AsnWriter(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            writer.WriteInteger((int)version);
            writer.WriteOctetString("public"u8);
            WritePdu(writer, pdu);
        }

        return writer.Encode();
    }

    public static byte[] EncodeV3(SnmpPdu pdu, byte[] engineId, UsmFlags flags, UsmKeys keys, int boots = 1, int time = 100)
    {
        var writer = new AsnWriter(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            writer.WriteOctetString(engineId);
            writer.WriteOctetString([]);
            WritePdu(writer, pdu);
        }

        var salt = new byte[UsmKeys.SaltBytes];
        var bytes = new UsmMessage
        {
            Id = pdu.RequestId,
            Flags = flags,
            EngineId = engineId,
            EngineBoots = boots,
            EngineTime = time,
            Mac = new byte[keys.MacBytes],
            Salt = salt,
            Payload = flags.HasFlag(UsmFlags.Encrypted) ? keys.Encrypt(writer.Encode(), boots, time, salt) : writer.Encode(),
        }.Encode();
        keys.Sign(bytes, UsmMessage.Parse(bytes).GetMacOffset(bytes));
        return bytes;
    }

    private static void WritePdu(AsnWriter writer, SnmpPdu pdu)
    {
        using var fields = writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, (int)pdu.Type));
        writer.WriteInteger(pdu.RequestId);
        writer.WriteInteger((int)pdu.Error);
        writer.WriteInteger(pdu.ErrorIndex);
        using var variables = writer.PushSequence();
        foreach (var (oid, value) in pdu.Variables)
        {
            using var variable = writer.PushSequence();
            writer.WriteObjectIdentifier(oid.ToString());
            var tag = Asn1Tag.Decode([(byte)value.Type], out _);
            if (value.Bytes is not null)
            {
                writer.WriteOctetString(value.Bytes, tag);
            }
            else if (value.Type == SnmpType.ObjectIdentifier)
            {
                writer.WriteObjectIdentifier(value.Oid.ToString());
            }
            else if (value.Type == SnmpType.Integer)
            {
                writer.WriteInteger((long)value.Bits);
            }
            else
            {
                writer.WriteInteger(value.Bits, tag);
            }
        }
    }
}
