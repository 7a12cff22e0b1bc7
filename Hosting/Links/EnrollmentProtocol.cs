namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// The few words that are exchanged with a machine without a certificate: greeting, one request, one answer. Bounded in number, size and
/// time; whatever else it sends ends its connection.
/// </summary>
internal sealed class EnrollmentProtocol(Action<string> refused)
{
    private const int LargestRequest = 8 << 10;
    private const int MostAtOnce = 64;
    private const int MostPerAddress = 16;

    /// <summary>From the end of the handshake to the answer: a newcomer has its request at hand.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly HandshakeLimiter _gate = new(MostAtOnce, MostPerAddress);

    public async Task ServeAsync(LinkStream stream, IEnrollmentHandler desk, IPAddress from)
    {
        if (!_gate.TryEnter(from))
        {
            refused($"connection from {from} refused: too many enrolments at once");
            await stream.GoodbyeAsync(GoodbyeCode.Refused, "too many machines ask for a certificate at once; try again in a few seconds")
                .ConfigureAwait(false);
            return;
        }

        try
        {
            using var patience = new CancellationTokenSource(s_patience);
            await TalkAsync(stream, desk, from, patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            refused(
                $"connection from {from} refused: no certificate was shown, and no request for one: "
                    + $"{(e is OperationCanceledException ? "none came in time" : e.Message)}");
        }
        finally
        {
            _gate.Leave(from);
            stream.Close();
        }
    }

    private async Task TalkAsync(LinkStream stream, IEnrollmentHandler desk, IPAddress from, CancellationToken stop)
    {
        await stream.WriteAsync(LinkFrame.Of(FrameKind.Enrolment, desk.Greeting), stop).ConfigureAwait(false);
        using var reader = new FrameReader(stream.Stream, LargestRequest + 1);
        var request = await reader.NextAsync(stop).ConfigureAwait(false);
        if (request.Kind != FrameKind.Enrolment)
        {
            const string Why = "no certificate was shown; this machine has to join the cluster first";
            refused($"connection from {from} refused: {Why}");
            await stream.GoodbyeAsync(GoodbyeCode.Refused, Why).ConfigureAwait(false);
            return;
        }

        var answer = await desk.AnswerAsync(request.Body, from).ConfigureAwait(false);
        await stream.WriteAsync(LinkFrame.Of(FrameKind.Enrolment, answer), stop).ConfigureAwait(false);
    }
}
