namespace ClusterMonitor.Client.Configuration;

/// <summary>The response to a join token request.</summary>
/// <param name="Command">The command for other hosts, or for the seed host if <see cref="IsLoopback"/> is true.</param>
/// <param name="LoopbackWarning">The warning to show if the seed listens only on loopback; otherwise, an empty string.</param>
internal sealed record JoinResponse(JoinCommand Command, IReadOnlyList<string> Notes, string LoopbackWarning)
{
    public bool IsLoopback => LoopbackWarning.Length > 0;

    /// <summary>Returns null if the command is invalid.</summary>
    public static JoinResponse? Read(CommandSucceeded response) =>
        response.Join is { } join && JoinCommand.TryCreate(join.Program, join.Seed, join.Token, join.Wait) is { } command
            ? new JoinResponse(command, join.Notes, join.LoopbackWarning)
            : null;
}
