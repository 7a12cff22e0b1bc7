using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.Storage.Legacy;
using ClusterMonitor.Seed.Web.Endpoints;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>
/// Serves the public status pages from memory. A page is rendered when its content changes and at least once per minute. The service is
/// idle while no page is configured.
/// </summary>
internal sealed class StatusPageService : IHostedService, IAsyncDisposable
{
    private const string BrowserRefreshSeconds = "60";

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The delay before warnings about unmatched components are logged. On the first startup, the local node and the checks are not
    /// registered immediately.
    /// </summary>
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromSeconds(5);

    private readonly SharedSettingsSource _settings;
    private readonly IncidentStore _incidents;
    private readonly IActorRef _router;
    private readonly SeedProblemRegistry _problems;
    private readonly TimeProvider _time;
    private readonly ILogger<StatusPageService> _logger;
    private readonly Lazy<LegacyComponentHistory> _legacyHistory;
    private readonly CancellationTokenSource _shutdown = new();
    private readonly long _startedAt;
    private Task _refreshTask = Task.CompletedTask;
    private SharedSettings? _appliedSettings;
    private ImmutableArray<StatusPageSettings> _pages = [];
    private ImmutableArray<string> _configErrors = [];
    private Dictionary<string, IReadOnlyDictionary<string, ComponentHistory>> _historiesByPage = [];
    private List<string> _warnings = [];
    private List<string> _reportedWarnings = [];
    private string _lastError = "";
    private long _lastRefreshMs;
    private (object? Histories, object? Incidents) _renderedInputs;
    private ImmutableArray<AnnouncedWindow> _renderedWindows = [];
    private volatile Dictionary<string, StatusPageCache> _responses = [];
    private volatile Dictionary<string, List<string>> _warningsByPage = [];

    public StatusPageService(
        SharedSettingsSource settings,
        IncidentStore incidents,
        IActorRef router,
        SeedProblemRegistry problems,
        DataFolder folder,
        TimeProvider time,
        ILogger<StatusPageService> logger)
    {
        _settings = settings;
        _incidents = incidents;
        _router = router;
        _problems = problems;
        _time = time;
        _logger = logger;
        _startedAt = time.GetTimestamp();
        _legacyHistory = new Lazy<LegacyComponentHistory>(
            () => LegacyComponentHistory.Read(folder.SeedDirectory), LazyThreadSafetyMode.PublicationOnly);
        ApplySettings(settings.Current);
    }

    public ImmutableArray<StatusPageSettings> Pages => _pages;

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns the current state of a page, or null if it is not published.</summary>
    public StatusPageSummaryDto? GetSummary(string name) => _responses.GetValueOrDefault(name)?.Headline is var (state, text)
        ? new StatusPageSummaryDto(name, PublicStateNames.GetName(state), text, _warningsByPage.GetValueOrDefault(name) ?? [])
        : null;

