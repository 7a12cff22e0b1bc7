using Akka.Remote.Transport;
using Google.Protobuf;

namespace ClusterMonitor.Hosting.Links;

/// <summary>An Akka.Remote association carried over one channel of a link.</summary>
/// <param name="filter">Inspects each inbound payload before Akka does. Returning false drops the payload.</param>
internal sealed class LinkChannel(
    Link link, Address local, Address remote, Func<ReadOnlyMemory<byte>, bool>? filter) : AssociationHandle(local, remote), IChannelEndpoint
{
    private readonly TaskCompletionSource<string?> _openResult = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private List<IHandleEvent>? _bufferedEvents = [];
    private IHandleEventListener? _listener;

    public int Id { get; set; }

    /// <summary>Gets the callback that is invoked when the peer closes the channel or the link ends, before Akka is notified.</summary>
    public Action OnClosed { get; init; } = () => { };

    /// <summary>Gets a task that completes with null if the peer accepts the channel, or with the rejection reason.</summary>
    public Task<string?> OpenResult => _openResult.Task;

    /// <summary>Starts delivering messages once Akka has registered a listener.</summary>
    public LinkChannel Start()
    {
        ReadHandlerSource.Task.ContinueWith(
            listener => SetListener(listener.Result),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return this;
    }

    public void HandleFrame(FrameKind kind, ReadOnlyMemory<byte> content)
    {
        switch (kind)
        {
            case FrameKind.Accept:
                _openResult.TrySetResult(null);
                break;
            case FrameKind.Reject:
                _openResult.TrySetResult(LinkFrame.ReadStrings(content, 1)[0]);
                break;
            case FrameKind.Data when filter?.Invoke(content) != false:
                Notify(new InboundPayload(ByteString.CopyFrom(content.Span)));
                break;
            case FrameKind.Close:
                OnClosed();
                _openResult.TrySetResult("the link was closed");
                Notify(new Disassociated(DisassociateInfo.Unknown));
                break;
        }
    }

    /// <summary>Closes the channel locally and notifies the peer.</summary>
    public void Close()
    {
        link.CloseChannel(Id);
        HandleFrame(FrameKind.Close, default);
    }

    public override bool Write(ByteString payload) => link.Send(FrameKind.Data, Id, payload.Span);

    [Obsolete("Use the overload that takes a reason. Akka forwards that overload to this method.")]
    public override void Disassociate() => link.CloseChannel(Id);

    private void SetListener(IHandleEventListener listener)
    {
        lock (_lock)
        {
            foreach (var bufferedEvent in _bufferedEvents!)
            {
                listener.Notify(bufferedEvent);
            }

            _bufferedEvents = null;
            _listener = listener;
        }
    }

    private void Notify(IHandleEvent handleEvent)
    {
        if (Volatile.Read(ref _listener) is { } listener)
        {
            listener.Notify(handleEvent);
            return;
        }

        lock (_lock)
        {
            if (_listener is { } current)
            {
                current.Notify(handleEvent);
            }
            else
            {
                _bufferedEvents!.Add(handleEvent);
            }
        }
    }
}

/// <summary>Relays a channel from one agent's link to another. Only cluster membership traffic is forwarded.</summary>
internal sealed class RelayChannel(Link link, int channelId, Address from, Address to) : IChannelEndpoint
{
    public void HandleFrame(FrameKind kind, ReadOnlyMemory<byte> content)
    {
        if (kind is FrameKind.Close or FrameKind.Reject)
        {
            link.CloseChannel(channelId, kind, content.Span);
        }
        else if (kind != FrameKind.Data || InboundMessageFilter.CanRelay(content, from, to))
        {
            // Frames for a slow peer may be dropped, which is safe because gossip and heartbeats are periodic.
            link.Send(kind, channelId, content.Span);
        }
    }
}
