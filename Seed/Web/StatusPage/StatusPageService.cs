using System.Collections.Concurrent;
using System.Security.Cryptography;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Legacy;
using ClusterMonitor.Seed.Web.Endpoints;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>
/// Serves the public status page from memory. The page is rendered when its content changes and at least once per minute.
/// </summary>
internal sealed class StatusPageService : IHostedService, IAsyncDisposable
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The delay before warnings about unmatched components are logged. On the first startup, the local node and the checks are not
    /// registered immediately.
    /// </summary>
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromSeconds(5);

    /// <summary>The supported availability ranges for badges, in days.</summary>
    private static readonly Dictionary<string, int> BadgeRangeDays = new() { ["7d"] = 7, ["30d"] = 30, ["90d"] = 90 };

    private readonly IActorRef _router;
    private readonly TimeProvider _time;
    private readonly ILogger<StatusPageService> _logger;
    private readonly Lazy<LegacyComponentHistory> _legacyHistory;
    private readonly CancellationTokenSource _shutdown = new();
    private readonly long _startedAt;
    private Task _refreshTask = Task.CompletedTask;
    private IReadOnlyDictionary<string, ServicePast> _componentHistories = ImmutableDictionary<string, ServicePast>.Empty;
    private List<string> _warnings = [];
    private List<string> _reportedWarnings = [];
    private long _lastRefreshMs;
    private (object? Past, IncidentsDocument Incidents, string Maintenance) _renderedInputs = (null, IncidentsDocument.Empty, "");
    private CachedResponses _responses;

    public StatusPageService(
        StatusPageSettings settings, IActorRef router, DataFolder folder, TimeProvider time, ILogger<StatusPageService> logger)
    {
        Settings = settings;
        _router = router;
        _time = time;
        _logger = logger;
        _startedAt = time.GetTimestamp();
        _legacyHistory = new Lazy<LegacyComponentHistory>(
            () => LegacyComponentHistory.Read(folder.SeedDirectory), LazyThreadSafetyMode.PublicationOnly);
        Incidents = IncidentsDocument.OpenStore(folder);
        _responses = Render(IncidentsDocument.Empty);
    }

    public StatusPageSettings Settings { get; }

    public JsonFileStore<IncidentsDocument> Incidents { get; }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Map(WebApplication app)
    {
        Map("/status", CreateHandler(_ => _responses.Html));
        Map("/status.json", CreateCorsHandler(_ => _responses.Json));
        Map("/status.atom", CreateCorsHandler(_ => _responses.Feed));
        Map("/status.svg", CreateCorsHandler(GetBadge));
        Map("/status-embed", context =>
        {
            var headers = context.Response.Headers;
            headers.ContentSecurityPolicy =
                headers.ContentSecurityPolicy.ToString().Replace("frame-ancestors 'none'", "frame-ancestors *", StringComparison.Ordinal);
            return CreateHandler(GetEmbeddedStatus)(context);
        });

        void Map(string path, RequestDelegate handler) => app.MapGet(path, handler).WithMetadata(new AllowAnonymousMetadata());

        // Allow shared caches to store the response for a few seconds.
        static RequestDelegate CreateHandler(Func<HttpRequest, CompressedResponse> getResponse) =>
            context => getResponse(context.Request).SendIfModifiedAsync(context, "public, max-age=10");

        // Allow cross-origin reads (Fetch Standard, section 3.3).
        static RequestDelegate CreateCorsHandler(Func<HttpRequest, CompressedResponse> getResponse) => context =>
        {
            context.Response.Headers.AccessControlAllowOrigin = "*";
            return CreateHandler(getResponse)(context);
        };
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _refreshTask = RunAsync();
        return Task.CompletedTask;
    }

    /// <summary>Keeps refreshing until disposal, because the web server serves the page until then.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync().ConfigureAwait(false);
        await _refreshTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _shutdown.Dispose();
    }

    /// <summary>
    /// Returns the badge for a query such as <c>?service=Orders&amp;availability=30d</c>. Without <c>service</c>, the badge shows the
    /// overall status.
    /// </summary>
    private CompressedResponse GetBadge(HttpRequest request)
    {
        var name = request.Query["service"].ToString();
        var days = 0;
        var component = name.Length == 0 ? null : Settings.Components.FirstOrDefault(s => s.Name == name)
            ?? throw new BadHttpRequestException($"status page component \"{name}\" not found", StatusCodes.Status404NotFound);
        if (request.Query["availability"].ToString() is { Length: > 0 } range && !BadgeRangeDays.TryGetValue(range, out days))
        {
            throw new BadHttpRequestException($"availability must be one of {string.Join(", ", BadgeRangeDays.Keys)}");
        }

        return _responses.GetOrAdd($"badge {days} {name}", state => new CompressedResponse(
            "image/svg+xml",
            days == 0 ? BadgeRenderer.RenderState(state, component) : BadgeRenderer.RenderAvailability(state, component, days)));
    }

    private CompressedResponse GetEmbeddedStatus(HttpRequest request)
    {
        var theme = request.Query["theme"].ToString();
        return theme is "" or "light" or "dark"
            ? _responses.GetOrAdd(
                $"embedded {theme}",
                state => new CompressedResponse("text/html; charset=utf-8", EmbeddedStatusRenderer.Render(state, theme)))
            : throw new BadHttpRequestException("theme must be light or dark");
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(RefreshInterval, _time);
        var lastError = "";
        do
        {
            try
            {
                await RefreshAsync().ConfigureAwait(false);
                lastError = "";
            }
            catch (Exception e) when (!_shutdown.IsCancellationRequested)
            {
                // Keep serving the last rendered page, with its original timestamp, until a refresh succeeds.
                if (e.Message != lastError)
                {
                    _logger.LogWarning("Failed to refresh the status page: {Error}", e.Message);
                }

                lastError = e.Message;
            }
        }
        while (await timer.WaitForNextTickAsync(_shutdown.Token).ConfigureAwait(false));
    }

    private async Task RefreshAsync()
    {
        var now = NowMs;
        if (now / 60_000 != _lastRefreshMs / 60_000
            || !_warnings.SequenceEqual(_reportedWarnings)
            || await AskAsync<EventsAnswer>(new EventsQuery { FromMs = _lastRefreshMs, ToMs = now, Limit = 1 }).ConfigureAwait(false)
                is { Transitions.Count: > 0 } or { Services.Count: > 0 })
        {
            var query = new ServicesQuery { Services = { Settings.Components.Select(s => s.Selector) } };
            var histories = await AskAsync<ServicesPast>(query).ConfigureAwait(false);
            _componentHistories = Settings.ComponentNames.Zip(
                histories.Services, (name, history) => (name, _legacyHistory.Value.MergeWith(name, history)))
                .ToDictionary(StringComparer.Ordinal);
            Incidents.Update(document => (
                document.EnsureFeedId(RandomNumberGenerator.GetHexString(32, lowercase: true))
                    .WithPageInfo(new(Settings.ComponentNames, _time.LocalTimeZone.Id)),
                true));
            _lastRefreshMs = now;
            _warnings = [.. histories.Unmatched.OrderBy(u => u.Key)
                .Select(u => $"status page component {Settings.ComponentNames[u.Key]}: {u.Value}")];
            PublishWarnings();
        }

        await ResolveLinkedIncidentsAsync().ConfigureAwait(false);
        var maintenance = await AskAsync<object>(new MaintenanceQuery()).ConfigureAwait(false) as PlannedMaintenances
            ?? new PlannedMaintenances();
        if (_renderedInputs != (_componentHistories, Incidents.Read(), maintenance.ToString()))
        {
            _renderedInputs = (_componentHistories, Incidents.Read(), maintenance.ToString());
            _responses = Render(_renderedInputs.Incidents.WithRecurringMaintenance(maintenance.Plans));
        }
    }

    private void PublishWarnings()
    {
        if (_warnings.SequenceEqual(_reportedWarnings) || _time.GetElapsedTime(_startedAt) < StartupGracePeriod)
        {
            return;
        }

        foreach (var warning in _warnings.Except(_reportedWarnings))
        {
            _logger.LogWarning("Status page warning: {Warning}", warning);
        }

        _reportedWarnings = _warnings;
        _router.Tell(new WarningRaised("status-page", string.Join("; ", _reportedWarnings)));
    }

    private Task<T> AskAsync<T>(object query) => _router.AskAsync<T>(query, _shutdown.Token, QueryTimeout);

    /// <summary>Resolves open incidents whose linked alert has resolved.</summary>
    private async Task ResolveLinkedIncidentsAsync()
    {
        var now = _time.GetUtcNow();
        foreach (var incident in Incidents.Read().Incidents.Where(i => i.Alert.Length > 0 && i.GetPhase(now) == IncidentPhase.Open))
        {
            var response = await AskAsync<object>(new AlertsQuery { Id = incident.Alert, ToMs = NowMs }).ConfigureAwait(false);
            if (response is AlertsAnswer { Alerts: [{ State: AlertState.Resolved }] })
            {
                Incidents.Update(
                    document => document.Resolve(incident.Id, new IncidentUpdate(now, "This incident has been resolved.", "")));
            }
        }
    }

    private CachedResponses Render(IncidentsDocument incidents)
    {
        var state = new StatusPageSnapshot(Settings, _componentHistories, incidents, _time.GetLocalNow(), _time.LocalTimeZone);
        return new CachedResponses(
            state,
            new CompressedResponse("text/html; charset=utf-8", StatusPageRenderer.Render(state)),
            CompressedResponse.FromJson(StatusPageMapper.ToDto(state)),
            new CompressedResponse("application/atom+xml; charset=utf-8", StatusPageFeedWriter.Write(state)));
    }

    private sealed record CachedResponses(
        StatusPageSnapshot State, CompressedResponse Html, CompressedResponse Json, CompressedResponse Feed)
    {
        private readonly ConcurrentDictionary<string, CompressedResponse> _cache = new(StringComparer.Ordinal);

        /// <summary>Returns a rarely requested response, rendering it on first use.</summary>
        public CompressedResponse GetOrAdd(string key, Func<StatusPageSnapshot, CompressedResponse> factory) =>
            _cache.GetOrAdd(key, _ => factory(State));
    }
}
