namespace ClusterMonitor.Seed.Api;

/// <summary>Enforces size limits on dashboard and API requests and their responses.</summary>
internal static class RequestLimits
{
    /// <summary>The space reserved for the Akka.Remote envelope, which contains two actor paths.</summary>
    private const int EnvelopeBytes = 4096;

    /// <summary>Truncates the text stored with a command, so that a long reason does not cause the command to fail.</summary>
    public static object Truncate(object request) => request switch
    {
        AckAlert r => new AckAlert(r) { User = FreeTextTruncator.Truncate(r.User), Reason = FreeTextTruncator.Truncate(r.Reason) },
        SetMute r => new SetMute(r) { User = FreeTextTruncator.Truncate(r.User), Reason = FreeTextTruncator.Truncate(r.Reason) },
        EndMute r => new EndMute(r) { User = FreeTextTruncator.Truncate(r.User) },
        SetMaintenance r =>
            new SetMaintenance(r) { User = FreeTextTruncator.Truncate(r.User), Reason = FreeTextTruncator.Truncate(r.Reason) },
        RunAction r => new RunAction(r)
        {
            User = FreeTextTruncator.Truncate(r.User),
            Reason = FreeTextTruncator.Truncate(r.Reason),
            Verb = FreeTextTruncator.Truncate(r.Verb),
            Target = FreeTextTruncator.Truncate(r.Target),
            Alert = FreeTextTruncator.Truncate(r.Alert),
        },
        RolloutRequest r => new RolloutRequest(r)
        {
            User = FreeTextTruncator.Truncate(r.User),
            Reason = FreeTextTruncator.Truncate(r.Reason),
            Target = FreeTextTruncator.Truncate(r.Target),
        },
        _ => request,
    };

    /// <summary>
    /// Replaces an oversized response with an error. Otherwise Akka.Remote would drop the response and the client would time out.
    /// </summary>
    public static IMessage EnforceFrameSize(IMessage response, int maxFrameBytes) =>
        response.CalculateSize() <= maxFrameBytes - EnvelopeBytes
            ? response
            : new QueryRefused
            {
                Reason = QueryRefusal.TooLarge,
                Text = "the response is larger than monitor.cluster.maximum-frame-size; request a shorter time range",
            };
}
