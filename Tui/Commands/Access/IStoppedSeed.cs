namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Answers requests from the data directory of a local seed that is not running. Only the seed program can do this.</summary>
internal interface IStoppedSeed
{
    /// <summary>Returns the response, or null if the request must be sent to a running seed.</summary>
    /// <exception cref="UserError">The request was rejected.</exception>
    Task<object?> TryAnswerAsync(CommandInvocation run, object request);
}
