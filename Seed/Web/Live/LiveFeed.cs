using System.Text.Json;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.Endpoints;

namespace ClusterMonitor.Seed.Web.Live;

/// <summary>Polls and serializes fleet changes once for all web clients of a scope. Polling stops while no client is connected.</summary>
/// <param name="caller">The caller whose role and scope limit the feed, or null for a viewer of the whole fleet.</param>
internal sealed class LiveFeed(IActorRef router, TimeProvider time, Caller? caller)
{
    /// <summary>
    /// The offset of the first poll within each second. Agents sample at the start of the second, and most samples arrive within this time.
    /// </summary>
    private const int PollOffsetMs = 100;

    /// <summary>
    /// The interval between additional polls, which pick up late samples. With clock skew, samples can arrive at any time.
    /// </summary>
    private const int PollIntervalMs = 250;

    /// <summary>The feed is considered idle if no frame has been produced for this long.</summary>
    private const int IdleThresholdMs = 1_500;

    private static readonly TimeSpan FleetTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AlertsTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _stateLock = new();
    private readonly Lock _pollLock = new();
    private readonly FleetState _fleet = new();
    private readonly AlertChangeTracker _alertTracker = new();
    private readonly ColumnarFleetSerializer _fleetSerializer = new();
    private readonly Dictionary<(string Kind, long SinceFrame), byte[]> _messageCache = [];
    private LiveFrame? _latestFrame;
    private Task<LiveFrame>? _pendingPoll;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    private bool IsActive => _latestFrame is { } last && NowMs - last.TimeMs < IdleThresholdMs;

    /// <summary>Returns the latest frame, waiting for a new one if the caller already has it.</summary>
    /// <exception cref="AskTimeoutException">The seed did not respond in time.</exception>
    public async Task<LiveFrame> GetNextFrameAsync(LiveFrame? lastFrame, CancellationToken cancellationToken) =>
        IsActive && _latestFrame is { } latest && latest != lastFrame
            ? latest
            : await GetOrStartPoll().WaitAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Returns the fleet changes since the specified frame as a gzip-compressed message.</summary>
    /// <param name="sinceFrame">The last frame that the client received, or 0 if none.</param>
    /// <param name="includeExtraColumns">Whether to include the numeric columns that the table does not display.</param>
    public byte[] GetFleetMessage(long sinceFrame, bool includeExtraColumns = false) => GetOrCreateMessage(
        includeExtraColumns ? "numbers" : "fleet",
        sinceFrame,
        writer => _fleetSerializer.Write(writer, sinceFrame, includeExtraColumns));

    /// <summary>Returns a header-only message for pages that display neither the fleet nor alerts.</summary>
    public byte[] GetHeaderMessage() => GetOrCreateMessage("time", sinceFrame: 0, writer =>
    {
        writer.WriteStartObject();
        ColumnarFleetSerializer.WriteHeader(writer, _fleet, _alertTracker.State);
        writer.WriteEndObject();
    });

    /// <summary>Returns the alert changes since the specified frame.</summary>
    /// <param name="sinceFrame">The last frame that the client received, or 0 if none.</param>
    public byte[] GetAlertsMessage(long sinceFrame) => GetOrCreateMessage("alerts", sinceFrame, writer =>
    {
        writer.WriteStartObject();
        ColumnarFleetSerializer.WriteHeader(writer, _fleet, _alertTracker.State);
        writer.WriteNumber("frame", _fleetSerializer.FrameNumber);
        _alertTracker.Write(writer, sinceFrame > _fleetSerializer.FrameNumber ? 0 : sinceFrame);
        writer.WriteEndObject();
    });

    /// <summary>Returns the node details together with the counts for the navigation menu.</summary>
    public byte[] GetNodeMessage(NodeDetail detail)
    {
        NodeDetailDto node;
        lock (_stateLock)
        {
            var firingCount = _alertTracker.State.IsLoaded ? AlertFormatter.CountFiring(_alertTracker.State.Counts) : (int?)null;
            node = new NodeDetailDto(detail, firingCount)
            {
                Seed = _fleet.Seed.Name,
                NodesDown = _fleet.Counts.UnavailableCount,
                ChecksDown = _fleet.Status is null ? null : _fleet.ChecksDown,
            };
        }

        return CompressedResponse.CreateLiveMessage(node);
    }

