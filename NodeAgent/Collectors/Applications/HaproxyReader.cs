using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>
/// Reads HAProxy's statistics from a stats socket or a stats page. See section 9 of https://docs.haproxy.org/3.0/management.html.
/// </summary>
internal sealed class HaproxyReader(ApplicationTarget target, ApplicationContext context) : IApplicationReader
{
    private const int SeriesPerBackend = 11;

    /// <summary>The minimum poll interval when using the helper, which spawns a process per request.</summary>
    private static readonly TimeSpan HelperInterval = TimeSpan.FromSeconds(30);

    private Dictionary<string, BackendState> _backends = [];
    private double _uptimeSeconds;
    private ApplicationHttpClient? _httpClient;

    public static ApplicationType Type { get; } = new(
        "haproxy",
        AddressFormats.SocketPath | AddressFormats.HostPort | AddressFormats.Url,
        (target, context) => new HaproxyReader(target, context))
    {
        MatchesProgram = name => name == "haproxy",
        IsAddressOptional = true,
        ListensInWorkers = true,
        HasSeriesLimit = true,
    };

    public async Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        var response = target.Process is { } process
            ? await ReadDiscoveredAsync(process, reading, cancellationToken).ConfigureAwait(false)
            : await ReadConfiguredAsync(target.Addresses[0], cancellationToken).ConfigureAwait(false);
        var headerIndex = response.IndexOf(ReadHaproxyStatsTask.StatsHeader, StringComparison.Ordinal);
        if (headerIndex < 0)
        {
            throw new InvalidDataException("the response does not contain HAProxy statistics; check the URL");
        }

        var info = StatusFields.Parse(response.AsSpan(0, headerIndex));
        reading.Version = info.GetText("Version");
        reading.UptimeSeconds = info.GetNumber("Uptime_sec");
        if (reading.UptimeSeconds < _uptimeSeconds)
        {
            _backends.Clear();
        }

        _uptimeSeconds = reading.UptimeSeconds;
        if (info.GetNumber("CurrConns") is >= 0 and var connections)
        {
            reading.AddGauge("haproxy.connections.count", "{connection}", connections);
            reading.AddRatio("haproxy.connections.utilization", connections, info.GetNumber("Maxconn"));
            reading.AddCounter("haproxy.requests", "{request}", info.GetNumber("CumReq"));
        }

