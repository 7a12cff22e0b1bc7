using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

internal sealed class ProcessProber(IMachine machine) : IProber
{
    public Task ProbeAsync(ProbeContext context)
    {
        var target = context.Task.Target;
        if (!WatchedCommands.IsValidName(target))
        {
            throw CheckException.Skipped($"the target is {ReasonText.Quote(target)}; it must be the name of a program");
        }

        var count = machine.CountProcesses(target)
            ?? throw CheckException.Skipped($"no access to the command line of a process that may be {target}; name only the .exe file");
        context.Result.Reason = count == 1 ? "1 process" : string.Create(CultureInfo.InvariantCulture, $"{count} processes");
        return count > 0 ? Task.CompletedTask : throw CheckException.Failed($"no process is {target}");
    }
}
