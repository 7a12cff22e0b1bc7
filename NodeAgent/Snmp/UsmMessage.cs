using System.Formats.Asn1;

namespace ClusterMonitor.NodeAgent.Snmp;

[Flags]
internal enum UsmFlags : byte
{
    None = 0,
    Authenticated = 1,
    Encrypted = 2,
    Reportable = 4,
}

/// <summary>An SNMPv3 message (RFC 3412, section 6) with the security parameters of RFC 3414, section 2.4.</summary>
internal ref struct UsmMessage
{
    private const int UserSecurityModelId = 3;

    public int Id { get; set; }

    public UsmFlags Flags { get; set; }

    public ReadOnlySpan<byte> EngineId { get; set; }

    public int EngineBoots { get; set; }

    /// <summary>Gets or sets the number of seconds since <see cref="EngineBoots"/> last changed.</summary>
    public int EngineTime { get; set; }

    public ReadOnlySpan<byte> User { get; set; }

    public ReadOnlySpan<byte> Mac { get; set; }

    public ReadOnlySpan<byte> Salt { get; set; }

    /// <summary>Gets or sets the encoded scoped PDU, or its ciphertext if the message is encrypted.</summary>
    public ReadOnlySpan<byte> Payload { get; set; }

    /// <summary>Returns a message whose spans refer to <paramref name="bytes"/>.</summary>
    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    public static UsmMessage Parse(ReadOnlySpan<byte> bytes)
    {
        var fields = new BerReader(bytes).ReadSequence();
        if (fields.ReadInt32() != (int)SnmpVersion.V3)
        {
            throw new InvalidDataException("the SNMP version does not match");
        }

        var header = fields.ReadSequence();
        var id = header.ReadInt32();
        header.ReadInt32(); // The maximum message size is at least 484 bytes. Larger requests shrink after a timeout.
        if (header.ReadOctetString() is not [var flags] || header.ReadInt32() != UserSecurityModelId)
        {
            throw new InvalidDataException("the SNMPv3 header is invalid");
        }

        var security = new BerReader(fields.ReadOctetString()).ReadSequence();
        return new UsmMessage
        {
            Id = id,
            Flags = (UsmFlags)flags,
            EngineId = security.ReadOctetString(),
            EngineBoots = security.ReadInt32(),
            EngineTime = security.ReadInt32(),
            User = security.ReadOctetString(),
            Mac = security.ReadOctetString(),
            Salt = security.ReadOctetString(),
            Payload = ((UsmFlags)flags).HasFlag(UsmFlags.Encrypted) ? fields.ReadOctetString() : fields.Remaining,
        };
    }

    /// <summary>Returns the position of <see cref="Mac"/> in the bytes that this message was parsed from.</summary>
    public readonly int GetMacOffset(ReadOnlySpan<byte> bytes)
    {
        bytes.Overlaps(Mac, out var offset);
        return offset;
    }

    public readonly byte[] Encode()
    {
        var writer = new AsnWriter(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            writer.WriteInteger((int)SnmpVersion.V3);
            using (writer.PushSequence())
            {
                writer.WriteInteger(Id);
                writer.WriteInteger(SnmpSession.MaxMessageBytes);
                writer.WriteOctetString([(byte)Flags]);
                writer.WriteInteger(UserSecurityModelId);
            }

            using (writer.PushOctetString())
            using (writer.PushSequence())
            {
                writer.WriteOctetString(EngineId);
                writer.WriteInteger(EngineBoots);
                writer.WriteInteger(EngineTime);
                writer.WriteOctetString(User);
                writer.WriteOctetString(Mac);
                writer.WriteOctetString(Salt);
            }

            if (Flags.HasFlag(UsmFlags.Encrypted))
            {
                writer.WriteOctetString(Payload);
            }
            else
            {
                writer.WriteEncodedValue(Payload);
            }
        }

        return writer.Encode();
    }
}
