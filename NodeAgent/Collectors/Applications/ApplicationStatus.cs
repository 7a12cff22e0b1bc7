using System.Security.Authentication;
using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>The outcome of a poll.</summary>
/// <param name="Message">A single line that states what is wrong and how to fix it.</param>
/// <param name="Setup">A statement or config snippet that fixes the reported problem.</param>
internal sealed record ApplicationStatus(ApplicationState State, string Message = "", string Setup = "")
{
    public static ApplicationStatus Ok { get; } = new(ApplicationState.ApplicationOk);

    /// <summary>Gets whether the server responded although it provided no metrics, for example by requesting a password.</summary>
    public bool HasResponded { get; init; }

    /// <summary>Gets whether the server is unresponsive. Unlike other errors, this is an outage even if it has never responded.</summary>
    public bool IsHung { get; private init; }

    public ApplicationError Error { get; init; }

    /// <summary>Gets whether a secret was unreadable, in which case the server was not contacted.</summary>
    public bool IsSecretError { get; private init; }

    /// <summary>Gets whether the status is repeated from an earlier poll, without contacting the server.</summary>
    public bool IsUnverified { get; init; }

    /// <summary>Gets whether the application failed to respond properly, which sets <c>application.up</c> to 0.</summary>
    public bool IsDown => State is ApplicationState.ApplicationUnreachable or ApplicationState.ApplicationTimedOut
        or ApplicationState.ApplicationInvalidResponse or ApplicationState.ApplicationStopped
        || Error != ApplicationError.None;

    /// <summary>Gets whether the poll returned every gauge, so that a missing gauge no longer exists.</summary>
    public bool IsComplete => this == Ok || Message == NoticeMessage;

    private string? NoticeMessage { get; init; }

    /// <summary>Creates the status for a complete poll with a remark.</summary>
    public static ApplicationStatus Notice(string message) => Ok with { Message = message, NoticeMessage = message };

    /// <summary>Creates the status for a missing setting, account or password. It does not raise an alert.</summary>
    public static ApplicationStatus NeedsSetup(string message, string setup = "") =>
        new(ApplicationState.ApplicationNeedsSetup, message, setup);

    /// <summary>Creates the status for configured credentials that were rejected. It is reported as a collector error.</summary>
    public static ApplicationStatus LoginRefused(string message, string setup = "") =>
        new(ApplicationState.ApplicationLoginRefused, message, setup);

    public static ApplicationStatus Unreachable(string message, ApplicationError error = ApplicationError.ConnectionFailed) =>
        new(ApplicationState.ApplicationUnreachable, message) { Error = error };

    public static ApplicationStatus TimedOut(TimeSpan timeout) =>
        new(ApplicationState.ApplicationTimedOut, $"no response within {ConfigBlock.FormatDuration(timeout)}")
        {
            Error = ApplicationError.Timeout,
            IsHung = true,
        };

    public static ApplicationStatus Hung(string message, ApplicationError error) => Unreachable(message, error) with { IsHung = true };

    public static ApplicationStatus InvalidResponse(string message, ApplicationError error = ApplicationError.InvalidResponse) =>
        new(ApplicationState.ApplicationInvalidResponse, message) { Error = error };

    public static ApplicationStatus Exited(int pid, string name)
    {
        var message = $"process {pid} exited and has not restarted; if this is intended, "
            + $"run `sudo clustermonitor agent hardware forget {ShellQuoting.QuoteIfNeeded(name)}` on the node";
        return new(ApplicationState.ApplicationStopped, message) { Error = ApplicationError.ProcessExited };
    }

    /// <summary>Converts a reader's exception. Any error that is not a connection error counts as an invalid response.</summary>
    public static ApplicationStatus FromException(Exception exception)
    {
        var causes = new List<Exception>();
        for (var cause = exception; cause is not null; cause = cause.InnerException)
        {
            causes.Add(cause);
        }

        return causes.OfType<ApplicationStatusException>().FirstOrDefault()?.Status ?? causes[^1] switch
        {
            SecretException e => LoginRefused(e.Message) with { IsSecretError = true },
            var e when causes.Exists(c => c is AuthenticationException) =>
                Unreachable($"TLS handshake failed: {e.Message}", ApplicationError.Tls),

            // In TLS 1.3, the client learns that its certificate was rejected only when it reads the response.
            CryptographicException e when causes.Exists(c => c is IOException) =>
                Unreachable($"TLS error; check whether the server requires tls-certificate: {e.Message}", ApplicationError.Tls),
            SocketException e => FromSocketError(e),
            EndOfStreamException or HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } =>
                Unreachable("the server closed the connection", ApplicationError.ConnectionClosed),
            IOException e and not HttpIOException => Unreachable(e.Message),
            var e => InvalidResponse(e.Message),
        };
    }

    private static ApplicationStatus FromSocketError(SocketException exception) => exception.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => Unreachable("connection refused", ApplicationError.ConnectionRefused),
        SocketError.ConnectionReset or SocketError.Shutdown =>
            Unreachable("the server closed the connection", ApplicationError.ConnectionClosed),
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain =>
            Unreachable("cannot resolve the host name", ApplicationError.Dns),
        SocketError.AccessDenied => Unreachable("permission denied"),

        // Connecting to a Unix socket fails with EAGAIN if its listen queue is full.
        SocketError.WouldBlock =>
            Hung("the server is not accepting connections; its listen queue is full", ApplicationError.NotAcceptingConnections),

        // .NET reports ENOENT for a Unix socket with this code.
        SocketError.AddressNotAvailable => Unreachable("the socket or address does not exist"),
        _ => Unreachable(exception.Message),
    };
}

/// <summary>Ends a poll with the given status. Setup and authentication errors are retried with backoff.</summary>
internal sealed class ApplicationStatusException(ApplicationStatus status) : Exception(status.Message)
{
    public ApplicationStatus Status => status;
}
