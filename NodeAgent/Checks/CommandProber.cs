using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// A command of the owner of this machine: good when it exits with 0. The first line that it prints is the reason, as plugins of Nagios
/// have it.
/// </summary>
/// <param name="commands">Command lines for the machine's shell, by name.</param>
internal sealed class CommandProber(IReadOnlyDictionary<string, string> commands, ILocalPrograms programs) : IProber
{
    private const int MostKept = 1024;

    public async Task LookAsync(ProbeContext look)
    {
        if (!commands.TryGetValue(look.Task.Target, out var command))
        {
            throw CheckException.NotDone(
                $"this machine has no command {look.Task.Target}: write it into monitor.agent.commands of its agent");
        }

        look.Begin("command");
        using var program = programs.StartShell(command);
        program.KillOn(look.Stop);

        // cmd redirects the errors of the last command only, so both pipes must be drained.
        var streams = await Task.WhenAll(
            program.Output.ReadStartAsync(MostKept, look.Stop), program.Errors.ReadStartAsync(MostKept, look.Stop)).ConfigureAwait(false);
        var exitCode = await program.Exited.WaitAsync(look.Stop).ConfigureAwait(false);
        look.Stop.ThrowIfCancellationRequested();
        var firstLine = Credentials.Redact(string.Join('\n', streams).Trim().Split('\n')[0].TrimEnd());
        look.Result.Reason = firstLine;
        if (exitCode != 0)
        {
            throw CheckException.Bad(string.Create(CultureInfo.InvariantCulture, $"exit code {exitCode}")
                + (firstLine.Length > 0 ? $": {firstLine}" : ""));
        }
    }
}
