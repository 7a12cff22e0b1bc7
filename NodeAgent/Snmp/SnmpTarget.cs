namespace ClusterMonitor.NodeAgent.Snmp;

internal enum SnmpVersion
{
    V1 = 0,
    V2c = 1,
    V3 = 3,
}

/// <summary>The authentication protocols of RFC 3414 and RFC 7860, except SHA-224, which .NET does not implement.</summary>
internal enum SnmpAuthProtocol
{
    Md5,
    Sha1,
    Sha256,
    Sha384,
    Sha512,
}

/// <summary>The address and credentials of a device.</summary>
internal sealed record SnmpTarget(string Host, int Port = SnmpTarget.DefaultPort)
{
    public const int DefaultPort = 161;

    public SnmpVersion Version { get; init; } = SnmpVersion.V2c;

    /// <summary>Gets the community for v1 and v2c.</summary>
    public string Community { get; init; } = "";

    /// <summary>Gets the user name for v3.</summary>
    public string User { get; init; } = "";

    public SnmpAuthProtocol AuthProtocol { get; init; } = SnmpAuthProtocol.Sha1;

    /// <summary>Gets the v3 authentication password. Messages are not authenticated if it is empty.</summary>
    public string AuthPassword { get; init; } = "";

    /// <summary>Gets the v3 password for AES-128. Messages are not encrypted if it is empty.</summary>
    public string PrivacyPassword { get; init; } = "";

    public IReadOnlyList<string> ExcludedMibs { get; init; } = [];

    public SnmpProfileOptions Profiles { get; init; } = SnmpProfileOptions.Default;

    /// <summary>Gets the time limit for a whole ping or poll. A request is retried after a quarter of this time.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Returns only the address, because the generated implementation would include the credentials.</summary>
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
