namespace ClusterMonitor.Client;

/// <summary>Remembers why the link to the seed failed, as far as remoting knows, and passes that on.</summary>
internal sealed class ConnectionErrorTracker : ReceiveActor
{
    private string _last = "";

    /// <summary>Tells each new problem to <paramref name="listener"/>, which may be nobody.</summary>
    public ConnectionErrorTracker(IActorRef listener)
    {
        Receive<AssociationErrorEvent>(e =>
        {
            _last = Diagnosis(e.Cause);
            listener.Tell(new LinkProblem(_last));
        });
        Receive<GetConnectionError>(_ => Sender.Tell(new LinkProblem(_last)));
    }

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));

    private static string Diagnosis(Exception cause) => cause.GetBaseException().Message.ReplaceLineEndings(" ").TrimEnd('.');
}

/// <summary>Completes a task with the reason when a seed closes an open link and refuses the client.</summary>
internal sealed class LinkRefusalListener : ReceiveActor
{
    public LinkRefusalListener(TaskCompletionSource<string> refusal) =>
        Receive<Hosting.Links.LinkEnded>(ended => ended.End.IsRefused, ended => refusal.TrySetResult(ended.End.Why));
}

/// <summary>Asks for the last <see cref="LinkProblem"/>; its text is empty if there was none.</summary>
internal sealed record GetConnectionError
{
    public static GetConnectionError Instance { get; } = new();
}

internal sealed record LinkProblem(string Text);
