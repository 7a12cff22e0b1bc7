namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Wraps PDUs in the message format of an SNMP version.</summary>
internal interface ISnmpSecurityModel
{
    /// <summary>Gets the settings to check if the device has not responded, as the object of "check".</summary>
    string TimeoutHint { get; }

    static ISnmpSecurityModel Create(SnmpTarget target, TimeProvider timeProvider) => target.Version == SnmpVersion.V3
        ? new UserSecurityModel(target, timeProvider)
        : new CommunitySecurityModel(target.Version, target.Community);

    byte[] Encode(SnmpRequest request, int requestId);

    /// <summary>Returns a response, a report that asks for the request to be resent, or null if the message has another ID.</summary>
    /// <exception cref="InvalidDataException">The message is malformed or not authentic.</exception>
    /// <exception cref="SnmpException">The device rejected the credentials.</exception>
    SnmpPdu? Decode(ReadOnlySpan<byte> message, int requestId);

    /// <summary>Discards what is known about the device, which may have been replaced.</summary>
    void Reset()
    {
    }
}
