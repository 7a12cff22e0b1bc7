namespace ClusterMonitor.NodeAgent.Snmp;

internal enum SnmpFailure
{
    /// <summary>The device did not respond in time. Devices also ignore requests with a wrong community or privacy password.</summary>
    Timeout,

    /// <summary>The network or the host rejected the request.</summary>
    Unreachable,

    /// <summary>The credentials are incomplete, or the device rejected them.</summary>
    Authentication,

    /// <summary>The response is malformed or has an error status.</summary>
    InvalidResponse,
}

/// <summary>A failed SNMP operation. The message is meant for users and contains neither credentials nor text from the device.</summary>
internal sealed class SnmpException(SnmpFailure failure, string message) : Exception(message)
{
    public SnmpFailure Failure => failure;
}
