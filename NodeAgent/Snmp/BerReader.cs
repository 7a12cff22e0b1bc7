namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>
/// Reads the subset of BER that SNMP uses (RFC 3417, section 8). System.Formats.Asn1 is too strict for this purpose: devices send integers
/// with redundant leading bytes and unsigned values without a leading zero. All methods throw <see cref="InvalidDataException"/> for
/// malformed input.
/// </summary>
internal ref struct BerReader(ReadOnlySpan<byte> data)
{
    private const byte SequenceTag = 0x30;
    private const int MaxLengthBytes = 4;

    private ReadOnlySpan<byte> _remaining = data;

    public readonly bool HasData => !_remaining.IsEmpty;

    public readonly ReadOnlySpan<byte> Remaining => _remaining;

    /// <summary>Returns the contents of the next element.</summary>
    public ReadOnlySpan<byte> ReadElement(out byte tag)
    {
        if (_remaining.Length < 2)
        {
            throw new InvalidDataException("an element is missing");
        }

        tag = _remaining[0];
        long length = _remaining[1];
        var rest = _remaining[2..];
        if (length >= 0x80)
        {
            var lengthBytes = (int)length - 0x80;
            if (lengthBytes is 0 or > MaxLengthBytes || lengthBytes > rest.Length)
            {
                throw new InvalidDataException("a length is invalid");
            }

            length = (long)DecodeUnsigned(rest[..lengthBytes]);
            rest = rest[lengthBytes..];
        }

        if (length > rest.Length)
        {
            throw new InvalidDataException("an element is truncated");
        }

        _remaining = rest[(int)length..];
        return rest[..(int)length];
    }

    public BerReader ReadSequence() => new(ReadExpected(SequenceTag));

    public ReadOnlySpan<byte> ReadOctetString() => ReadExpected((byte)SnmpType.OctetString);

    public int ReadInt32() => DecodeSigned(ReadExpected((byte)SnmpType.Integer)) is >= int.MinValue and <= int.MaxValue and var value
        ? (int)value
        : throw new InvalidDataException("an integer is out of range");

    public SnmpOid ReadOid() => DecodeOid(ReadExpected((byte)SnmpType.ObjectIdentifier));

    public SnmpValue ReadValue()
    {
        var contents = ReadElement(out var tag);
        var type = (SnmpType)tag;
        return type switch
        {
            SnmpType.Integer => new SnmpValue(type, (ulong)DecodeSigned(contents)),
            SnmpType.Counter32 or SnmpType.Gauge32 or SnmpType.TimeTicks => new SnmpValue(type, (uint)DecodeUnsigned(contents)),
            SnmpType.Counter64 => new SnmpValue(type, DecodeUnsigned(contents)),

            // Some devices send an empty OID instead of 0.0.
            SnmpType.ObjectIdentifier => new SnmpValue(type, Oid: contents.IsEmpty ? new SnmpOid([0, 0]) : DecodeOid(contents)),
            _ => new SnmpValue(type, Bytes: contents.ToArray()),
        };
    }

    private ReadOnlySpan<byte> ReadExpected(byte expectedTag)
    {
        var contents = ReadElement(out var tag);
        return tag == expectedTag ? contents : throw new InvalidDataException("an element has an unexpected type");
    }

    private static long DecodeSigned(ReadOnlySpan<byte> contents)
    {
        if (contents.Length is 0 or > sizeof(long))
        {
            throw new InvalidDataException("an integer has an invalid length");
        }

        var unusedBits = 8 * (sizeof(long) - contents.Length);
        return (long)DecodeUnsigned(contents) << unusedBits >> unusedBits;
    }

    private static ulong DecodeUnsigned(ReadOnlySpan<byte> contents)
    {
        ulong value = 0;
        foreach (var part in contents)
        {
            value = value >> 56 == 0 ? (value << 8) | part : throw new InvalidDataException("an integer is out of range");
        }

        return value;
    }

    private static SnmpOid DecodeOid(ReadOnlySpan<byte> contents)
    {
        if (contents.IsEmpty || contents[^1] >= 0x80)
        {
            throw new InvalidDataException("an OID is truncated");
        }

        Span<uint> parts = stackalloc uint[SnmpOid.MaxLength];
        var count = 1;
        ulong value = 0;
        foreach (var part in contents)
        {
            value = (value << 7) | (part & 0x7FUL);
            if (value > uint.MaxValue || count == parts.Length)
            {
                throw new InvalidDataException("an OID is out of range");
            }

            if (part < 0x80)
            {
                parts[count++] = (uint)value;
                value = 0;
            }
        }

        // The first encoded number combines two sub-identifiers (X.690, section 8.19.4).
        parts[0] = Math.Min(parts[1] / 40, 2);
        parts[1] -= 40 * parts[0];
        return new SnmpOid(parts[..count].ToArray());
    }
}
