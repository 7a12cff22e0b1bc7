using System.Collections.Concurrent;
using System.Security.Cryptography;
using ClusterMonitor.Seed.Upgrade;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Public;

/// <summary>The page for everybody: made when something on it changes, and once a minute; readers are answered from memory.</summary>
internal sealed class PublicPage : IAsyncDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pace = TimeSpan.FromSeconds(2);

    /// <summary>On a first start, the seed's own node and the checks are not known at once.</summary>
    private static readonly TimeSpan s_startupGrace = TimeSpan.FromSeconds(5);

    /// <summary>Spans of the availability on a badge, in days.</summary>
    private static readonly Dictionary<string, int> s_spans = new() { ["7d"] = 7, ["30d"] = 30, ["90d"] = 90 };

    private readonly IActorRef _door;
    private readonly TimeProvider _time;
    private readonly Action<string> _warn;
    private readonly Lazy<LegacyServiceHistory> _former;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _running;
    private readonly long _startedAt;
    private IReadOnlyDictionary<string, ServicePast> _past = ImmutableDictionary<string, ServicePast>.Empty;
    private List<string> _unmatched = [];
    private List<string> _reported = [];
    private long _readMs;
    private (object? Past, StatusIncidents Incidents, string Planned) _shown = (null, StatusIncidents.Empty, "");
    private Answers _answers;

    /// <param name="warn">Gets errors that keep the page from being updated, and settings that match nothing.</param>
    public PublicPage(PublicSettings settings, IActorRef door, DataFolder folder, TimeProvider time, Action<string> warn)
    {
        Settings = settings;
        _door = door;
        _time = time;
        _warn = warn;
        _startedAt = time.GetTimestamp();
        _former = new Lazy<LegacyServiceHistory>(() => LegacyServiceHistory.Read(folder.Seed), LazyThreadSafetyMode.PublicationOnly);
        Incidents = StatusIncidents.In(folder);
        _answers = Make(StatusIncidents.Empty);
        _running = RunAsync();
    }

    public PublicSettings Settings { get; }

    public JsonFileStore<StatusIncidents> Incidents { get; }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Map(WebApplication app)
    {
        Map("/status", SendAsync(_ => _answers.Html));
        Map("/status.json", SendToAllSitesAsync(_ => _answers.Json));
        Map("/status.atom", SendToAllSitesAsync(_ => _answers.Feed));
        Map("/status.svg", SendToAllSitesAsync(BadgeFor));
        Map("/status-embed", http =>
        {
            var headers = http.Response.Headers;
            headers.ContentSecurityPolicy =
                headers.ContentSecurityPolicy.ToString().Replace("frame-ancestors 'none'", "frame-ancestors *", StringComparison.Ordinal);
            return SendAsync(EmbeddedFor)(http);
        });

        void Map(string path, RequestDelegate answer) => app.MapGet(path, answer).WithMetadata(new AllowAnonymousMetadata());

        // Caches between the seed and its readers may keep it for a few seconds.
        static RequestDelegate SendAsync(Func<HttpRequest, CompressedResponse> answer) =>
            http => answer(http.Request).SendChangedAsync(http, "public, max-age=10");

        // Scripts of other websites may read it (Fetch Standard, 3.3).
        static RequestDelegate SendToAllSitesAsync(Func<HttpRequest, CompressedResponse> answer) => http =>
        {
            http.Response.Headers.AccessControlAllowOrigin = "*";
            return SendAsync(answer)(http);
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    /// <summary><c>?service=Orders&amp;availability=30d</c>; without a service it is about the whole page.</summary>
    private CompressedResponse BadgeFor(HttpRequest request)
    {
        var name = request.Query["service"].ToString();
        var days = 0;
        var service = name.Length == 0 ? null : Settings.Services.FirstOrDefault(s => s.Name == name)
            ?? throw new BadHttpRequestException($"the status page has no service \"{name}\"", StatusCodes.Status404NotFound);
        if (request.Query["availability"].ToString() is { Length: > 0 } span && !s_spans.TryGetValue(span, out days))
        {
            throw new BadHttpRequestException($"availability must be one of {string.Join(", ", s_spans.Keys)}");
        }

        return _answers.Get($"badge {days} {name}", state => new CompressedResponse(
            "image/svg+xml", days == 0 ? Badge.OfState(state, service) : Badge.OfAvailability(state, service, days)));
    }

    private CompressedResponse EmbeddedFor(HttpRequest request)
    {
        var theme = request.Query["theme"].ToString();
        return theme is "" or "light" or "dark"
            ? _answers.Get($"embedded {theme}", state => new CompressedResponse("text/html; charset=utf-8", EmbeddedStatus.Write(state, theme)))
            : throw new BadHttpRequestException("theme must be light or dark");
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(s_pace, _time);
        var trouble = "";
        do
        {
            try
            {
                await LookAsync().ConfigureAwait(false);
                trouble = "";
            }
            catch (Exception e) when (!_end.IsCancellationRequested)
            {
                // While the seed or its disk refuse, the page stays unchanged, with its time.
                if (e.Message != trouble)
                {
                    _warn($"the public page is not up to date: {e.Message}");
                }

                trouble = e.Message;
            }
        }
        while (await timer.WaitForNextTickAsync(_end.Token).ConfigureAwait(false));
    }

    private async Task LookAsync()
    {
        var now = NowMs;
        if (now / 60_000 != _readMs / 60_000
            || !_unmatched.SequenceEqual(_reported)
            || await AskAsync<EventsAnswer>(new EventsQuery { FromMs = _readMs, ToMs = now, Limit = 1 }).ConfigureAwait(false)
                is { Transitions.Count: > 0 } or { Services.Count: > 0 })
        {
            var query = new ServicesQuery { Services = { Settings.Services.Select(s => s.Parts) } };
            var past = await AskAsync<ServicesPast>(query).ConfigureAwait(false);
            _past = Settings.Names.Zip(past.Services, (name, known) => (name, _former.Value.Before(name, known)))
                .ToDictionary(StringComparer.Ordinal);
            Incidents.Update(book => (
                book.NameFeed(RandomNumberGenerator.GetHexString(32, lowercase: true)).On(new(Settings.Names, _time.LocalTimeZone.Id)),
                true));
            _readMs = now;
            _unmatched = [.. past.Unmatched.OrderBy(u => u.Key).Select(u => $"status page service {Settings.Names[u.Key]}: {u.Value}")];
            ReportUnmatched();
        }

        await EndWithAlertsAsync().ConfigureAwait(false);
        var planned = await AskAsync<object>(new MaintenanceQuery()).ConfigureAwait(false) as PlannedMaintenances
            ?? new PlannedMaintenances();
        if (_shown != (_past, Incidents.Read(), planned.ToString()))
        {
            _shown = (_past, Incidents.Read(), planned.ToString());
            _answers = Make(_shown.Incidents.With(planned.Plans));
        }
    }

    private void ReportUnmatched()
    {
        if (_unmatched.SequenceEqual(_reported) || _time.GetElapsedTime(_startedAt) < s_startupGrace)
        {
            return;
        }

        _unmatched.Except(_reported).ToList().ForEach(_warn);
        _reported = _unmatched;
        _door.Tell(new WarningRaised("status-page", string.Join("; ", _reported)));
    }

    private Task<T> AskAsync<T>(object question) => _door.AskAsync<T>(question, _end.Token, s_patience);

    /// <summary>An incident that was opened from an alert is over with it.</summary>
    private async Task EndWithAlertsAsync()
    {
        var now = _time.GetUtcNow();
        foreach (var incident in Incidents.Read().Incidents.Where(i => i.Alert.Length > 0 && i.Phase(now) == IncidentPhase.Open))
        {
            var answer = await AskAsync<object>(new AlertsQuery { Id = incident.Alert, ToMs = NowMs }).ConfigureAwait(false);
            if (answer is AlertsAnswer { Alerts: [{ State: AlertState.Resolved }] })
            {
                Incidents.Update(book => book.End(incident.Id, new IncidentUpdate(now, "It is over.", "")));
            }
        }
    }

    private Answers Make(StatusIncidents incidents)
    {
        var state = new PublicState(Settings, _past, incidents, _time.GetLocalNow(), _time.LocalTimeZone);
        return new Answers(
            state,
            new CompressedResponse("text/html; charset=utf-8", PublicHtml.Write(state)),
            CompressedResponse.Of(PublicJson.Of(state)),
            new CompressedResponse("application/atom+xml; charset=utf-8", PublicFeed.Write(state)));
    }

    private sealed record Answers(PublicState State, CompressedResponse Html, CompressedResponse Json, CompressedResponse Feed)
    {
        private readonly ConcurrentDictionary<string, CompressedResponse> _others = new(StringComparer.Ordinal);

        /// <summary>Rare answers are made for the first who asks.</summary>
        public CompressedResponse Get(string key, Func<PublicState, CompressedResponse> make) => _others.GetOrAdd(key, _ => make(State));
    }
}
