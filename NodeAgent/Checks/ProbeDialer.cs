namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Opens connections for checks and records the duration of each phase.</summary>
internal sealed class ProbeDialer(
    EgressPolicy egressPolicy, SystemHostResolver resolver, TcpConnector connector, ProbeTlsClient tlsClient, TimeProvider timeProvider)
{
    // Four addresses are enough to determine whether a host is reachable.
    private const int MaxAddresses = 4;

    /// <summary>The "Connection Attempt Delay" from RFC 8305, section 5.</summary>
    private static readonly TimeSpan ConnectionAttemptDelay = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan TlsDetectionTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Socket errors, ordered from least to most informative.</summary>
    private static readonly SocketError[] ErrorsByPriority =
    [
        SocketError.AddressNotAvailable, SocketError.NetworkUnreachable, SocketError.HostUnreachable, SocketError.TimedOut,
        SocketError.ConnectionReset, SocketError.ConnectionRefused,
    ];

    public ProbeTlsClient TlsClient => tlsClient;

    /// <summary>
    /// Connects to a host using the first of its addresses that responds. The next attempt starts after a short delay, or as soon as an
    /// attempt fails. Earlier attempts remain active.
    /// </summary>
    /// <exception cref="CheckException">The egress policy denies the connection.</exception>
    /// <exception cref="SocketException">All connection attempts failed.</exception>
    public async Task<Socket> ConnectAsync(string host, int port, ProbeContext context)
    {
        var addresses = new Queue<IPAddress>(await ResolveAsync(host, port, context).ConfigureAwait(false));
        var startTimestamp = context.BeginStep("connect");
        using var attemptsSource = CancellationTokenSource.CreateLinkedTokenSource(context.TimeoutToken);
        var attempts = new List<Task<Socket>>();
        SocketException? failure = null;
        try
        {
            while (attempts.Count > 0 || addresses.Count > 0)
            {
                if (addresses.TryDequeue(out var address))
                {
                    attempts.Add(connector(new IPEndPoint(address, port), attemptsSource.Token));
                }

                if (await WaitForAttemptAsync(attempts, addresses.Count > 0, attemptsSource.Token)
                    .ConfigureAwait(false) is not { } completed)
                {
                    continue;
                }

                attempts.Remove(completed);
                try
                {
                    var socket = await completed.ConfigureAwait(false);
                    context.Result.Phases.ConnectUs += context.GetElapsedUs(startTimestamp);
                    return socket;
                }
                catch (SocketException e)
                {
                    if (failure is null || GetErrorPriority(e) > GetErrorPriority(failure))
                    {
                        failure = e;
                    }
                }
            }

            throw failure!;
        }
        finally
        {
            await attemptsSource.CancelAsync().ConfigureAwait(false);
            foreach (var attempt in attempts)
            {
                DisposeWhenCompleted(attempt);
            }
        }
    }

    /// <summary>Determines whether a port that did not respond to plaintext accepts a TLS handshake.</summary>
    public async Task<bool> DetectTlsAsync(HostPort endpoint, string serverName, ProbeContext context)
    {
        try
        {
            var socket = await ConnectAsync(endpoint.Host, endpoint.Port, context).ConfigureAwait(false);
            using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(context.TimeoutToken);
            timeoutSource.CancelAfter(TlsDetectionTimeout);
            var stream = new NetworkStream(socket, ownsSocket: true);
            return await Checks.ProbeTlsClient.TryHandshakeAsync(stream, serverName, timeoutSource.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
        finally
        {
            context.BeginStep(ProbeContext.HttpRequestStep);
        }
    }

    /// <summary>Resolves a host to one or more allowed addresses, alternating between IPv6 and IPv4.</summary>
    public async Task<IPAddress[]> ResolveAsync(string host, int port, ProbeContext context)
    {
        var startTimestamp = context.BeginStep("DNS lookup");
        var resolved = await resolver.ResolveAsync(host, context.TimeoutToken).ConfigureAwait(false);
        if (!IPAddress.TryParse(host, out _))
        {
            context.Result.Phases.DnsUs += context.GetElapsedUs(startTimestamp);
        }

        if (resolved.Length == 0)
        {
            throw new SocketException((int)SocketError.NoData);
        }

        if (context.Task.IpFamily != IpFamily.Any)
        {
            var (family, name) = context.Task.IpFamily == IpFamily.V4
                ? (AddressFamily.InterNetwork, "IPv4")
                : (AddressFamily.InterNetworkV6, "IPv6");
            resolved = Array.FindAll(resolved, address => address.AddressFamily == family) is { Length: > 0 } matching
                ? matching
                : throw CheckException.Failed($"{host} has no {name} address");
        }

        var allowed = resolved.Where(a => egressPolicy.GetDenialReason(host, a, port) is null).ToList();
        return allowed.Count > 0
            ? InterleaveFamilies(allowed)
            : throw CheckException.Skipped(egressPolicy.GetDenialReason(host, resolved[0], port)!);
    }

    /// <summary>
    /// Interleaves IPv6 and IPv4 addresses so that an unreachable address family does not delay the connection (RFC 8305, section 4).
    /// </summary>
    private static IPAddress[] InterleaveFamilies(List<IPAddress> addresses) =>
    [
        .. addresses.GroupBy(a => a.AddressFamily)
            .SelectMany((family, place) => family.Select((address, turn) => (address, turn, place)))
            .OrderBy(a => (a.turn, a.place))
            .Select(a => a.address)
            .Take(MaxAddresses),
    ];

    private static int GetErrorPriority(SocketException e) => Array.IndexOf(ErrorsByPriority, e.SocketErrorCode);

    public static async Task<Socket> DialAsync(IPEndPoint endpoint, CancellationToken cancellationToken)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(endpoint, cancellationToken).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Returns the first completed attempt, or null when it is time to try the next address.</summary>
    private async Task<Task<Socket>?> WaitForAttemptAsync(List<Task<Socket>> attempts, bool hasNext, CancellationToken cancellationToken)
    {
        var anyAttempt = Task.WhenAny(attempts);
        if (!hasNext)
        {
            return await anyAttempt.ConfigureAwait(false);
        }

        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var delay = Task.Delay(ConnectionAttemptDelay, timeProvider, timeoutSource.Token);
        var hasDelayElapsed = await Task.WhenAny(anyAttempt, delay).ConfigureAwait(false) == delay;
        await timeoutSource.CancelAsync().ConfigureAwait(false);
        return hasDelayElapsed ? null : await anyAttempt.ConfigureAwait(false);
    }

    private static void DisposeWhenCompleted(Task<Socket> attempt) => _ = attempt.ContinueWith(
        static task =>
        {
            if (task.IsCompletedSuccessfully)
            {
                task.Result.Dispose();
            }
            else
            {
                _ = task.Exception;
            }
        },
        TaskScheduler.Default);
}
