using System.Collections.Concurrent;
using Akka.Dispatch;

namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// Runs actors in arrival order, with priority over new input. While actors are waiting, input gets only one turn in each round. A backlog
/// therefore stays in the sockets, where it costs no CPU time and does not delay membership, alerts or notifications. This type is
/// thread-safe.
/// </summary>
/// <param name="maxWorkers">The thread limit. A single thread does all the work until it falls behind or blocks.</param>
internal sealed class WorkQueue(TimeProvider time, int maxWorkers = 0)
{
    /// <summary>The delay after which another thread is added.</summary>
    private const long AddWorkerAfterMs = 50;

    /// <summary>The actor delay above which input waits.</summary>
    private const long BusyAfterMs = 250;

    private static readonly TimeSpan WorkerIdleTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<(IRunnable Mailbox, long QueuedMs)> _actors = new();
    private readonly ConcurrentQueue<(TaskCompletionSource Turn, long QueuedMs)> _inputs = new();
    private readonly Worker[] _workers =
        [.. Enumerable.Range(0, maxWorkers > 0 ? maxWorkers : Math.Max(4, Environment.ProcessorCount)).Select(_ => new Worker())];

    private long _nextWorkerMs;
    private long _lastInputMs;
    private long _lastCompletedMs;

    /// <summary>Gets the monotonic time in milliseconds.</summary>
    public long NowMs => time.GetTimestamp() / (time.TimestampFrequency / 1000);

    /// <summary>Gets a value indicating whether new input must wait for its turn.</summary>
    public bool IsBusy => !_inputs.IsEmpty || ActorDelayMs > BusyAfterMs;

    /// <summary>Gets how long the oldest actor or input has been waiting.</summary>
    public long DelayMs => Math.Max(ActorDelayMs, _inputs.TryPeek(out var next) ? NowMs - next.QueuedMs : 0);

    /// <summary>Gets the time since any work was last completed. It grows only if the queue is idle or all threads are blocked.</summary>
    public long SinceProgressMs => NowMs - Volatile.Read(ref _lastCompletedMs);

    /// <summary>Gets how long the oldest actor has been waiting.</summary>
    public long ActorDelayMs => _actors.TryPeek(out var next) ? NowMs - next.QueuedMs : 0;

    public void EnqueueActor(IRunnable mailbox)
    {
        var nowMs = NowMs;
        _actors.Enqueue((mailbox, nowMs));
        WakeWorker(nowMs);
    }

    /// <summary>Queues a turn for input. Its continuation runs on a worker, and the caller may complete it earlier.</summary>
    public TaskCompletionSource EnqueueInput()
    {
        var turn = new TaskCompletionSource();
        var nowMs = NowMs;
        _inputs.Enqueue((turn, nowMs));
        WakeWorker(nowMs);
        return turn;
    }

    private void WakeWorker(long nowMs)
    {
        if (_workers[0].TryWake(this) || nowMs < Volatile.Read(ref _nextWorkerMs) || DelayMs < AddWorkerAfterMs)
        {
            return;
        }

        Volatile.Write(ref _nextWorkerMs, nowMs + AddWorkerAfterMs);
        foreach (var worker in _workers)
        {
            if (worker.TryWake(this))
            {
                return;
            }
        }
    }

    private void RunUntilEmpty()
    {
        while (true)
        {
            var nowMs = NowMs;
            Volatile.Write(ref _lastCompletedMs, nowMs);

            // Input is never starved, but gets only one turn in each round of the actors.
            var isInputDue = !_inputs.IsEmpty && nowMs - Volatile.Read(ref _lastInputMs) > Math.Max(BusyAfterMs, ActorDelayMs);
            if (!isInputDue && _actors.TryDequeue(out var actor))
            {
                actor.Mailbox.Run();
            }
            else if (_inputs.TryDequeue(out var input))
            {
                Volatile.Write(ref _lastInputMs, nowMs);
                input.Turn.TrySetResult();
            }
            else if (_actors.IsEmpty)
            {
                return;
            }
        }
    }

    /// <summary>A thread that is started on demand, and exits when it has been idle for a while.</summary>
    private sealed class Worker
    {
        private readonly AutoResetEvent _workAvailable = new(false);
        private WorkerState _state;

        private enum WorkerState
        {
            Stopped,
            Sleeping,
            Running,
        }

        /// <returns>False if the worker is already running.</returns>
        public bool TryWake(WorkQueue queue)
        {
            switch (Interlocked.Exchange(ref _state, WorkerState.Running))
            {
                case WorkerState.Stopped:
                    Start(queue);
                    return true;
                case WorkerState.Sleeping:
                    return _workAvailable.Set();
                default:
                    return false;
            }
        }

        private void Start(WorkQueue queue) => new Thread(() => Run(queue)) { IsBackground = true, Name = "seed actors" }.UnsafeStart();

        private void Run(WorkQueue queue)
        {
            do
            {
                queue.RunUntilEmpty();

                // Work queued before this point is seen by the check below. Work queued afterward signals the event.
                Interlocked.Exchange(ref _state, WorkerState.Sleeping);
            }
            while ((!(queue._actors.IsEmpty && queue._inputs.IsEmpty) && TryLeaveSleep(WorkerState.Running)) || WaitForWork());
        }

        private bool WaitForWork() =>
            _workAvailable.WaitOne(WorkerIdleTimeout) || (!TryLeaveSleep(WorkerState.Stopped) && _workAvailable.WaitOne());

        private bool TryLeaveSleep(WorkerState state) =>
            Interlocked.CompareExchange(ref _state, state, WorkerState.Sleeping) == WorkerState.Sleeping;
    }
}
