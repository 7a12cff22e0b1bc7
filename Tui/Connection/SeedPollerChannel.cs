namespace ClusterMonitor.Tui.Connection;

/// <summary>
/// Forwards messages from any thread to the <see cref="SeedPoller"/>. Messages are buffered until the poller is attached.
/// </summary>
internal sealed class SeedPollerChannel
{
    private readonly Lock _lock = new();
    private readonly List<object> _pendingMessages = [];
    private IActorRef? _poller;

    public void Tell(object message)
    {
        lock (_lock)
        {
            if (_poller is null)
            {
                _pendingMessages.Add(message);
            }
            else
            {
                _poller.Tell(message, ActorRefs.NoSender);
            }
        }
    }

    public void Attach(IActorRef poller)
    {
        lock (_lock)
        {
            _poller = poller;
            foreach (var message in _pendingMessages)
            {
                Tell(message);
            }

            _pendingMessages.Clear();
        }
    }
}
