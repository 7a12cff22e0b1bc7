using DnsClient;
using DnsResponseCode = DnsClient.DnsResponseCode;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Checks that a name resolves to the expected records. Queries a name server directly to bypass local caches and the hosts file.
/// </summary>
internal sealed class DnsProber(ProbeDialer dialer, EgressPolicy egressPolicy) : IProber
{
    private const int DefaultPort = 53;

    /// <summary>RFC 9520, section 3.1 allows at most three queries to a failing name server.</summary>
    private const int MaxRetries = 2;

    /// <summary>
    /// How long to wait for the second address record type (A or AAAA) after the first has resolved. Some name servers never respond to
    /// AAAA queries (RFC 4074).
    /// </summary>
    private static readonly TimeSpan SecondQueryGracePeriod = TimeSpan.FromSeconds(1);

    private static readonly DnsOptions DefaultExpectations = new();

    // Uses the system's name servers and picks up changes to them.
    private readonly Lazy<LookupClient> _systemClient = new(() => new LookupClient(new LookupClientOptions { UseCache = false }));

    public async Task ProbeAsync(ProbeContext context)
    {
        var expected = context.Task.Dns ?? DefaultExpectations;
        var types = ParseQueryTypes(expected.Type);

        // A PTR query for an IP address uses its reverse lookup name.
        var name = types is [QueryType.PTR] && IPAddress.TryParse(context.Task.Target, out var address)
            ? address.GetArpaName()
            : context.Task.Target;
        if (!egressPolicy.AllowsName(context.Task.Target))
        {
            throw CheckException.Skipped($"{context.Task.Target} is not allowed by monitor.agent.checks on this node");
        }

        var client = await GetClientAsync(expected.Server, context).ConfigureAwait(false);
        context.BeginStep("DNS query");
        var records = await QueryAllAsync(client, name, types, context).ConfigureAwait(false);
        context.Result.Reason = string.Join(", ", records);
        if (records.Count == 0 || !MatchesExpected(records, expected, types[0]))
        {
            var outcome = records.Count == 0 ? $"has no {string.Join(" or ", types)} record" : $"resolves to {context.Result.Reason}";
            var qualifier = expected.Match == "any" ? "one of " : "";
            throw CheckException.Failed(
                $"{name} {outcome}" + (expected.Values.Count == 0 ? "" : $"; expected {qualifier}{string.Join(", ", expected.Values)}"));
        }
    }

    private static bool MatchesExpected(IEnumerable<string> records, DnsOptions expected, QueryType type)
    {
        var expectedValues = expected.Values.Select(v => DnsRecordFormatter.Normalize(type, v)).ToHashSet(StringComparer.Ordinal);
        var actualValues = records.Select(v => DnsRecordFormatter.Normalize(type, v));
        return expectedValues.Count == 0 || expected.Match switch
        {
            "all" => expectedValues.SetEquals(actualValues),
            "any" => expectedValues.Overlaps(actualValues),

            // Name servers may return a rotating subset of the addresses.
            _ => type is QueryType.A or QueryType.AAAA ? expectedValues.IsSupersetOf(actualValues) : expectedValues.SetEquals(actualValues),
        };
    }

    private static QueryType[] ParseQueryTypes(string type)
    {
        if (type.Length == 0)
        {
            return [QueryType.A, QueryType.AAAA];
        }

        if (Enum.TryParse<QueryType>(type, ignoreCase: true, out var queryType) && Enum.IsDefined(queryType))
        {
            return [queryType];
        }

        throw CheckException.Skipped(
            $"unknown DNS record type {CheckReasonFormatter.Quote(type)}; expected a type such as A, AAAA, CNAME, MX or TXT");
    }

    private async ValueTask<LookupClient> GetClientAsync(string server, ProbeContext context)
    {
        if (server.Length == 0)
        {
            return _systemClient.Value;
        }

        var (host, port) = HostPort.TryParse(server, DefaultPort, out var endpoint, out var error)
            ? endpoint
            : throw CheckException.Skipped($"invalid name server {CheckReasonFormatter.Quote(server)}: {error}");
        var addresses = await dialer.ResolveAsync(host, port, context).ConfigureAwait(false);
        return new LookupClient(new LookupClientOptions([.. addresses.Select(a => new IPEndPoint(a, port))]) { UseCache = false });
    }

    /// <summary>Queries all record types. As in getaddrinfo(3), a failed query is an error only if no other type returns records.</summary>
    private static async Task<SortedSet<string>> QueryAllAsync(LookupClient client, string name, QueryType[] types, ProbeContext context)
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(context.TimeoutToken);
        var queries = types.Select(t => QueryAsync(client, name, t, context.Task.TimeoutMs, timeoutSource.Token)).ToList();
        var records = new SortedSet<string>(StringComparer.Ordinal);
        Exception? failure = null;
        await foreach (var query in Task.WhenEach(queries).ConfigureAwait(false))
        {
            try
            {
                records.UnionWith(await query.ConfigureAwait(false));
            }
            catch (Exception e) when (e is CheckException or OperationCanceledException or DnsResponseException)
            {
                failure ??= e;
            }

            if (records.Count > 0)
            {
                timeoutSource.CancelAfter(SecondQueryGracePeriod);
            }
        }

        return records.Count > 0 || failure is null ? records : throw failure;
    }

    private static async Task<IEnumerable<string>> QueryAsync(
        LookupClient client, string name, QueryType type, int timeoutMs, CancellationToken cancellationToken)
    {
        try
        {
            // Divide the timeout among all retries and name servers. Round up so that the last attempt lasts until the check times out.
            var attemptTimeoutMs = timeoutMs / (MaxRetries + 1.0) / Math.Max(1, client.NameServers.Count);
            var options = new DnsQueryAndServerOptions
            {
                UseCache = false,
                Retries = MaxRetries,
                Timeout = TimeSpan.FromMilliseconds(Math.Ceiling(attemptTimeoutMs) + 1),
            };
            var response = await client.QueryAsync(new DnsQuestion(name, type), options, cancellationToken).ConfigureAwait(false);
            return response.Header.ResponseCode switch
            {
                DnsHeaderResponseCode.NoError => response.Answers
                    .Where(a => type == QueryType.ANY || (int)a.RecordType == (int)type)
                    .Select(DnsRecordFormatter.Format),
                DnsHeaderResponseCode.NotExistentDomain => throw CheckException.Failed($"{name} does not exist (NXDOMAIN)"),
                var code => throw CheckException.Failed($"name server returned {code}"),
            };
        }
        catch (DnsResponseException e) when (e.Code == DnsResponseCode.ConnectionTimeout && !cancellationToken.IsCancellationRequested)
        {
            // The last attempt and the check time out together, and either timer can fire first.
            throw CheckException.Failed($"DNS query timed out after {ProbeDispatcher.FormatSeconds(timeoutMs)}");
        }
    }
}
