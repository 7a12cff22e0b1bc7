namespace ClusterMonitor.Client.Configuration;

/// <summary>The response to a join token request.</summary>
/// <param name="Command">The command for other hosts, or for the seed host if <see cref="IsLoopback"/> is true.</param>
/// <param name="LoopbackWarning">The warning to show if the seed listens only on loopback; otherwise, an empty string.</param>
internal sealed record JoinResponse(JoinCommand Command, IReadOnlyList<string> Notes, string LoopbackWarning)
{
    public bool IsLoopback => LoopbackWarning.Length > 0;

    /// <summary>Returns null if the command is invalid.</summary>
    public static JoinResponse? Read(CommandSucceeded response)
    {
        if (response.Join is { } join)
        {
            return JoinCommand.TryCreate(join.Program, join.Seed, join.Token, join.Wait) is { } command
                ? new JoinResponse(command, join.Notes, join.LoopbackWarning)
                : null;
        }

        // Seeds up to version 0.4 send only text: the command, the notes and the loopback warning, each on its own line.
        var lines = response.Text.Split('\n');
        var isLoopback = response.LoopbackCommand.Length > 0;
        return JoinCommand.TryParse(isLoopback ? response.LoopbackCommand : lines[0]) is { } parsed
            ? new JoinResponse(parsed, [.. lines.Skip(1).SkipLast(isLoopback ? 1 : 0)], isLoopback ? lines[^1] : "")
            : null;
    }
}
