namespace ClusterMonitor.Client.Connection;

/// <summary>Tracks the last connection error that Akka remoting reported for the link to the seed.</summary>
internal sealed class ConnectionErrorTracker : ReceiveActor
{
    private string _lastError = "";

    /// <param name="listener">The actor to notify of each error. Can be <c>ActorRefs.Nobody</c>.</param>
    public ConnectionErrorTracker(IActorRef listener)
    {
        Receive<AssociationErrorEvent>(e =>
        {
            _lastError = FormatError(e.Cause);
            listener.Tell(new ConnectionError(_lastError));
        });
        Receive<GetConnectionError>(_ => Sender.Tell(new ConnectionError(_lastError)));
    }

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));

    private static string FormatError(Exception cause) => cause.GetBaseException().Message.ReplaceLineEndings(" ").TrimEnd('.');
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

internal sealed record ConnectionError(string Text);
