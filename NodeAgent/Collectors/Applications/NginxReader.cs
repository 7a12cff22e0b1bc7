namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>Reads the page of nginx's stub_status module. See https://nginx.org/en/docs/http/ngx_http_stub_status_module.html.</summary>
internal sealed class NginxReader(ApplicationTarget target, ApplicationContext context) : IApplicationReader
{
    private const int MaxCandidates = 48;

    private const string HostSetup = """
        server {
            listen 127.0.0.1:18080;
            location = /stub_status { stub_status; access_log off; }
        }
        """;

    private const string ContainerSetup = """
        server {
            listen 18080;
            allow 127.0.0.1; allow 10.0.0.0/8; allow 172.16.0.0/12; allow 192.168.0.0/16; deny all;
            location = /stub_status { stub_status; access_log off; }
        }
        """;

    private StatusPageClient? _client;
    private ApplicationAddress? _httpAddress;
    private double _accepted = double.NaN;
    private double _difference;
    private double _dropped;

    public static ApplicationType Type { get; } = new("nginx", AddressFormats.Url, (target, context) => new NginxReader(target, context))
    {
        DefaultPort = 80,
        MatchesProgram = name => name is "nginx" or "openresty",
    };

    public async Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        var text = await ReadPageAsync(reading, cancellationToken).ConfigureAwait(false);
        var numbers = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
            .Select(word => StatusFields.ParseNumber(word))
            .Where(double.IsFinite)
            .ToList();

        // Tengine adds a fourth total, request_time.
        if (numbers is not [var active, var accepted, var handled, var requests, .., var readingCount, var writing, var waiting])
        {
            throw new InvalidDataException("the stub_status page is incomplete");
        }

        reading.AddCounter("nginx.requests", "{request}", requests);
        reading.AddCounter("nginx.connections.accepted", "{connection}", accepted);
        reading.AddCounter("nginx.connections.dropped", "{connection}", CountDropped(accepted, handled));
        reading.AddGauge("nginx.connections.active", "{connection}", active);
        reading.AddGauge("nginx.connections.count", "{connection}", readingCount, ("state", "reading"));
        reading.AddGauge("nginx.connections.count", "{connection}", writing, ("state", "writing"));
        reading.AddGauge("nginx.connections.count", "{connection}", waiting, ("state", "waiting"));
    }

    public void Dispose() => _client?.Dispose();

    private async Task<string> ReadPageAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        _client ??= new StatusPageClient(
            target,
            context,
            text => text.StartsWith("Active connections:", StringComparison.Ordinal),
            GetCandidates,
            ApplicationStatus.NeedsSetup(
                "stub_status is disabled or access is denied; save the snippet as /etc/nginx/conf.d/status.conf and reload nginx",
                target.Process?.Container is null ? HostSetup : ContainerSetup));

        // On ports other than 80 and 443, nginx may be a stream or mail proxy.
        reading.IsPortGuessed = !target.Addresses.Any(a => a.ListenPort is 80 or 443);
        try
        {
            return await _client.ReadAsync(reading, cancellationToken).ConfigureAwait(false);
        }
        catch (ApplicationStatusException e) when (e.Status is { IsDown: false, HasResponded: false } && _httpAddress is { } address)
        {
            // The config has no status page, so no request was sent.
            await address.ProbeAsync(cancellationToken).ConfigureAwait(false);
            throw new ApplicationStatusException(e.Status with { HasResponded = true });
        }
    }

    // Config files inside a container are not readable, so fall back to commonly used status paths.
    private IEnumerable<StatusPage> GetCandidates() =>
        (target.Process!.Container is null ? NginxConfig.FindStatusPages(context.Root, target, out _httpAddress) : null)
            ?.Distinct().Take(MaxCandidates)
            ?? StatusPageClient.GetDefaultCandidates(target, "/stub_status", "/nginx_status", "/basic_status");

    // nginx increments the two totals separately, so they differ briefly while another worker accepts a connection. Only a difference
    // that persists for two polls is counted.
    private double CountDropped(double accepted, double handled)
    {
        var difference = Math.Max(0, accepted - handled);
        _dropped = accepted >= _accepted ? Math.Max(_dropped, Math.Min(difference, _difference)) : difference;
        _accepted = accepted;
        _difference = difference;
        return _dropped;
    }
}