    /// <summary>
    /// Returns the node details for a client that already has the metric descriptors. The <c>values</c> and <c>totals</c> arrays replace
    /// the metrics and have the same order.
    /// </summary>
    public byte[] GetNodeValuesMessage(NodeDetail detail) => CompressedResponse.CreateLiveMessage(writer =>
    {
        writer.WriteStartObject();
        lock (_stateLock)
        {
            ColumnarFleetSerializer.WriteHeader(writer, _fleet, _alertTracker.State);
        }

        Json.Write(writer, "detail", new NodeDetailDto(detail, includeMetrics: false));
        WriteNumbers(writer, "values", detail.Current);
        WriteNumbers(writer, "totals", detail.Totals);
        writer.WriteEndObject();
    });

    private static void WriteNumbers(Utf8JsonWriter writer, string name, IEnumerable<double> numbers)
    {
        writer.WriteStartArray(name);
        foreach (var number in numbers)
        {
            if (double.IsFinite(number))
            {
                writer.WriteNumberValue(number);
            }
            else
            {
                writer.WriteNullValue();
            }
        }

        writer.WriteEndArray();
    }

    private static object WithCaller(Caller? caller, IMessage request) => caller is null ? request : new CallerRequest(caller, request);

    private byte[] GetOrCreateMessage(string kind, long sinceFrame, Action<Utf8JsonWriter> write)
    {
        lock (_stateLock)
        {
            return _messageCache.TryGetValue((kind, sinceFrame), out var cached)
                ? cached
                : _messageCache[(kind, sinceFrame)] = CompressedResponse.CreateLiveMessage(write);
        }
    }

    private Task<LiveFrame> GetOrStartPoll()
    {
        lock (_pollLock)
        {
            return _pendingPoll is { IsCompleted: false } ? _pendingPoll : _pendingPoll = PollAsync();
        }
    }

    private async Task<LiveFrame> PollAsync()
    {
        // After an idle period, request a full snapshot, which includes the last minute of samples.
        var pull = IsActive ? null : new FleetPull { IncludeStatus = true };
        while (true)
        {
            if (pull is null)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(PollIntervalMs - ((NowMs - PollOffsetMs) % PollIntervalMs)), time)
                    .ConfigureAwait(false);
            }

            pull ??= new FleetPull
            {
                SeedIncarnation = _fleet.SeedIncarnation,
                KnownVersion = _fleet.Version,
                IncludeStatus = true,
                StatusVersion = _fleet.Status?.Version ?? 0,
            };
            var changes = await router.AskAsync<FleetFrame>(WithCaller(caller, pull), CancellationToken.None, FleetTimeout)
                .ConfigureAwait(false);
            if (changes.Nodes.Count + changes.Removed.Count > 0 || changes.Status is not null
                || changes.TimeMs / 1_000 != _latestFrame?.TimeMs / 1_000)
            {
                var alertsPull = WithCaller(caller, _alertTracker.State.CreatePullRequest());
                if (ApplyChanges(changes, await PullAsync(router, alertsPull, AlertsTimeout).ConfigureAwait(false)) is { } frame)
                {
                    return _latestFrame = frame;
                }
            }

            pull = null;
        }
    }

    /// <summary>
    /// Sends a request. A timeout is returned as a result instead of being thrown, so that fleet updates continue even if alerts are
    /// unavailable.
    /// </summary>
    private static async Task<object> PullAsync(IActorRef router, object request, TimeSpan timeout)
    {
        try
        {
            return await router.Ask<object>(request, timeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException e)
        {
            return e;
        }
    }

    /// <summary>Applies the changes and returns the new frame, or null if the changes do not match the current state.</summary>
    private LiveFrame? ApplyChanges(FleetFrame changes, object alerts)
    {
        lock (_stateLock)
        {
            _alertTracker.Apply(alerts, _fleetSerializer.FrameNumber + 1);

            if (!_fleet.Apply(changes))
            {
                return null;
            }

            _fleetSerializer.Update(_fleet, _alertTracker.State);
            _messageCache.Clear();
            return new LiveFrame(
                changes.TimeMs,
                changes.Nodes.Where(n => n.Summary is not null).Select(n => _fleet.Find(n.NodeId)!.Name).ToHashSet(StringComparer.Ordinal));
        }
    }
}

/// <param name="UpdatedNodes">The names of the nodes that have new samples.</param>
internal sealed record LiveFrame(long TimeMs, IReadOnlySet<string> UpdatedNodes);
