using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

internal sealed class ProcessProber(IMachine machine) : IProber
{
    public Task LookAsync(ProbeContext look)
    {
        var target = look.Task.Target;
        if (!WatchedCommands.IsName(target))
        {
            throw CheckException.NotDone($"the target is {ReasonText.Quote(target)}; it must be the name of a program");
        }

        var count = machine.CountProcesses(target)
            ?? throw CheckException.NotDone($"no access to the command line of a process that may be {target}; name only the .exe file");
        look.Result.Reason = count == 1 ? "1 process" : string.Create(CultureInfo.InvariantCulture, $"{count} processes");
        return count > 0 ? Task.CompletedTask : throw CheckException.Bad($"no process is {target}");
    }
}
