using Akka.Remote.Transport;
using Google.Protobuf;

namespace ClusterMonitor.Hosting.Links;

/// <summary>An association of Akka.Remote, as a channel of a link.</summary>
/// <param name="admit">Looks at what comes before Akka does; false: it is not handed on.</param>
internal sealed class LinkChannel(
    Link link, Address local, Address remote, Func<ReadOnlyMemory<byte>, bool>? admit) : AssociationHandle(local, remote), IChannelEnd
{
    private readonly TaskCompletionSource<string?> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private List<IHandleEvent>? _early = [];
    private IHandleEventListener? _listener;

    public int Number { get; set; }

    /// <summary>Called when the peer closes it, or its link ends; before Akka hears of that.</summary>
    public Action Lost { get; init; } = () => { };

    /// <summary>Null: the peer has accepted it; else why it has not.</summary>
    public Task<string?> Answer => _answer.Task;

    /// <summary>Delivers messages as soon as Akka has set their receiver.</summary>
    public LinkChannel Start()
    {
        ReadHandlerSource.Task.ContinueWith(
            listener => Listen(listener.Result),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return this;
    }

    public void Take(FrameKind kind, ReadOnlyMemory<byte> content)
    {
        switch (kind)
        {
            case FrameKind.Accept:
                _answer.TrySetResult(null);
                break;
            case FrameKind.Refuse:
                _answer.TrySetResult(LinkFrame.Texts(content, 1)[0]);
                break;
            case FrameKind.Data when admit?.Invoke(content) != false:
                Notify(new InboundPayload(ByteString.CopyFrom(content.Span)));
                break;
            case FrameKind.Close:
                Lost();
                _answer.TrySetResult("the link ended");
                Notify(new Disassociated(DisassociateInfo.Unknown));
                break;
        }
    }

    /// <summary>Closes it on both sides.</summary>
    public void End()
    {
        link.Close(Number);
        Take(FrameKind.Close, default);
    }

    public override bool Write(ByteString payload) => link.Send(FrameKind.Data, Number, payload.Span);

    [Obsolete("Akka calls the overload with a reason, which calls this one.")]
    public override void Disassociate() => link.Close(Number);

    private void Listen(IHandleEventListener listener)
    {
        lock (_gate)
        {
            _early!.ForEach(listener.Notify);
            _early = null;
            _listener = listener;
        }
    }

    private void Notify(IHandleEvent news)
    {
        if (Volatile.Read(ref _listener) is { } listener)
        {
            listener.Notify(news);
            return;
        }

        lock (_gate)
        {
            if (_listener is { } now)
            {
                now.Notify(news);
            }
            else
            {
                _early!.Add(news);
            }
        }
    }
}

/// <summary>
/// The way on from one agent's link to another's, which passes cluster gossip and heartbeats between them and nothing else.
/// </summary>
internal sealed class Relay(Link link, int number, Address from, Address to) : IChannelEnd
{
    public void Take(FrameKind kind, ReadOnlyMemory<byte> content)
    {
        if (kind is FrameKind.Close or FrameKind.Refuse)
        {
            link.Close(number, kind, content.Span);
        }
        else if (kind != FrameKind.Data || InboundMessageFilter.MayRelay(content, from, to))
        {
            // One that reads too slowly misses some: gossip and heartbeats come again.
            link.Send(kind, number, content.Span);
        }
    }
}
