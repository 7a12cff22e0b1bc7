using System.Formats.Asn1;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>The context-specific tag numbers of PDUs (RFC 3416, section 3).</summary>
internal enum SnmpPduType
{
    Get = 0,
    GetNext = 1,
    Response = 2,
    GetBulk = 5,
    Report = 8,
}

internal enum SnmpErrorStatus
{
    NoError = 0,
    TooBig = 1,
    NoSuchName = 2,
    GenErr = 5,
    NoAccess = 6,
    AuthorizationError = 16,
}

/// <param name="MaxRepetitions">The number of rows for GETBULK. Must be 0 for other types.</param>
internal sealed record SnmpRequest(SnmpPduType Type, IReadOnlyList<SnmpOid> Oids, int MaxRepetitions = 0)
{
    public void WriteTo(AsnWriter writer, int requestId)
    {
        using var pdu = writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, (int)Type));
        writer.WriteInteger(requestId);
        writer.WriteInteger(0);
        writer.WriteInteger(MaxRepetitions);
        using var variables = writer.PushSequence();
        foreach (var oid in Oids)
        {
            using var variable = writer.PushSequence();
            writer.WriteObjectIdentifier(oid.ToString());
            writer.WriteNull();
        }
    }
}

/// <param name="ErrorIndex">The one-based position of the variable that caused the error, or 0.</param>
internal sealed record SnmpPdu(SnmpPduType Type, int RequestId, SnmpErrorStatus Error, int ErrorIndex, List<SnmpVariable> Variables)
{
    private const int ConstructedContextTag = 0xA0;

    /// <exception cref="InvalidDataException">The PDU is malformed.</exception>
    public static SnmpPdu Read(ref BerReader reader)
    {
        var fields = new BerReader(reader.ReadElement(out var tag));
        var type = (SnmpPduType)(tag - ConstructedContextTag);
        if (!Enum.IsDefined(type))
        {
            throw new InvalidDataException("the PDU type is not supported");
        }

        var pdu = new SnmpPdu(type, fields.ReadInt32(), (SnmpErrorStatus)fields.ReadInt32(), fields.ReadInt32(), []);
        var variables = fields.ReadSequence();
        while (variables.HasData)
        {
            var variable = variables.ReadSequence();
            pdu.Variables.Add(new SnmpVariable(variable.ReadOid(), variable.ReadValue()));
        }

        return pdu;
    }
}
