using Akka.Remote.Transport;

namespace ClusterMonitor.Hosting.Links;

/// <summary>Prevents busy actors from delaying the heartbeats between seeds.</summary>
/// <remarks>
/// Akka's channel executor runs actors on the thread that wakes it until all of them are idle. This saves wake-ups, but it blocks the timer
/// thread or the read loop of a link for as long as any actor is busy.
/// </remarks>
public static class HeartbeatIsolation
{
    /// <summary>The channel executor occupies one pool thread per core, and at least four. Timers and sockets need the rest.</summary>
    private const int AdditionalThreads = 6;

    private static readonly NonInliningSynchronizationContext NonInliningContext = new();
    private static volatile bool _isEnabled;

    /// <summary>Enables isolation for the lifetime of the process.</summary>
    public static void Enable()
    {
        _isEnabled = true;
        TimerScheduler.DisableInlining();

        // Above the minimum, the pool adds threads only slowly while the CPU is saturated.
        ThreadPool.GetMinThreads(out var workerThreads, out var completionPortThreads);
        ThreadPool.SetMinThreads(Math.Max(workerThreads, Environment.ProcessorCount + AdditionalThreads), completionPortThreads);
    }

    /// <summary>Passes an inbound event to Akka, without running actors on the read loop of a link to another seed.</summary>
    internal static void Notify(IHandleEventListener listener, IHandleEvent handleEvent, string peerRole)
    {
        if (!_isEnabled || peerRole != PeerRoles.Seed)
        {
            listener.Notify(handleEvent);
            return;
        }

        var previousContext = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(NonInliningContext);
        try
        {
            listener.Notify(handleEvent);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(previousContext);
        }
    }
}
