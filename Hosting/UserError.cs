namespace ClusterMonitor.Hosting;

/// <summary>An error that the user can correct. The message is a single line that describes the problem and how to fix it.</summary>
/// <param name="innerException">The underlying exception, which is printed with <c>--log-level debug</c>.</param>
public class UserError(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>
    /// Gets the exit code. The default is 1. Exit code 2 indicates an invalid command line or setting and should not be retried.
    /// </summary>
    public int ExitCode { get; init; } = ExitCodes.Failure;

    /// <summary>Gets the path of the invalid value within a request, or an empty string if the error has no specific field.</summary>
    public string Field { get; init; } = "";

    /// <summary>Gets the message without its subject, for display after a field label, or an empty string.</summary>
    public string Detail { get; init; } = "";

    /// <summary>Creates an error for a value in a request.</summary>
    /// <param name="detail">The text that follows the name of the field, such as "must be a number".</param>
    public static UserError ForField(string field, string detail) => new($"\"{field}\" {detail}") { Field = field, Detail = detail };
}

/// <summary>An error in the command line, which results in exit code 2.</summary>
public sealed class UsageError(string message) : UserError(message);

public static class ExitCodes
{
    public const int Success = 0;

    /// <summary>The command failed, and the reason was written to stderr.</summary>
    public const int Failure = 1;

    public const int Usage = 2;
}
