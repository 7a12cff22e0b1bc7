using System.Collections.Concurrent;
using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Checks;

/// <param name="RegistrarExpiresAt">The end of the paid period. Many registries extend their own date before the owner has paid.</param>
internal sealed record DomainRegistration(DateTimeOffset? RegistryExpiresAt, DateTimeOffset? RegistrarExpiresAt, string[] Statuses)
{
    /// <summary>Gets the earlier date, or null if neither is published.</summary>
    public DateTimeOffset? ExpiresAt => new[] { RegistryExpiresAt, RegistrarExpiresAt }.Min();
}

/// <summary>
/// Looks up domains by RDAP (RFC 9082 and RFC 9083). Registries limit the request rate, so responses and errors are cached regardless of
/// the check's interval, and each server gets one request at a time.
/// </summary>
/// <param name="bootstrapUrl">The registry that maps top-level domains to RDAP services (RFC 9224).</param>
internal sealed class RdapClient(ProbeDialer dialer, string bootstrapUrl)
{
    public const string IanaBootstrapUrl = "https://data.iana.org/rdap/dns.json";

    /// <summary>The bootstrap registry has about 100 KiB.</summary>
    private const int MaxResponseBytes = 1024 * 1024;

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromDays(1);

    /// <summary>The refresh interval of a domain that is expiring or missing, so that a renewal is noticed soon.</summary>
    private static readonly TimeSpan ShortRefreshInterval = TimeSpan.FromHours(1);

    private static readonly TimeSpan ExpiringPeriod = TimeSpan.FromDays(30);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(15);

    /// <summary>How long the last response is used while the server fails. An outage of a registry does not affect its domains.</summary>
    private static readonly TimeSpan MaxStaleness = TimeSpan.FromDays(7);

    private static readonly HttpOptions Request = new() { Headers = { ["Accept"] = "application/rdap+json, application/json" } };

    private readonly HttpProber _httpProber = new(dialer);
    private readonly ConcurrentDictionary<Uri, CacheEntry> _cache = new();
    private readonly ConcurrentDictionary<string, Server> _servers = new(StringComparer.Ordinal);

    /// <param name="baseUrl">The RDAP service, or an empty string to find it in the bootstrap registry.</param>
    /// <exception cref="CheckException">The lookup failed, and there is no recent response.</exception>
    public async Task<DomainRegistration> GetDomainAsync(string domain, string baseUrl, ProbeContext context)
    {
        if (baseUrl.Length == 0)
        {
            baseUrl = await FindServiceAsync(domain, context).ConfigureAwait(false);
        }

        if (!HostNames.TryParseUrl($"{baseUrl.TrimEnd('/')}/domain/{Uri.EscapeDataString(domain)}", out var url))
        {
            throw CheckException.Inconclusive($"invalid RDAP service URL {CheckReasonFormatter.Quote(baseUrl)}");
        }

        return await GetAsync(url, ParseDomain, context).ConfigureAwait(false) as DomainRegistration
            ?? throw CheckException.Failed($"{domain} is not registered according to {url.Host}; the target must not be a subdomain");
    }

    /// <summary>RFC 9083, sections 4.5 and 4.6.</summary>
    private static DomainRegistration ParseDomain(JsonElement domain)
    {
        if (!domain.TryGetProperty("objectClassName", out _) && !domain.TryGetProperty("events", out _))
        {
            throw CheckException.Failed("response is not a domain object");
        }

        return new(GetDate("expiration"), GetDate("registrar expiration"), [.. GetItems(domain, "status").Select(item => item.ToString())]);

        DateTimeOffset? GetDate(string eventAction)
        {
            var date = GetItems(domain, "events")
                .Where(item => item.TryGetProperty("eventAction", out var action) && action.ValueEquals(eventAction))
                .Select(item => item.GetProperty("eventDate").GetString())
                .FirstOrDefault();
            return date is null ? null : DateTimeOffset.Parse(date, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
        }

        static IEnumerable<JsonElement> GetItems(JsonElement parent, string name) =>
            parent.TryGetProperty(name, out var array) && array.ValueKind == JsonValueKind.Array ? array.EnumerateArray() : [];
    }

    /// <summary>Each service is a list of domains and a list of URLs, of which HTTPS is preferred (RFC 9224, section 3).</summary>
    private static Dictionary<string, string> ParseBootstrap(JsonElement registry)
    {
        var urlsByDomain = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var service in registry.GetProperty("services").EnumerateArray())
        {
            if (service[1].EnumerateArray().Select(item => item.ToString())
                .MaxBy(item => item.StartsWith("https:", StringComparison.OrdinalIgnoreCase)) is { } url)
            {
                foreach (var domain in service[0].EnumerateArray())
                {
                    urlsByDomain.TryAdd(domain.ToString(), url);
                }
            }
        }

        return urlsByDomain;
    }

