namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Makes the connections of all checks, and measures how long each part of that takes.</summary>
internal sealed class Dialler(EgressPolicy reach, NameLookup names, Handshake handshake, TimeProvider time)
{
    // Services with more addresses than these have enough to be judged by.
    private const int MostAddresses = 4;

    /// <summary>RFC 8305, 5: the "Connection Attempt Delay".</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan MostToFindTls = TimeSpan.FromSeconds(1);

    /// <summary>Errors in ascending order of how much they explain.</summary>
    private static readonly SocketError[] ByMeaning =
    [
        SocketError.AddressNotAvailable, SocketError.NetworkUnreachable, SocketError.HostUnreachable, SocketError.TimedOut,
        SocketError.ConnectionReset, SocketError.ConnectionRefused,
    ];

    public Handshake Handshake => handshake;

    /// <summary>
    /// Connects to the first address of a host that answers. The next address is tried when one fails, or has not answered for a moment;
    /// the earlier ones may still win.
    /// </summary>
    /// <exception cref="CheckException">This machine's owner does not allow it.</exception>
    /// <exception cref="SocketException">None answers.</exception>
    public async Task<Socket> ConnectAsync(string host, int port, ProbeContext look)
    {
        var addresses = new Queue<IPAddress>(await ResolveAsync(host, port, look).ConfigureAwait(false));
        var begun = look.Begin("connect");
        using var others = CancellationTokenSource.CreateLinkedTokenSource(look.Stop);
        var dialled = new List<Task<Socket>>();
        SocketException? failure = null;
        try
        {
            while (dialled.Count > 0 || addresses.Count > 0)
            {
                if (addresses.TryDequeue(out var address))
                {
                    dialled.Add(DialAsync(new IPEndPoint(address, port), others.Token));
                }

                if (await FirstAsync(dialled, addresses.Count > 0, others.Token).ConfigureAwait(false) is not { } ended)
                {
                    continue;
                }

                dialled.Remove(ended);
                try
                {
                    var socket = await ended.ConfigureAwait(false);
                    look.Result.Phases.ConnectUs += look.Since(begun);
                    return socket;
                }
                catch (SocketException e)
                {
                    failure = failure is null || Meaning(e) > Meaning(failure) ? e : failure;
                }
            }

            throw failure!;
        }
        finally
        {
            await others.CancelAsync().ConfigureAwait(false);
            dialled.ForEach(Forget);
        }
    }

    /// <summary>Whether TLS is spoken at a port that does not answer without it.</summary>
    public async Task<bool> HasTlsAsync(HostPort at, string name, ProbeContext look)
    {
        try
        {
            var socket = await ConnectAsync(at.Host, at.Port, look).ConfigureAwait(false);
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(look.Stop);
            patience.CancelAfter(MostToFindTls);
            var stream = new NetworkStream(socket, ownsSocket: true);
            return await Checks.Handshake.IsSpokenAsync(stream, name, patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
        finally
        {
            look.Begin("answer");
        }
    }

    /// <summary>Those addresses of a host that may be dialled, IPv6 and IPv4 by turns; at least one.</summary>
    public async Task<IPAddress[]> ResolveAsync(string host, int port, ProbeContext look)
    {
        var begun = look.Begin("name lookup");
        var found = await names.FindAsync(host, look.Stop).ConfigureAwait(false);
        if (!IPAddress.TryParse(host, out _))
        {
            look.Result.Phases.DnsUs += look.Since(begun);
        }

        if (found.Length == 0)
        {
            throw new SocketException((int)SocketError.NoData);
        }

        var allowed = found.Where(a => reach.Refusal(host, a, port) is null).ToList();
        return allowed.Count > 0 ? ByTurns(allowed) : throw CheckException.NotDone(reach.Refusal(host, found[0], port)!);
    }

    /// <summary>RFC 8305, 4: the families take turns, so that one that does not work here is soon passed over.</summary>
    private static IPAddress[] ByTurns(List<IPAddress> addresses) =>
    [
        .. addresses.GroupBy(a => a.AddressFamily)
            .SelectMany((family, place) => family.Select((address, turn) => (address, turn, place)))
            .OrderBy(a => (a.turn, a.place))
            .Select(a => a.address)
            .Take(MostAddresses),
    ];

    private static int Meaning(SocketException e) => Array.IndexOf(ByMeaning, e.SocketErrorCode);

    private static async Task<Socket> DialAsync(IPEndPoint to, CancellationToken stop)
    {
        var socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(to, stop).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The first that has ended; null: it is the next address's turn.</summary>
    private async Task<Task<Socket>?> FirstAsync(List<Task<Socket>> dialled, bool hasNext, CancellationToken stop)
    {
        var first = Task.WhenAny(dialled);
        if (!hasNext)
        {
            return await first.ConfigureAwait(false);
        }

        using var patience = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var delay = Task.Delay(HeadStart, time, patience.Token);
        var isOver = await Task.WhenAny(first, delay).ConfigureAwait(false) == delay;
        await patience.CancelAsync().ConfigureAwait(false);
        return isOver ? null : await first.ConfigureAwait(false);
    }

    private static void Forget(Task<Socket> dialled) => _ = dialled.ContinueWith(
        static d =>
        {
            if (d.IsCompletedSuccessfully)
            {
                d.Result.Dispose();
            }
            else
            {
                _ = d.Exception;
            }
        },
        TaskScheduler.Default);
}
