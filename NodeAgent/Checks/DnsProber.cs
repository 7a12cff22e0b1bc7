using DnsClient;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// A name that resolves to what it should. Asks a name server itself, so that no cache and no hosts file of this machine answers.
/// </summary>
internal sealed class DnsProber(Dialler dialler, EgressPolicy reach) : IProber
{
    private const int DefaultPort = 53;

    /// <summary>RFC 9520, 3.1: a name server that fails is asked at most three times.</summary>
    private const int Retries = 2;

    /// <summary>How long one type of addresses waits for the other: some name servers never answer for AAAA, RFC 4074.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly DnsExpected Anything = new();

    // Asks the name servers of this machine, and sees it when there are others.
    private readonly Lazy<LookupClient> _own = new(() => new LookupClient(new LookupClientOptions { UseCache = false }));

    public async Task LookAsync(ProbeContext look)
    {
        var expected = look.Task.Dns ?? Anything;
        var types = TypesOf(expected.Type);

        // The name of an address is asked for backwards.
        var name = types is [QueryType.PTR] && IPAddress.TryParse(look.Task.Target, out var address)
            ? address.GetArpaName()
            : look.Task.Target;
        if (!reach.AllowsName(look.Task.Target))
        {
            throw CheckException.NotDone($"monitor.agent.checks of this machine does not allow {look.Task.Target}");
        }

        var client = await ClientAsync(expected.Server, look).ConfigureAwait(false);
        look.Begin("DNS query");
        var found = await AskAllAsync(client, name, types, look).ConfigureAwait(false);
        look.Result.Reason = string.Join(", ", found);
        if (found.Count == 0 || !IsAsExpected(found, expected, types[0]))
        {
            var answer = found.Count == 0 ? $"has no {string.Join(" or ", types)} record" : $"is {look.Result.Reason}";
            var any = expected.Match == "any" ? "one of " : "";
            throw CheckException.Bad(
                $"{name} {answer}" + (expected.Values.Count == 0 ? "" : $"; expected {any}{string.Join(", ", expected.Values)}"));
        }
    }

    private static bool IsAsExpected(IEnumerable<string> found, DnsExpected expected, QueryType type)
    {
        var wanted = expected.Values.Select(v => DnsValue.Plain(type, v)).ToHashSet(StringComparer.Ordinal);
        var there = found.Select(v => DnsValue.Plain(type, v));
        return wanted.Count == 0 || expected.Match switch
        {
            "all" => wanted.SetEquals(there),
            "any" => wanted.Overlaps(there),

            // Name servers give some addresses of many, in turns.
            _ => type is QueryType.A or QueryType.AAAA ? wanted.IsSupersetOf(there) : wanted.SetEquals(there),
        };
    }

    private static QueryType[] TypesOf(string type) => type.Length == 0 ? [QueryType.A, QueryType.AAAA]
        : Enum.TryParse<QueryType>(type, ignoreCase: true, out var known) && Enum.IsDefined(known) ? [known]
        : throw CheckException.NotDone($"{ReasonText.Quote(type)} is no type of DNS records; it must be one as A, AAAA, CNAME, MX, TXT");

    private async ValueTask<LookupClient> ClientAsync(string server, ProbeContext look)
    {
        if (server.Length == 0)
        {
            return _own.Value;
        }

        var (host, port) = HostPort.TryParse(server, DefaultPort, out var at, out var problem)
            ? at
            : throw CheckException.NotDone($"the name server is {ReasonText.Quote(server)}; it {problem}");
        var addresses = await dialler.ResolveAsync(host, port, look).ConfigureAwait(false);
        return new LookupClient(new LookupClientOptions([.. addresses.Select(a => new IPEndPoint(a, port))]) { UseCache = false });
    }

    /// <summary>The records of all types. A type that fails matters only if no other has any, as for getaddrinfo(3).</summary>
    private static async Task<SortedSet<string>> AskAllAsync(LookupClient client, string name, QueryType[] types, ProbeContext look)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(look.Stop);
        var asked = types.Select(t => AskAsync(client, name, t, look.Task.TimeoutMs, patience.Token)).ToList();
        var found = new SortedSet<string>(StringComparer.Ordinal);
        Exception? failure = null;
        await foreach (var answer in Task.WhenEach(asked).ConfigureAwait(false))
        {
            try
            {
                found.UnionWith(await answer.ConfigureAwait(false));
            }
            catch (Exception e) when (e is CheckException or OperationCanceledException or DnsResponseException)
            {
                failure ??= e;
            }

            if (found.Count > 0)
            {
                patience.CancelAfter(Grace);
            }
        }

        return found.Count > 0 || failure is null ? found : throw failure;
    }

    private static async Task<IEnumerable<string>> AskAsync(
        LookupClient client, string name, QueryType type, int timeoutMs, CancellationToken stop)
    {
        try
        {
            // A lost packet is sent again, and each name server has its share of the time: rounded up, as the last try ends with the check.
            var perTry = timeoutMs / (Retries + 1.0) / Math.Max(1, client.NameServers.Count);
            var options = new DnsQueryAndServerOptions
            {
                UseCache = false,
                Retries = Retries,
                Timeout = TimeSpan.FromMilliseconds(Math.Ceiling(perTry) + 1),
            };
            var answer = await client.QueryAsync(new DnsQuestion(name, type), options, stop).ConfigureAwait(false);
            return answer.Header.ResponseCode switch
            {
                DnsHeaderResponseCode.NoError => answer.Answers
                    .Where(a => type == QueryType.ANY || (int)a.RecordType == (int)type)
                    .Select(DnsValue.Of),
                DnsHeaderResponseCode.NotExistentDomain => throw CheckException.Bad($"there is no name {name}"),
                var code => throw CheckException.Bad($"the name server answers {code}"),
            };
        }
        catch (DnsResponseException e) when (e.Code == DnsResponseCode.ConnectionTimeout && !stop.IsCancellationRequested)
        {
            throw CheckException.Bad("no name server answers");
        }
    }
}
