using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Runs a locally configured command. The check succeeds if the exit code is 0. As with Nagios plugins, the first line of output is used as
/// the status message.
/// </summary>
/// <param name="commands">The shell command lines by name.</param>
internal sealed class CommandProber(IReadOnlyDictionary<string, string> commands, IProgramRunner programs) : IProber
{
    private const int MaxOutputLength = 1024;

    public async Task ProbeAsync(ProbeContext context)
    {
        if (!commands.TryGetValue(context.Task.Target, out var command))
        {
            throw CheckException.Skipped(
                $"command {context.Task.Target} is not configured on this node; add it to monitor.agent.commands");
        }

        context.BeginStep("command");
        using var program = programs.StartShell(command);
        program.KillOnCancellation(context.TimeoutToken);

        // cmd.exe redirects stderr only for the last command, so both pipes must be drained.
        var outputs = await Task.WhenAll(
            program.StandardOutput.ReadPrefixAsync(MaxOutputLength, context.TimeoutToken),
            program.StandardError.ReadPrefixAsync(MaxOutputLength, context.TimeoutToken)).ConfigureAwait(false);
        var exitCode = await program.Exited.WaitAsync(context.TimeoutToken).ConfigureAwait(false);
        context.TimeoutToken.ThrowIfCancellationRequested();
        var firstLine = CredentialRedactor.Redact(string.Join('\n', outputs).Trim().Split('\n')[0].TrimEnd());
        context.Result.Reason = firstLine;
        if (exitCode != 0)
        {
            throw CheckException.Failed(string.Create(CultureInfo.InvariantCulture, $"exit code {exitCode}")
                + (firstLine.Length > 0 ? $": {firstLine}" : ""));
        }
    }
}
