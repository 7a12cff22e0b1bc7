using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>The BER tags of SNMP values (RFC 3416, section 3).</summary>
internal enum SnmpType : byte
{
    Integer = 0x02,
    OctetString = 0x04,
    ObjectIdentifier = 0x06,
    Counter32 = 0x41,
    Gauge32 = 0x42,
    TimeTicks = 0x43,
    Counter64 = 0x46,
    NoSuchObject = 0x80,
    EndOfMibView = 0x82,
}

/// <summary>A value of any type. The default instance represents an object that the device does not have.</summary>
/// <param name="Bits">The value of a numeric type. An integer is stored in two's complement.</param>
/// <param name="Bytes">The contents of a type that is neither a number nor an OID.</param>
internal readonly record struct SnmpValue(SnmpType Type, ulong Bits = 0, byte[]? Bytes = null, SnmpOid Oid = default)
{
    /// <summary>Gets the value of any 32-bit numeric type, because devices often use a different type than the MIB specifies.</summary>
    public long? Number => Type is SnmpType.Integer or SnmpType.Counter32 or SnmpType.Gauge32 or SnmpType.TimeTicks ? (long)Bits : null;

    /// <summary>Gets whether the device has the object. The tags from <see cref="SnmpType.NoSuchObject"/> up denote exceptions.</summary>
    public bool Exists => Type is > 0 and < SnmpType.NoSuchObject;

    /// <summary>Returns a string as a single line that is safe to display, or an empty string for other types.</summary>
    public string GetText(int maxChars)
    {
        if (Type != SnmpType.OctetString)
        {
            return "";
        }

        // Windows and many printers include a NUL terminator.
        var bytes = Bytes.AsSpan();
        if (bytes.IndexOf((byte)0) is >= 0 and var end)
        {
            bytes = bytes[..end];
        }

        var text = Encoding.UTF8.GetString(bytes);
        return NameSanitizer.Sanitize(text.ReplaceLineEndings(" ").Replace('\t', ' ').Trim(), maxChars);
    }
}

internal readonly record struct SnmpVariable(SnmpOid Oid, SnmpValue Value);
