using System.Formats.Asn1;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>The message format of SNMPv1 (RFC 1157) and SNMPv2c (RFC 1901).</summary>
internal sealed class CommunitySecurityModel(SnmpVersion version, string community) : ISnmpSecurityModel
{
    private readonly byte[] _community = Encoding.UTF8.GetBytes(community);

    public string TimeoutHint => "the address, SNMP version and community string (devices ignore requests with a wrong community)";

    public byte[] Encode(SnmpRequest request, int requestId)
    {
        var writer = new AsnWriter(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            writer.WriteInteger((int)version);
            writer.WriteOctetString(_community);
            request.WriteTo(writer, requestId);
        }

        return writer.Encode();
    }

    public SnmpPdu? Decode(ReadOnlySpan<byte> message, int requestId)
    {
        var fields = new BerReader(message).ReadSequence();
        if (fields.ReadInt32() != (int)version)
        {
            throw new InvalidDataException("the SNMP version does not match");
        }

        // The community is not compared, because some devices respond with a different one.
        fields.ReadOctetString();
        var pdu = SnmpPdu.Read(ref fields);
        if (pdu.RequestId != requestId)
        {
            return null;
        }

        if (pdu.Type == SnmpPduType.Response)
        {
            return pdu;
        }

        throw new InvalidDataException("the PDU is not a response");
    }
}