    public void Map(WebApplication app)
    {
        foreach (var suffix in (string[])["", "/{page}"])
        {
            Map($"/status{suffix}", CreateHtmlHandler((page, request) => page.GetHtml(request)));
            Map($"/status{suffix}.json", CreateCorsHandler((page, _) => page.Json));
            Map($"/status{suffix}.atom", CreateCorsHandler((page, _) => page.Feed));
            Map($"/status{suffix}.svg", CreateCorsHandler((page, request) => page.GetBadge(request)));
            Map($"/status-embed{suffix}", context =>
            {
                var headers = context.Response.Headers;
                headers.ContentSecurityPolicy = headers.ContentSecurityPolicy.ToString()
                    .Replace("frame-ancestors 'none'", "frame-ancestors *", StringComparison.Ordinal);
                return CreateHtmlHandler((page, request) => page.GetEmbeddedStatus(request))(context);
            });
        }

        void Map(string path, RequestDelegate handler) => app.MapGet(path, handler).WithMetadata(new AllowAnonymousMetadata());

        // Allow shared caches to store the response for a few seconds.
        RequestDelegate CreateHandler(Func<StatusPageCache, HttpRequest, CompressedResponse> getResponse) =>
            context => getResponse(GetPage(context.Request), context.Request).SendIfModifiedAsync(context, "public, max-age=10");

        // Use the Refresh header to reload the page without JavaScript. Set it on error pages too so that they recover automatically.
        RequestDelegate CreateHtmlHandler(Func<StatusPageCache, HttpRequest, CompressedResponse> getResponse) => context =>
        {
            context.Response.Headers["Refresh"] = BrowserRefreshSeconds;
            return CreateHandler(getResponse)(context);
        };

        // Allow cross-origin reads (Fetch Standard, section 3.3).
        RequestDelegate CreateCorsHandler(Func<StatusPageCache, HttpRequest, CompressedResponse> getResponse) => context =>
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
    /// Returns the requested page. The default page is not served at <c>status/NAME</c> because its relative links would break.
    /// </summary>
    private StatusPageCache GetPage(HttpRequest request) =>
        request.RouteValues["page"] as string is var name and not SharedKinds.DefaultStatusPage
        && _responses.TryGetValue(name ?? SharedKinds.DefaultStatusPage, out var page)
            ? page
            : throw new BadHttpRequestException("status page not found", StatusCodes.Status404NotFound);

    private async Task RunAsync()
    {
        var loop = _problems.CreateLoop("status page refresh");
        while (!_shutdown.IsCancellationRequested)
        {
            var settings = _settings.Current;
            await loop.RunOnceAsync(() => UpdateAsync(settings), _shutdown.Token).ConfigureAwait(false);
            await _settings.WhenChanged(settings)
                .WaitAsync(_pages.IsEmpty ? Timeout.InfiniteTimeSpan : RefreshInterval, _time, _shutdown.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task UpdateAsync(SharedSettings settings)
    {
        try
        {
            ApplySettings(settings);
            if (!_pages.IsEmpty)
            {
                await RefreshAsync(settings).ConfigureAwait(false);
            }

            _lastError = "";
        }
        catch (Exception e) when (e is UserError or AskTimeoutException or BadHttpRequestException or ArgumentException or IOException)
        {
            // Keep serving the last rendered pages, with their original timestamp, until a refresh succeeds.
            if (e.Message != _lastError)
            {
                _logger.LogWarning("Failed to refresh the status page: {Error}", e.Message);
            }

            _lastError = e.Message;
        }
    }

    /// <summary>Applies added and deleted pages immediately. Modified pages are updated on the next refresh.</summary>
    private void ApplySettings(SharedSettings settings)
    {
        if (ReferenceEquals(settings, _appliedSettings))
        {
            return;
        }

        _appliedSettings = settings;
        (_pages, _configErrors) = StatusPageSettings.ParseAll(settings);
        _responses = _pages.ToDictionary(
            page => page.Name,
            page => _responses.GetValueOrDefault(page.Name)
                ?? Render(page, ImmutableDictionary<string, ComponentHistory>.Empty, IncidentsDocument.Empty));
        _lastRefreshMs = 0;
        if (_pages.IsEmpty)
        {
            _warnings = [.. _configErrors];
            PublishWarnings();
        }
    }

    private async Task RefreshAsync(SharedSettings settings)
    {
        var now = NowMs;
        if (now / 60_000 != _lastRefreshMs / 60_000
            || !_warnings.SequenceEqual(_reportedWarnings)
            || await HasHistoryChangedAsync(now).ConfigureAwait(false))
        {
            await RefreshHistoriesAsync().ConfigureAwait(false);
            _lastRefreshMs = now;
        }

        // Wait until the settings are synchronized. Otherwise, a newly joined seed could overwrite the first seed's feed ID.
        if (settings.IsComplete)
        {
            _incidents.EnsureFeedId();
        }

        await ResolveLinkedIncidentsAsync().ConfigureAwait(false);
        var maintenance = await AskAsync<object>(new MaintenanceQuery()).ConfigureAwait(false) as PlannedMaintenances
            ?? new PlannedMaintenances();
        var incidents = _incidents.Current;
        var windows = AnnouncedWindow.List(maintenance.Plans, _incidents.CanceledWindows, _renderedWindows, now);
        if (_renderedInputs != (_historiesByPage, incidents) || !windows.SequenceEqual(_renderedWindows))
        {
            // Include paused pages. Otherwise, the default page would treat their components as deleted and show their incidents.
            var allPages = StatusPageSettings.ParseAll(settings, includePaused: true).Pages;
            _responses = _pages.ToDictionary(
                page => page.Name,
                page => Render(
                    page,
                    _historiesByPage[page.Name],
                    incidents.ForPage(page, allPages).WithRecurringMaintenance(windows.Where(window => window.IsOn(page.Name)))));
            _renderedInputs = (_historiesByPage, incidents);
            _renderedWindows = windows;
        }
    }

    private async Task<bool> HasHistoryChangedAsync(long nowMs)
    {
        var query = new EventsQuery { FromMs = _lastRefreshMs, ToMs = nowMs, Limit = 1, IncludeCorrections = true };
        var events = await AskAsync<EventsResponse>(query).ConfigureAwait(false);
        return events.Transitions.Count + events.Checks.Count > 0 || events.Corrections.Any(e => e.Correction.TimeMs >= query.FromMs);
    }

    private async Task RefreshHistoriesAsync()
    {
        var historiesByPage = new Dictionary<string, IReadOnlyDictionary<string, ComponentHistory>>(StringComparer.Ordinal);
        var warningsByPage = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        List<string> warnings = [.. _configErrors, .. _pages.SelectMany(page => page.Warnings), .. _incidents.Errors];
        foreach (var page in _pages)
        {
            var names = page.ComponentNames;
            var query = new ComponentsQuery { Components = { page.Components.Select(s => s.Selector) } };
            var histories = await AskAsync<ComponentHistories>(query).ConfigureAwait(false);
            historiesByPage[page.Name] = names
                .Zip(
                    histories.Components,
                    (name, history) => (name, page.IsDefault ? _legacyHistory.Value.MergeWith(name, history) : history))
                .ToDictionary(StringComparer.Ordinal);
            var unmatched = histories.Unmatched.OrderBy(u => u.Key).Select(u => $"{names[u.Key]}: {u.Value}").ToList();
            warningsByPage[page.Name] = [.. page.Warnings, .. unmatched];
            warnings.AddRange(unmatched.Select(warning => $"status page {(page.IsDefault ? "" : page.Name + ", ")}component {warning}"));
        }

        _historiesByPage = historiesByPage;
        _warningsByPage = warningsByPage;
        _warnings = warnings;
        if (_time.GetElapsedTime(_startedAt) >= StartupGracePeriod)
        {
            PublishWarnings();
        }
    }

    private void PublishWarnings()
    {
        if (_warnings.SequenceEqual(_reportedWarnings))
        {
            return;
        }

        foreach (var warning in _warnings.Except(_reportedWarnings))
        {
            _logger.LogWarning("Settings problem: {Warning}", warning);
        }

        _reportedWarnings = _warnings;
        _problems.Set(SeedProblemKind.Notice, "status pages", string.Join("; ", _reportedWarnings));
    }

    private Task<T> AskAsync<T>(object query) => _router.AskAsync<T>(query, _shutdown.Token, QueryTimeout);

    /// <summary>Resolves open incidents whose linked alert has resolved.</summary>
    private async Task ResolveLinkedIncidentsAsync()
    {
        var now = _time.GetUtcNow();
        foreach (var incident in _incidents.Current.Incidents.Where(i => i.Alert.Length > 0 && i.GetPhase(now) == IncidentPhase.Open))
        {
            var response = await AskAsync<object>(new AlertsQuery { Id = incident.Alert, ToMs = NowMs }).ConfigureAwait(false);
            if (response is AlertsResponse { Alerts: [_, ..] alerts } && alerts.All(alert => alert.State == AlertState.Resolved))
            {
                _incidents.Update(
                    _settings.Local.Explicit.Seed,
                    document => document.Resolve(incident.Id, new IncidentUpdate(now, "This incident has been resolved.", "")));
            }
        }
    }

    private StatusPageCache Render(
        StatusPageSettings page, IReadOnlyDictionary<string, ComponentHistory> histories, IncidentsDocument incidents) =>
            new(new StatusPageSnapshot(page, histories, incidents, _time.GetLocalNow(), _time.LocalTimeZone));
}