    /// <summary>The longest matching suffix determines the service (RFC 9224, section 4).</summary>
    private async Task<string> FindServiceAsync(string domain, ProbeContext context)
    {
        var services = await GetAsync(new Uri(bootstrapUrl), ParseBootstrap, context).ConfigureAwait(false) as Dictionary<string, string>
            ?? throw CheckException.Inconclusive($"RDAP bootstrap registry not found at {bootstrapUrl}");
        var labels = domain.Split('.');
        return Enumerable.Range(0, labels.Length + 1).Select(start => services.GetValueOrDefault(string.Join('.', labels[start..])))
            .FirstOrDefault(url => url is not null)
            ?? throw CheckException.Inconclusive($"IANA lists no RDAP service for .{labels[^1]}; if the registry has one, set rdap-url");
    }

    /// <summary>Returns the parsed response, or null if the status was 404.</summary>
    private async Task<object?> GetAsync(Uri url, Func<JsonElement, object> parse, ProbeContext context)
    {
        if (!_cache.TryGetValue(url, out var entry) || context.Now >= entry.RefreshAt)
        {
            entry = await RefreshAsync(url, parse, context).ConfigureAwait(false);
        }

        return context.Now < entry.UsableUntil
            ? entry.Value
            : throw CheckException.Inconclusive($"RDAP lookup at {url.Host}: {entry.Error}");
    }

    private async Task<CacheEntry> RefreshAsync(Uri url, Func<JsonElement, object> parse, ProbeContext context)
    {
        var server = _servers.GetOrAdd(url.Authority, _ => new Server());
        context.BeginStep($"waiting for other RDAP lookups at {url.Host}");
        try
        {
            await server.Gate.WaitAsync(context.TimeoutToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            var stale = _cache.GetValueOrDefault(url) ?? new CacheEntry(null, default, default);
            return stale with { Error = "timed out waiting for other lookups" };
        }

        try
        {
            var previous = _cache.GetValueOrDefault(url) ?? new CacheEntry(null, default, default);
            if (context.Now < previous.RefreshAt)
            {
                return previous;
            }

            // Evict the domains of removed checks.
            foreach (var unused in _cache.Where(pair => context.Now - pair.Value.RefreshAt > MaxStaleness))
            {
                _cache.TryRemove(unused);
            }

            return _cache[url] = context.Now < server.BlockedUntil
                ? previous with { RefreshAt = server.BlockedUntil, Error = server.BlockReason }
                : await FetchAsync(url, parse, previous, server, context).ConfigureAwait(false);
        }
        finally
        {
            server.Gate.Release();
        }
    }

    private async Task<CacheEntry> FetchAsync(
        Uri url, Func<JsonElement, object> parse, CacheEntry previous, Server server, ProbeContext context)
    {
        try
        {
            using var response = await _httpProber.GetResponseAsync(url, Request, context).ConfigureAwait(false);
            if (response.StatusCode is HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable)
            {
                // RFC 7480, section 5.5.
                var delay = response.Headers.RetryAfter?.Delta ?? (response.Headers.RetryAfter?.Date - context.Now) ?? RetryDelay;
                server.BlockedUntil = context.Now + TimeSpan.FromTicks(Math.Clamp(delay.Ticks, RetryDelay.Ticks, RefreshInterval.Ticks));
                server.BlockReason = HttpProber.FormatStatus(response);
            }

            var value = response.StatusCode switch
            {
                HttpStatusCode.OK => parse(await ReadJsonAsync(response, context).ConfigureAwait(false)),
                HttpStatusCode.NotFound => null,
                _ => throw CheckException.Failed(HttpProber.FormatStatus(response)),
            };
            var isUrgent = value is null || (value is DomainRegistration domain && domain.ExpiresAt - context.Now < ExpiringPeriod);
            return new CacheEntry(value, context.Now + (isUrgent ? ShortRefreshInterval : RefreshInterval), context.Now + MaxStaleness);
        }
        catch (Exception e) when (ProbeDispatcher.ClassifyException(e, context, context.TimeoutToken.IsCancellationRequested)
            is (CheckOutcome.Failed, var reason))
        {
            return previous with { RefreshAt = context.Now + RetryDelay, Error = reason };
        }
        finally
        {
            // These describe the RDAP server, not the domain.
            context.Result.Status = 0;
            context.Result.CertificateUntilMs = 0;
        }
    }

    private static async Task<JsonElement> ReadJsonAsync(HttpResponseMessage response, ProbeContext context)
    {
        context.BeginStep("reading the response");
        await response.Content.LoadIntoBufferAsync(MaxResponseBytes, context.TimeoutToken).ConfigureAwait(false);
        try
        {
            return JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(context.TimeoutToken).ConfigureAwait(false));
        }
        catch (JsonException)
        {
            throw CheckException.Failed("response is not JSON");
        }
    }

    /// <param name="Error">The reason that the last request failed. The value of an earlier response is kept.</param>
    private sealed record CacheEntry(object? Value, DateTimeOffset RefreshAt, DateTimeOffset UsableUntil, string Error = "");

    private sealed class Server
    {
        public SemaphoreSlim Gate { get; } = new(1);

        public DateTimeOffset BlockedUntil { get; set; }

        public string BlockReason { get; set; } = "";
    }
}
