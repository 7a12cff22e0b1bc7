namespace ClusterMonitor.Hosting;

/// <summary>
/// Prevents Akka's channel executor from running actors on the thread that sends them a message. The runtime does not inline task
/// continuations on a thread with a derived synchronization context, and queues them to the thread pool instead.
/// </summary>
internal sealed class NonInliningSynchronizationContext : SynchronizationContext;
