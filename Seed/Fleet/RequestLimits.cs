namespace ClusterMonitor.Seed.Fleet;

/// <summary>Size limits for requests from dashboards and the API, and for their responses.</summary>
internal static class RequestLimits
{
    /// <summary>Room for the envelope of Akka.Remote, which holds two actor paths.</summary>
    private const int EnvelopeBytes = 4096;

    /// <summary>Truncates the text that is stored with a command. A long reason must not prevent an acknowledgement.</summary>
    public static object Truncate(object request) => request switch
    {
        AckAlert r => new AckAlert(r) { Who = OperatorText.Truncate(r.Who), Why = OperatorText.Truncate(r.Why) },
        SetSilence r => new SetSilence(r) { Who = OperatorText.Truncate(r.Who), Why = OperatorText.Truncate(r.Why) },
        EndSilence r => new EndSilence(r) { Who = OperatorText.Truncate(r.Who) },
        SetMaintenance r => new SetMaintenance(r) { Who = OperatorText.Truncate(r.Who), Why = OperatorText.Truncate(r.Why) },
        DoAction r => new DoAction(r)
        {
            Who = OperatorText.Truncate(r.Who),
            Why = OperatorText.Truncate(r.Why),
            Verb = OperatorText.Truncate(r.Verb),
            Target = OperatorText.Truncate(r.Target),
            Alert = OperatorText.Truncate(r.Alert),
        },
        _ => request,
    };

    /// <summary>Replaces a response that exceeds a frame by an error. Akka.Remote would drop it, and the client would time out.</summary>
    public static IMessage FitFrame(IMessage response, int maxFrameBytes) => response.CalculateSize() <= maxFrameBytes - EnvelopeBytes
        ? response
        : new QueryRefused
        {
            Reason = QueryRefusal.TooLarge,
            Text = "the response is larger than monitor.cluster.maximum-frame-size; request a shorter time range",
        };
}
