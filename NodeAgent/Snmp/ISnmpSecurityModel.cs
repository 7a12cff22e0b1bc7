namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Wraps PDUs in the message format of an SNMP version.</summary>
internal interface ISnmpSecurityModel
{
    /// <summary>Gets the troubleshooting hint for timeout errors. It is appended to "no response from HOST; check ".</summary>
    string TimeoutHint { get; }

    static ISnmpSecurityModel Create(SnmpTarget target, TimeProvider timeProvider) => target.Version == SnmpVersion.V3
        ? new UserSecurityModel(target, timeProvider)
        : new CommunitySecurityModel(target.Version, target.Community);

    byte[] Encode(SnmpRequest request, int requestId);

    /// <summary>Returns a response, a report that requires a retry, or null if the message ID does not match.</summary>
    /// <exception cref="InvalidDataException">The message is malformed or not authentic.</exception>
    /// <exception cref="SnmpException">The device rejected the credentials.</exception>
    SnmpPdu? Decode(ReadOnlySpan<byte> message, int requestId);

    /// <summary>Clears cached device state, in case the device was replaced.</summary>
    void Reset()
    {
    }
}
