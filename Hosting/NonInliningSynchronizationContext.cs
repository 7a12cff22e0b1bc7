namespace ClusterMonitor.Hosting;

/// <summary>
/// Keeps task continuations off the current thread, including those of Akka's channel executor, which a user's configuration can select.
/// The runtime does not inline continuations on a thread with a derived synchronization context, and queues them to the thread pool.
/// </summary>
internal sealed class NonInliningSynchronizationContext : SynchronizationContext;
