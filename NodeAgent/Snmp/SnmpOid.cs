namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>An object identifier, ordered lexicographically by its sub-identifiers.</summary>
internal readonly struct SnmpOid(uint[] parts)
{
    /// <summary>The maximum number of sub-identifiers (RFC 2578, section 3.5).</summary>
    public const int MaxLength = 128;

    public ReadOnlySpan<uint> Parts => parts;

    public static SnmpOid Parse(string text) => new([.. text.Split('.').Select(part => uint.Parse(part, CultureInfo.InvariantCulture))]);

    /// <summary>Parses an OID that can be encoded in a request. Accepts the leading dot that Net-SNMP prints.</summary>
    public static bool TryParse(string text, out SnmpOid oid)
    {
        var texts = (text.StartsWith('.') ? text[1..] : text).Split('.');
        var numbers = new uint[texts.Length];
        oid = new SnmpOid(numbers);
        return texts.Index().All(part => uint.TryParse(part.Item, NumberStyles.None, CultureInfo.InvariantCulture, out numbers[part.Index]))
            && numbers is [<= 2, < 40, ..] and { Length: <= MaxLength };
    }

    public int CompareTo(SnmpOid other) => Parts.SequenceCompareTo(other.Parts);

    public bool IsDescendantOf(SnmpOid ancestor) => Parts.Length > ancestor.Parts.Length && Parts.StartsWith(ancestor.Parts);

    /// <summary>Returns the last sub-identifier if this is a direct child of <paramref name="parent"/>, or null otherwise.</summary>
    public uint? GetChildId(SnmpOid parent) => Parts.Length == parent.Parts.Length + 1 && IsDescendantOf(parent) ? Parts[^1] : null;

    public override string ToString() => string.Join('.', parts);
}
