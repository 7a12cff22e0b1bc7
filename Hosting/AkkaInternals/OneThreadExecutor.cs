using System.Collections.Concurrent;
using Akka.Dispatch;

namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// Runs actors on a single thread that sleeps while idle. On the thread pool, every message between actors would wake another thread.
/// Intended for programs with a light, continuous workload. Actors must not block.
/// </summary>
/// <remarks>Akka instantiates this type by name from the configuration.</remarks>
public sealed class OneThreadExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    // Akka creates one executor per dispatcher, and all of them share this thread.
    private static readonly ActorThread Thread = new();

    public override ExecutorService Produce(string id) => new Executor(id);

    private sealed class Executor(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable runnable) => Thread.Execute(runnable);

        public override void Shutdown()
        {
        }
    }

    private sealed class ActorThread
    {
        private readonly ConcurrentQueue<IRunnable> _queue = new();
        private readonly AutoResetEvent _workAvailable = new(false);
        private int _isSleeping;

        public ActorThread() => new Thread(Run) { IsBackground = true, Name = "actors" }.UnsafeStart();

        public void Execute(IRunnable runnable)
        {
            _queue.Enqueue(runnable);
            if (Interlocked.Exchange(ref _isSleeping, 0) == 1)
            {
                _workAvailable.Set();
            }
        }

        private void Run()
        {
            while (true)
            {
                while (_queue.TryDequeue(out var runnable))
                {
                    runnable.Run();
                }

                // Work queued before this point is seen by the check below. Work queued afterward signals the event.
                Interlocked.Exchange(ref _isSleeping, 1);
                if (_queue.IsEmpty)
                {
                    _workAvailable.WaitOne();
                }
            }
        }
    }
}
