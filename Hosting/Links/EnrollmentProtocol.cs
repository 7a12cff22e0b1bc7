namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// The server side of enrollment for peers without a certificate: one greeting, one request and one response. Concurrency, size and
/// duration are limited, and any other frame closes the connection.
/// </summary>
internal sealed class EnrollmentProtocol(Action<string> onRejected)
{
    private const int MaxRequestSize = 8 << 10;
    private const int MaxConcurrentEnrollments = 64;
    private const int MaxConcurrentPerAddress = 16;

    /// <summary>The time allowed from the end of the handshake to the response.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly HandshakeLimiter _limiter = new(MaxConcurrentEnrollments, MaxConcurrentPerAddress);

    public async Task ServeAsync(LinkStream stream, IEnrollmentHandler handler, IPAddress remoteAddress)
    {
        if (!_limiter.TryAcquire(remoteAddress))
        {
            onRejected($"Connection from {remoteAddress} rejected: too many concurrent enrollments");
            await stream.SendGoodbyeAndCloseAsync(GoodbyeCode.Rejected, "too many concurrent enrollments; try again in a few seconds")
                .ConfigureAwait(false);
            return;
        }

        try
        {
            using var timeoutSource = new CancellationTokenSource(Timeout);
            await ExchangeAsync(stream, handler, remoteAddress, timeoutSource.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            onRejected(
                $"Connection from {remoteAddress} rejected: no client certificate and no enrollment request: "
                    + $"{(e is OperationCanceledException ? "timed out" : e.Message)}");
        }
        finally
        {
            _limiter.Release(remoteAddress);
            stream.Close();
        }
    }

    private async Task ExchangeAsync(
        LinkStream stream, IEnrollmentHandler handler, IPAddress remoteAddress, CancellationToken cancellationToken)
    {
        await stream.WriteAsync(LinkFrame.Create(FrameKind.Enrollment, handler.Greeting), cancellationToken).ConfigureAwait(false);
        using var reader = new FrameReader(stream.Stream, MaxRequestSize + 1);
        var request = await reader.ReadFrameAsync(cancellationToken).ConfigureAwait(false);
        if (request.Kind != FrameKind.Enrollment)
        {
            const string Reason = "no client certificate; the node must join the cluster first";
            onRejected($"Connection from {remoteAddress} rejected: {Reason}");
            await stream.SendGoodbyeAndCloseAsync(GoodbyeCode.Rejected, Reason).ConfigureAwait(false);
            return;
        }

        var response = await handler.HandleRequestAsync(request.Body, remoteAddress).ConfigureAwait(false);
        await stream.WriteAsync(LinkFrame.Create(FrameKind.Enrollment, response), cancellationToken).ConfigureAwait(false);
    }
}
