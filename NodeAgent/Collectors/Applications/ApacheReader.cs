namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Reads the machine-readable page of Apache's mod_status. See https://httpd.apache.org/docs/2.4/mod/mod_status.html.</summary>
internal sealed class ApacheReader : IApplicationReader
{
    private const string AutoQuery = "?auto";

    private readonly StatusPageClient _client;
    private readonly CounterDelta _requests = new();
    private readonly CounterDelta _durationMs = new();
    private int _workerLimit;

    private ApacheReader(ApplicationTarget target, ApplicationContext context)
    {
        var access = target.Process?.Container is null ? "local" : "ip 127.0.0.1 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16";
        var notFound = ApplicationStatus.NeedsSetup(
            "/server-status is disabled or access is denied; load mod_status, add the snippet to the config and reload Apache",
            $"<Location /server-status>\n    SetHandler server-status\n    Require {access}\n</Location>");
        _client = new StatusPageClient(
            target.Addresses is [{ Url: { Query: "" } url }]
                ? target with { Addresses = [ApplicationAddress.FromUrl(new Uri(url, AutoQuery))] }
                : target,
            context,
            text => text.Contains("\nScoreboard: ", StringComparison.Ordinal),
            () => StatusPageClient.GetDefaultCandidates(target, "/server-status" + AutoQuery),
            notFound)
        {
            // With the prefork and worker MPMs, an idle connection occupies a worker.
            ClosesConnection = true,
        };
    }

    public static ApplicationType Type { get; } = new("apache", AddressFormats.Url, (target, context) => new ApacheReader(target, context))
    {
        DefaultPort = 80,
        MatchesProgram = name => name is "apache2" or "httpd" or "httpd-prefork" or "httpd-worker" or "httpd-event",
        MatchesCommandLine = arguments => !IsBusyBox(arguments),
    };

    public async Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        var status = StatusFields.Parse(await _client.ReadAsync(reading, cancellationToken).ConfigureAwait(false));
        reading.Version = status.GetText("ServerVersion")?.Split('/', ' ').ElementAtOrDefault(1);
        reading.UptimeSeconds = status.GetNumber("ServerUptimeSeconds");

        // BusyWorkers omits the workers that are finishing their requests after a graceful reload.
        var scoreboard = status.GetText("Scoreboard")!;
        var busy = scoreboard.Count(slot => slot is not ('.' or '_' or 'S' or 'I' or ' '));
        var limit = UpdateWorkerLimit(status, scoreboard);
        reading.AddGauge("apache.workers.count", "{worker}", busy, ("state", "busy"));
        reading.AddGauge("apache.workers.count", "{worker}", status.GetNumber("IdleWorkers"), ("state", "idle"));
        reading.AddRatio("apache.workers.utilization", Math.Min(busy, limit), limit);
        AddRequestMetrics(reading, status);
        if (status.GetNumber("ConnsTotal") is >= 0 and var connections)
        {
            reading.AddGauge("apache.connections.active", "{connection}", connections);
            reading.AddGauge("apache.connections.async", "{connection}", status.GetNumber("ConnsAsyncWriting"), ("state", "writing"));
            reading.AddGauge("apache.connections.async", "{connection}", status.GetNumber("ConnsAsyncKeepAlive"), ("state", "keepalive"));
            reading.AddGauge("apache.connections.async", "{connection}", status.GetNumber("ConnsAsyncClosing"), ("state", "closing"));
        }
    }

    public void Dispose() => _client.Dispose();

    /// <summary>BusyBox also has an httpd. Apache has no -p option, exits after -h and -v, and requires a file name after -f.</summary>
    private static bool IsBusyBox(ImmutableArray<string> arguments) => arguments is [.., "-f"]
        || Path.GetFileName(arguments.FirstOrDefault()) == "busybox"
        || arguments.Any(argument => argument is ['-', 'p' or 'h' or 'v', ..] or "-fp" or "-fv" or "-fvv");

    /// <summary>
    /// Estimates MaxRequestWorkers. The scoreboard lists that many slots, followed by any higher slots that are in use, which the event MPM
    /// fills after a graceful reload. Therefore, the last open slot is within the limit, as is the number of active workers.
    /// </summary>
    private int UpdateWorkerLimit(StatusFields status, string scoreboard)
    {
        var active = (int)(status.GetNumber("BusyWorkers") + status.GetNumber("IdleWorkers"));
        var lowerBound = status.GetText("ServerMPM") == "event" ? Math.Max(scoreboard.LastIndexOf('.') + 1, active) : scoreboard.Length;
        return _workerLimit = Math.Min(Math.Max(_workerLimit, lowerBound), scoreboard.Length);
    }

    private void AddRequestMetrics(ApplicationReading reading, StatusFields status)
    {
        var requests = status.GetNumber("Total Accesses");
        if (double.IsNaN(requests))
        {
            reading.Status = ApplicationStatus.NeedsSetup(
                "request metrics require ExtendedStatus; add the snippet to the config and reload Apache", "ExtendedStatus On");
            return;
        }

        var recentRequests = _requests.Update(requests);
        var recentSeconds = _durationMs.Update(status.GetNumber("Total Duration")) / 1000;
        reading.AddCounter("apache.requests", "{request}", requests);
        reading.AddCounter("apache.traffic", "By", status.GetNumber("Total kBytes") * 1024);
        reading.AddCounter("apache.request.time", "s", status.GetNumber("Total Duration") / 1000);
        reading.AddGauge("apache.request.duration", "s", recentRequests > 0 ? recentSeconds / recentRequests : double.NaN);
    }
}
