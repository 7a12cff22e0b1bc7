using System.CommandLine.Parsing;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Sends the requests that list and revoke access, which also work while the local seed is stopped.</summary>
/// <param name="stoppedSeed">Null if this program does not contain the seed.</param>
internal sealed class AccessClient(IStoppedSeed? stoppedSeed)
{
    public async Task<T> AskAsync<T>(CommandInvocation run, object request)
        where T : class =>
        await TryAnswerLocallyAsync<T>(run, request).ConfigureAwait(false)
            ?? await AccessCommands.AskAsync<T>(run, request).ConfigureAwait(false);

    /// <summary>Returns null if the request must be sent to a running seed.</summary>
    public async Task<T?> TryAnswerLocallyAsync<T>(CommandInvocation run, object request)
        where T : class
    {
        // On a seed host, the launcher would run an unlisted command in the client, which fails while the seed is stopped.
        var verb = run.Arguments.CommandResult;
        var path = $"{(verb.Parent as CommandResult)?.Command.Name} {verb.Command.Name}";
        if (!CommandCatalog.ExtendedBySeed.Contains(path))
        {
            throw new InvalidOperationException($"{path} is not listed in {nameof(CommandCatalog.ExtendedBySeed)}");
        }

        return stoppedSeed is null ? null : (T?)await stoppedSeed.TryAnswerAsync(run, request).ConfigureAwait(false);
    }
}
