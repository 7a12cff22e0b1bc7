using System.Net.Sockets;

namespace ClusterMonitor.Client.Connection;

/// <summary>Tracks the last connection error that Akka remoting reported for the link to the seed.</summary>
internal sealed class ConnectionErrorTracker : ReceiveActor
{
    private ConnectionError _lastError = ConnectionError.None;

    /// <param name="listener">The actor to notify of each error. Can be <c>ActorRefs.Nobody</c>.</param>
    public ConnectionErrorTracker(IActorRef listener)
    {
        Receive<AssociationErrorEvent>(e =>
        {
            _lastError = ConnectionError.From(e.Cause);
            listener.Tell(_lastError);
        });
        Receive<GetConnectionError>(_ => Sender.Tell(_lastError));
    }

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
}

/// <summary>Completes a task with the rejection reason when a seed rejects the client and closes an open link.</summary>
internal sealed class LinkRejectionListener : ReceiveActor
{
    public LinkRejectionListener(TaskCompletionSource<string> rejection) =>
        Receive<Hosting.Links.LinkTerminated>(ended => ended.End.IsRejected, ended => rejection.TrySetResult(ended.End.Reason));
}

/// <summary>Requests the last <see cref="ConnectionError"/>. The text of the reply is empty if no error has occurred.</summary>
internal sealed record GetConnectionError
{
    public static GetConnectionError Instance { get; } = new();
}

internal sealed record ConnectionError(string Text)
{
    public static ConnectionError None { get; } = new("");

    /// <summary>Gets whether the TCP connection was refused.</summary>
    public bool IsRefused { get; init; }

    /// <summary>Gets whether the seed rejected the client during the handshake.</summary>
    public bool IsRejected { get; init; }

    public static ConnectionError From(Exception error)
    {
        var cause = error.GetBaseException();
        return new ConnectionError(cause.Message.ReplaceLineEndings(" ").TrimEnd('.'))
        {
            IsRefused = cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused },
            IsRejected = cause is Hosting.Links.LinkRejectedException,
        };
    }
}
