namespace ClusterMonitor.Hosting;

/// <summary>
/// The reason why an application is down. Values of 100 and above are HTTP status codes. The values are stored and must not change.
/// </summary>
public enum ApplicationError
{
    /// <summary>The application is not down.</summary>
    None = 0,

    /// <summary>A connection error that has no specific code.</summary>
    ConnectionFailed = 1,

    /// <summary>No process is listening at the address.</summary>
    ConnectionRefused = 2,

    /// <summary>The server closed or reset the connection.</summary>
    ConnectionClosed = 3,

    /// <summary>The host name could not be resolved.</summary>
    Dns = 4,

    /// <summary>The handshake failed, or a certificate could not be loaded.</summary>
    Tls = 5,

    /// <summary>The poll did not complete in time.</summary>
    Timeout = 6,

    /// <summary>The server returned an error or unexpected content.</summary>
    InvalidResponse = 7,

    /// <summary>The discovered process no longer exists.</summary>
    ProcessExited = 8,

    /// <summary>The process was stopped by a signal.</summary>
    ProcessSuspended = 9,

    /// <summary>The server is starting, shutting down or not draining its listen queue.</summary>
    NotAcceptingConnections = 10,

    /// <summary>The server rejected the agent because it has too many clients.</summary>
    ConnectionLimit = 11,

    /// <summary>The server is not a working member of a cluster that has a quorum.</summary>
    NoQuorum = 12,

    /// <summary>The server rejects commands until it has loaded its data.</summary>
    Loading = 13,

    /// <summary>A Kubernetes cluster has more objects than the agent can track.</summary>
    TooManyObjects = 14,

    /// <summary>The credentials for a Kubernetes cluster could not be read.</summary>
    CredentialsUnreadable = 15,
}

/// <summary>
/// The series that reports an <see cref="ApplicationError"/>. Unlike an attribute of <c>application.up</c>, a separate series does not
/// affect the identity of an alert. Unlike a message, a code cannot contain secrets or text from the server.
/// </summary>
public static class ApplicationErrorMetric
{
    /// <summary>The metric name. The series has the same attributes as <c>application.up</c>.</summary>
    public const string Name = "application.error_code";

    /// <summary>Returns the alert text for a value of the series, which is NaN if the agent does not report it.</summary>
    public static string Format(double value) => (ApplicationError)(double.IsNaN(value) ? 0 : (int)value) switch
    {
        ApplicationError.ConnectionFailed => "connection failed",
        ApplicationError.ConnectionRefused => "connection refused",
        ApplicationError.ConnectionClosed => "connection closed by the server",
        ApplicationError.Dns => "DNS lookup failed",
        ApplicationError.Tls => "TLS error",
        ApplicationError.Timeout => "timed out",
        ApplicationError.InvalidResponse => "invalid response",
        ApplicationError.ProcessExited => "process exited",
        ApplicationError.ProcessSuspended => "process suspended",
        ApplicationError.NotAcceptingConnections => "not accepting connections",
        ApplicationError.ConnectionLimit => "connection limit reached",
        ApplicationError.NoQuorum => "not in a cluster with quorum",
        ApplicationError.Loading => "loading data",
        ApplicationError.TooManyObjects => "object limit exceeded",
        ApplicationError.CredentialsUnreadable => "credentials unreadable",
        _ => value is >= 100 and <= 999 ? $"HTTP {(int)value}" : "unknown reason",
    };
}