        var rows = ParseRows(response[(headerIndex + "# ".Length)..]);
        AddBlockedFrontends(reading, rows);
        AddBackends(reading, rows);
    }

    public void Dispose() => _httpClient?.Dispose();

    private static List<Row> ParseRows(string csv)
    {
        var lines = csv.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var columns = lines[0].Split(',').Index().DistinctBy(c => c.Item).ToDictionary(c => c.Item, c => c.Index, StringComparer.Ordinal);

        // Splitting on commas is safe: quoted commas occur only in check descriptions, after the last column read here.
        return [.. lines.Skip(1).Select(line => new Row(columns, line.Split(',')))];
    }

    // A frontend at its maxconn still has the status OPEN in HAProxy 2.6, so the session count is compared with the limit.
    private static void AddBlockedFrontends(ApplicationReading reading, List<Row> rows)
    {
        var blocked = rows.FindAll(r => r.GetText("type") == "0"
            && (r.GetState() == "PAUSED" || (r.GetNumber("slim") is > 0 and var limit && r.GetNumber("scur") >= limit)));
        reading.AddGauge("haproxy.frontends.blocked", "{frontend}", blocked.Count);
        if (blocked.Count > 0)
        {
            var names = blocked.Select(r => $"{r.GetText("pxname")} ({(r.GetState() == "PAUSED" ? "paused" : "at maxconn")})");
            reading.Status = ApplicationStatus.Ok with { Message = $"frontends that accept no connections: {string.Join(", ", names)}" };
        }
    }

    private async Task<string> ReadConfiguredAsync(ApplicationAddress address, CancellationToken cancellationToken)
    {
        if (address.Url is { } url)
        {
            _httpClient ??= new ApplicationHttpClient(target, context, ReadHaproxyStatsTask.MaxResponseLength);
            var csvUrl = url.PathAndQuery.Contains(";csv", StringComparison.Ordinal) ? url : new Uri($"{url.AbsoluteUri};csv");
            return Encoding.UTF8.GetString(await _httpClient.GetAsync(csvUrl, cancellationToken).ConfigureAwait(false));
        }

        using var connection =
            await address.ConnectAsync(target.Tls?.CreateOptions(address.Host, context), cancellationToken).ConfigureAwait(false);
        return await ReadHaproxyStatsTask.QueryAsync(connection, cancellationToken).ConfigureAwait(false);
    }

    private async Task<string> ReadDiscoveredAsync(DiscoveredProcess process, ApplicationReading reading, CancellationToken token)
    {
        try
        {
            return await ReadStatsSocketAsync(process, reading, token).ConfigureAwait(false);
        }
        catch (ApplicationStatusException e) when (e.Status.State == ApplicationState.ApplicationNeedsSetup)
        {
            var failure = await PassiveLivenessCheck.RunAsync(process, context, token).ConfigureAwait(false);
            throw new ApplicationStatusException(failure ?? e.Status with { HasResponded = true });
        }
    }

    private async Task<string> ReadStatsSocketAsync(DiscoveredProcess process, ApplicationReading reading, CancellationToken token)
    {
        reading.Address = "stats socket";
        string? response;
        try
        {
            response = await ReadHaproxyStatsTask.ReadAsync(context.Root, process.Pid, process.Container is not null, token)
                .ConfigureAwait(false);
        }
        catch (UnauthorizedAccessException e)
        {
            reading.MinInterval = HelperInterval;
            response = await ReadThroughHelperAsync(process, e.Message, token).ConfigureAwait(false);
        }

        // The official image runs as an unprivileged user, and HAProxy does not start if it cannot create the socket.
        var directory = process.Container is null ? "/run" : "/var/lib/haproxy";
        return response is { Length: > 0 } ? response : throw new ApplicationStatusException(ApplicationStatus.NeedsSetup(
            "no stats socket found; add the snippet to haproxy.cfg if none is configured, then reload HAProxy",
            $"global\n    stats socket {directory}/haproxy.sock mode 600 level user"));
    }

    private async Task<string> ReadThroughHelperAsync(DiscoveredProcess process, string accessError, CancellationToken token)
    {
        var helper = context.Helper;
        var response = new StringBuilder();
        try
        {
            string[] arguments = [$"{process.Pid}", process.Container is null ? "host" : ReadHaproxyStatsTask.ContainerArgument];
            await foreach (var line in helper.StreamAsync(ReadHaproxyStatsTask.Name, arguments, token).ConfigureAwait(false))
            {
                response.Append(line).Append('\n');
            }

            return response.ToString();
        }
        catch (IOException e) when (!helper.IsAvailable || e is HelperException { IsRejection: true })
        {
            // The agent's user does not exist in a container, and HAProxy rejects a config that names an unknown user.
            var fix = helper.IsAvailable ? "enable the helper's haproxy task" : "install the agent as a service";
            var message = $"{accessError.TrimEnd('.')}; {fix}";
            throw new ApplicationStatusException(process.Container is not null
                ? ApplicationStatus.NeedsSetup(message)
                : ApplicationStatus.NeedsSetup(
                    $"{message}, or add the snippet to haproxy.cfg and reload HAProxy",
                    $"global\n    stats socket /run/haproxy-monitor.sock mode 600 user {Environment.UserName} level user"));
        }
    }

    private void AddBackends(ApplicationReading reading, List<Row> rows)
    {
        var servers = rows.Where(r => r.GetText("type") == "2").ToLookup(r => r.GetText("pxname"));

        // Skip backends without servers, which only serve a stats page or static responses.
        var backends = rows.Where(r => r.GetText("type") == "1" && servers.Contains(r.GetText("pxname"))).ToList();
        var maxBackends = (target.MaxSeries ?? ScrapeBudget.MaxPerEndpoint.SeriesCount) / SeriesPerBackend;
        var previous = _backends;
        _backends = [];
        foreach (var backend in backends.Take(maxBackends))
        {
            var name = NameSanitizer.Sanitize(backend.GetText("pxname"), ApplicationSettings.MaxNameLength);
            _backends[name] = previous.GetValueOrDefault(name) ?? new BackendState();
            AddBackend(reading, name, backend, [.. servers[backend.GetText("pxname")]]);
        }

        reading.AddOmittedSeries(Math.Max(0, backends.Count - maxBackends) * SeriesPerBackend);
        if (backends.Count > maxBackends)
        {
            var omitted = string.Join(", ", backends.Skip(maxBackends).Select(b => b.GetText("pxname")));
            var message = $"only {maxBackends} of {backends.Count} backends are reported; raise max-series. Omitted: {omitted}";
            reading.Status = ApplicationStatus.Ok with
            {
                Message = reading.Status.Message.Length > 0 ? $"{reading.Status.Message}; {message}" : message,
            };
        }
    }

    private void AddBackend(ApplicationReading reading, string name, Row row, Row[] servers)
    {
        var state = _backends[name];

        // "no" is the first word of "no check".
        var up = servers.Count(s => s.GetState() is "UP" or "no");
        var down = servers.Count(s => s.GetState() == "DOWN") + state.CountServersLostInDns(row, servers);
        var backend = ("backend", name);
        var requests = row.GetNumber("req_tot") is >= 0 and var httpRequests ? httpRequests : row.GetNumber("stot");

        // The backend's qcur excludes the requests that are already assigned to a server, for example by a cookie.
        var queued = row.GetNumber("qcur") + servers.Select(s => s.GetNumber("qcur")).Where(double.IsFinite).Sum();
        reading.AddFlag("haproxy.backend.up", row.GetState() != "DOWN", backend);
        reading.AddGauge("haproxy.backend.servers", "{server}", up, backend, ("state", "up"));
        reading.AddGauge("haproxy.backend.servers", "{server}", down, backend, ("state", "down"));
        reading.AddGauge("haproxy.backend.sessions", "{session}", row.GetNumber("scur"), backend);
        reading.AddGauge("haproxy.backend.queued", "{request}", queued, backend);
        reading.AddCounter("haproxy.backend.requests", "{request}", requests, backend);
        reading.AddCounter("haproxy.backend.connection_errors", "{error}", row.GetNumber("econ"), backend);
        reading.AddCounter("haproxy.backend.io", "By", row.GetNumber("bin"), backend, ("direction", "receive"));
        reading.AddCounter("haproxy.backend.io", "By", row.GetNumber("bout"), backend, ("direction", "transmit"));
        if (row.GetNumber("hrsp_5xx") is >= 0 and var errors)
        {
            // Use responses as the denominator, because the request count includes in-flight requests.
            string[] statusClasses = ["1xx", "2xx", "3xx", "4xx", "5xx", "other"];
            var responses = statusClasses.Sum(statusClass => row.GetNumber($"hrsp_{statusClass}"));
            reading.AddRatio("haproxy.backend.error_ratio", state.Errors.Update(errors), state.Responses.Update(responses), backend);
            reading.AddGauge("haproxy.backend.response_time", "s", row.GetNumber("rtime") / 1000, backend);
        }
    }

    private sealed class BackendState
    {
        private int? _maxResolved;
        private double _sessions;

        public CounterDelta Responses { get; } = new();

        public CounterDelta Errors { get; } = new();

        /// <summary>
        /// Returns how many fewer servers have an address than before. Unused server-template slots have the same status as a server whose
        /// name no longer resolves, and a replacement can take another slot, so individual servers are not tracked.
        /// </summary>
        public int CountServersLostInDns(Row backend, Row[] servers)
        {
            var unresolved = Array.FindAll(servers, s => s.GetText("status") == "MAINT (resolution)");
            var resolved = servers.Length - unresolved.Length;

            // A stats page has no uptime, but a reload also resets the session count.
            var hasReloaded = backend.GetNumber("stot") < _sessions;
            _sessions = backend.GetNumber("stot");
            _maxResolved = _maxResolved is { } max && !hasReloaded
                ? Math.Clamp(max, resolved, servers.Length)
                : resolved + unresolved.Count(s => s.GetNumber("stot") > 0);
            return _maxResolved.Value - resolved;
        }
    }

    private readonly record struct Row(Dictionary<string, int> Columns, string[] Fields)
    {
        public string GetText(string column) => Columns.TryGetValue(column, out var index) && index < Fields.Length ? Fields[index] : "";

        /// <summary>Returns the first word of the status, such as "UP" for "UP 1/3" or "DOWN" for "DOWN (0/2)".</summary>
        public string GetState() => GetText("status").Split(' ')[0];

        public double GetNumber(string column) => StatusFields.ParseNumber(GetText(column));
    }
}
