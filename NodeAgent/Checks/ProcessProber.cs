using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

internal sealed class ProcessProber(IMachine machine) : IProber
{
    public Task ProbeAsync(ProbeContext context)
    {
        var target = context.Task.Target;
        if (!WatchList.IsValidName(target))
        {
            throw CheckException.Skipped($"invalid target {CheckReasonFormatter.Quote(target)}: must be a program name");
        }

        var count = machine.CountProcesses(target)
            ?? throw CheckException.Skipped(
                $"cannot read the command line of a process that may match {target}; {machine.UnreadableProcessHint}");
        context.Result.Reason = count == 1 ? "1 process" : string.Create(CultureInfo.InvariantCulture, $"{count} processes");
        return count > 0 ? Task.CompletedTask : throw CheckException.Failed($"no running process matches {target}");
    }
}
