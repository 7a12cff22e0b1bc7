using ClusterMonitor.Hosting.AkkaInternals;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Delivers the authorized messages of one channel straight to their recipients. Akka.Remote would pass each one through two more actors,
/// deserialize it again and parse both paths. This type is not thread-safe.
/// </summary>
/// <remarks>
/// A quarantine needs no check here. Akka closes the channel, and the agent then sends only hello messages, which Akka delivers or rejects.
/// </remarks>
internal sealed class DirectDispatcher(IActorRefProvider provider)
{
    // An agent sends nearly all messages from its uplink to its node actor, so only the last reference of each kind is cached.
    private (byte[] Path, IActorRef? Actor) _recipient = ([], null);
    private (byte[] Path, IActorRef? Actor) _sender = ([], null);

    /// <summary>
    /// Returns false if Akka.Remote must deliver the message. The decision depends only on how the recipient is addressed, which preserves
    /// the order of the messages that are sent to one actor reference.
    /// </summary>
    public bool TryDeliver(in AkkaMessage message, object content)
    {
        // A path without a UID can refer to a different actor later.
        if (message.IsSelection || message.LocalPath.IsEmpty || !message.Recipient.Contains((byte)'#'))
        {
            return false;
        }

        var sender = message.Sender.IsEmpty ? provider.DeadLetters : Resolve(ref _sender, message.Sender);
        Resolve(ref _recipient, message.Recipient).Tell(content, sender);
        return true;
    }

    private IActorRef Resolve(ref (byte[] Path, IActorRef? Actor) cache, ReadOnlySpan<byte> path)
    {
        if (cache.Actor is null || !path.SequenceEqual(cache.Path))
        {
            cache = (path.ToArray(), provider.ResolveActorRef(Encoding.UTF8.GetString(path)));
        }

        return cache.Actor;
    }
}
