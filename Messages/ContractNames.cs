namespace ClusterMonitor.Messages;

/// <summary>
/// Maps protocol enum values to the names used in messages, JSON, rules and the command line. The enum member names are never displayed.
/// </summary>
public static class ContractNames
{
    /// <summary>
    /// Returns the name of an availability state, such as <c>up</c> or <c>expected-off</c>, or <c>unknown</c> if the state is not set.
    /// </summary>
    public static string ToName(this AvailabilityState state) => state switch
    {
        AvailabilityState.AvailabilityJoining => "joining",
        AvailabilityState.AvailabilityUp => "up",
        AvailabilityState.AvailabilitySuspect => "suspect",
        AvailabilityState.AvailabilityUnreachable => "unreachable",
        AvailabilityState.AvailabilityDown => "down",
        AvailabilityState.AvailabilityLeft => "left",
        AvailabilityState.AvailabilityExpectedOff => "expected-off",
        _ => "unknown",
    };

    /// <summary>Returns <c>critical</c>, <c>warning</c> or <c>info</c>. An unset severity maps to <c>info</c>.</summary>
    public static string ToName(this Severity severity) => severity switch
    {
        Severity.Critical => "critical",
        Severity.Warning => "warning",
        _ => "info",
    };

    /// <summary>Returns <c>pending</c>, <c>firing</c> or <c>resolved</c>, or <c>unknown</c> for any other value.</summary>
    public static string ToName(this AlertState state) => state switch
    {
        AlertState.Pending => "pending",
        AlertState.Firing => "firing",
        AlertState.Resolved => "resolved",
        _ => "unknown",
    };

    /// <summary>
    /// Returns <c>good</c>, <c>doubtful</c>, <c>bad</c>, <c>slow</c> or <c>not-done</c>, or <c>nothing</c> before the first probe.
    /// </summary>
    public static string ToName(this LocationResult result) => result switch
    {
        LocationResult.Passed => "good",
        LocationResult.Unconfirmed => "doubtful",
        LocationResult.Failed => "bad",
        LocationResult.Slow => "slow",
        LocationResult.NotRun => "not-done",
        _ => "nothing",
    };

    /// <summary>
    /// Returns the name of a check type, such as <c>http</c> or <c>dns</c>, or <c>unknown</c> if the type is not recognized.
    /// </summary>
    public static string ToName(this CheckKind kind) => kind switch
    {
        CheckKind.Push => "push",
        CheckKind.Http => "http",
        CheckKind.Tcp => "tcp",
        CheckKind.Tls => "tls",
        CheckKind.Dns => "dns",
        CheckKind.Ping => "ping",
        CheckKind.Process => "process",
        CheckKind.Command => "command",
        CheckKind.Version => "version",
        CheckKind.Snmp => "snmp",
        CheckKind.Smtp => "smtp",
        CheckKind.Imap => "imap",
        CheckKind.Websocket => "websocket",
        CheckKind.Grpc => "grpc",
        CheckKind.Ntp => "ntp",
        CheckKind.Domain => "domain",
        _ => "unknown",
    };
}
