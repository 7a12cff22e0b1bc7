namespace ClusterMonitor.Tui;

/// <summary>Passes messages from any thread to the actor that asks the seed. Earlier messages wait until it exists.</summary>
internal sealed class SeedPollerChannel
{
    private readonly Lock _lock = new();
    private readonly List<object> _waiting = [];
    private IActorRef? _asker;

    public void Tell(object message)
    {
        lock (_lock)
        {
            if (_asker is null)
            {
                _waiting.Add(message);
            }
            else
            {
                _asker.Tell(message, ActorRefs.NoSender);
            }
        }
    }

    public void Meet(IActorRef asker)
    {
        lock (_lock)
        {
            _asker = asker;
            _waiting.ForEach(Tell);
            _waiting.Clear();
        }
    }
}
