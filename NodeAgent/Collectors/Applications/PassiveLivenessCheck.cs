using ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Detects a hung server through /proc, for cases in which a connection would be inconclusive or have side effects.</summary>
internal static class PassiveLivenessCheck
{
    // A busy server often has queued connections, so a queue counts as stalled only if it never shrinks between samples.
    private const int QueueSampleCount = 10;
    private static readonly TimeSpan QueueSampleInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the status of a hung server, or null if there is no evidence of a hang.</summary>
    public static async Task<ApplicationStatus?> RunAsync(DiscoveredProcess process, ApplicationContext context, CancellationToken token)
    {
        if (FindActiveWorker(new CgroupProcessReader($"{context.Root}/proc"), process.Pid) is { IsSuspended: true } worker)
        {
            return ApplicationStatus.Hung($"process {worker.Pid} is suspended", ApplicationError.ProcessSuspended);
        }

        var directory = $"{context.Root}/proc/{process.Pid}";
        var stalled = ListeningSockets.ReadTcp(directory).FindAll(s => s.QueueLength > 0 && process.SocketInodes.Contains(s.Inode));
        for (var i = 0; i < QueueSampleCount && stalled.Count > 0; i++)
        {
            await Task.Delay(QueueSampleInterval, context.Time, token).ConfigureAwait(false);
            var previous = stalled;
            stalled = ListeningSockets.ReadTcp(directory)
                .FindAll(current => previous.Exists(p => p.Inode == current.Inode && p.QueueLength <= current.QueueLength));
        }

        return stalled is [var socket, ..]
            ? ApplicationStatus.Hung(
                $"the server is not accepting connections on {socket.EndPoint} ({socket.QueueLength} queued); "
                    + "it may be hung or at its connection limit",
                ApplicationError.NotAcceptingConnections)
            : null;
    }

    // After a reload, only the newest worker accepts connections. The kernel lists children in the order of their creation.
    private static ProcessStatus? FindActiveWorker(CgroupProcessReader reader, int pid) => ProcessStatus.Read(reader, pid) is { } main
        ? reader.ReadText(pid, $"task/{pid}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(child => ProcessStatus.Read(reader, int.Parse(child, CultureInfo.InvariantCulture)))
            .LastOrDefault(child => child?.IsWorkerOf(main) == true, main)
        : null;
}
