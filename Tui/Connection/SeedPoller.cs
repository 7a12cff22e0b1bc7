using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Tui.Connection;

/// <summary>
/// Polls the seed by sending the dashboard's active requests. If the seed stops responding, the poller retries the handshake indefinitely
/// and fails over to other seeds if there are any.
/// </summary>
internal sealed class SeedPoller : ReceiveActor, IWithTimers
{
    /// <summary>
    /// The maximum number of responses waiting for the UI thread. Without a limit, responses would accumulate while terminal output is
    /// blocked, which can last for days.
    /// </summary>
    public const int MaxPendingResponses = 100;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);
    private const int ThrottleFactor = 10;

    /// <summary>
    /// The interval between fleet frames. Requests with at least this interval are sent when a frame arrives and need no timer.
    /// </summary>
    private static readonly TimeSpan FrameInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The amount of time by which a request may be sent early. Frames do not arrive exactly one second apart, so a request could otherwise
    /// be delayed by a full second.
    /// </summary>
    private static readonly TimeSpan JitterTolerance = TimeSpan.FromMilliseconds(200);

    private readonly ICanTell _endpoint;
    private readonly SeedPollerOptions _options;
    private readonly Action<Action<AppState>> _postStateUpdate;
    private readonly HashSet<string> _busyQueues = new(StringComparer.Ordinal);
    private Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private ulong _incarnation;
    private bool _isHandshakeComplete;
    private bool _isLive;
    private bool _isConnectionLost;
    private long _postedResponseCount;
    private long _handledResponseCount;
    private ConnectionError _linkError = ConnectionError.None;

    /// <param name="endpoint">The seed's dashboard endpoint, as a local reference or a remote selection.</param>
    /// <param name="postStateUpdate">Queues a state update on the UI thread. Must not block.</param>
    public SeedPoller(ICanTell endpoint, SeedPollerOptions options, Action<Action<AppState>> postStateUpdate)
    {
        _endpoint = endpoint;
        _options = options;
        _postStateUpdate = postStateUpdate;
        Receive<ActiveRequests>(OnActiveRequests);
        Receive<SeedRequest>(OnCommand);
        Receive<ResponseReceived>(OnResponseReceived);
        Receive<Action>(callback => callback()); // Timers deliver their callbacks as Action messages.
        Receive<HandshakeCompleted>(OnHandshakeCompleted);
        Receive<ConnectionError>(error => _linkError = error);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => SendHello();

    private TimeSpan Now => _options.Time.GetElapsedTime(0);

    private void SendHello() =>
        Send(new DashboardHello { User = _options.User, Version = _options.Version }, HandshakeTimeout, static response =>
            new HandshakeCompleted(response));

    private void OnHandshakeCompleted(HandshakeCompleted handshake)
    {
        if (handshake.Response is not DashboardWelcome welcome)
        {
            OnConnectionLost(handshake.Response);
            return;
        }

        if (MinimumVersion.Seed.GetRefusal(welcome.Seed.Name, welcome.Seed.Version) is { } refusal)
        {
            OnConnectionLost(new QueryRefused { Text = refusal });
            return;
        }

        _isHandshakeComplete = true;
        _isConnectionLost = false;
        _linkError = ConnectionError.None;
        _options.Failover?.HandleWelcome(welcome);
        MarkRequestsDue(isRequired: true);
        SendDueRequests();
    }

    private void OnActiveRequests(ActiveRequests active)
    {
        _handledResponseCount = active.HandledCount;
        var previousEntries = _entries;
        _entries = new Dictionary<string, Entry>(active.Requests.Count, StringComparer.Ordinal);
        foreach (var seedRequest in active.Requests)
        {
            var entry = previousEntries.Remove(seedRequest.Key, out var existing) ? existing : new Entry();
            entry.Request = seedRequest;
            _entries.Add(seedRequest.Key, entry);
        }

        SendDueRequests();
    }

    /// <summary>Rejects a command while the seed is unreachable, because its outcome would be unknown until it times out.</summary>
    private void OnCommand(SeedRequest command)
    {
        if (_isConnectionLost)
        {
            var refusal = new QueryRefused { Text = "the seed is unreachable, so nothing was sent; try again when it is back" };
            OnResponseReceived(new ResponseReceived(command, null, Now, refusal));
        }
        else
        {
            Send(command, null);
        }
    }

    private void SendDueRequests()
    {
        foreach (var entry in _entries.Values)
        {
            var seedRequest = entry.Request;
            var isReachable = seedRequest.IsRequired ? _isHandshakeComplete : _isLive;
            if (isReachable && entry.DueAt <= Now && !seedRequest.IsPaused && entry.RequiredHandledResponseCount <= _handledResponseCount
                && _postedResponseCount - _handledResponseCount <= MaxPendingResponses
                && (seedRequest.QueueName.Length == 0 || _busyQueues.Add(seedRequest.QueueName)))
            {
                entry.DueAt = null;
                Send(seedRequest, entry);
            }
        }
    }

    private void Send(SeedRequest seedRequest, Entry? entry)
    {
        var sentAt = Now;
        Send(seedRequest.Request, seedRequest.Timeout, response => new ResponseReceived(seedRequest, entry, sentAt, response));
    }

    private void Send(object request, TimeSpan timeout, Func<object, object> createMessage) =>
        _endpoint.Tell(request, Context.ActorOf(Props.Create(typeof(ResponseListener), timeout, createMessage)));

    private void OnResponseReceived(ResponseReceived received)
    {
        var (seedRequest, entry, sentAt, response) = received;
        _busyQueues.Remove(seedRequest.QueueName);
        _postedResponseCount++;
        _postStateUpdate(state => state.Apply(seedRequest, response));
        if (entry is not null && _entries.GetValueOrDefault(seedRequest.Key) == entry)
        {
            // The next request is built from the state, so it must wait until this response has been applied.
            entry.RequiredHandledResponseCount = _postedResponseCount;
            if (seedRequest.Interval is { } interval)
            {
                if (response is RequestFailed or QueryRefused && interval < RetryDelay)
                {
                    interval = RetryDelay;
                }

                var throttledInterval = (Now - sentAt) * ThrottleFactor;
                if (seedRequest.IsThrottled && throttledInterval > interval)
                {
                    interval = throttledInterval;
                }

                entry.DueAt = Now + interval - (interval < FrameInterval ? TimeSpan.Zero : JitterTolerance);
                if (interval < FrameInterval)
                {
                    Timers.StartSingleTimer(seedRequest.Key, (Action)SendDueRequests, interval);
                }
            }
        }

        if (seedRequest.IsRequired)
        {
            OnFleetResponse(response);
        }

        SendDueRequests();
    }

    private void OnFleetResponse(object response)
    {
        if (response is not FleetFrame frame)
        {
            OnConnectionLost(response);
        }
        else if (!_isLive || frame.SeedIncarnation != _incarnation)
        {
            // Resend all requests after a reconnect or a seed restart, because some may have been lost.
            _isLive = true;
            _incarnation = frame.SeedIncarnation;
            MarkRequestsDue(isRequired: false);
        }
    }

    private void MarkRequestsDue(bool isRequired)
    {
        foreach (var entry in _entries.Values.Where(e => e.Request.IsRequired == isRequired))
        {
            entry.DueAt = TimeSpan.Zero;
        }
    }

    private void OnConnectionLost(object response)
    {
        _isHandshakeComplete = false;
        _isConnectionLost = true;
        _isLive = false;
        var error = response is QueryRefused refused ? new ConnectionError(refused.Text)
            : _linkError.Text.Length > 0 ? _linkError
            : new ConnectionError(((RequestFailed)response).Reason);
        _postStateUpdate(state => state.OnDisconnected(error));
        _options.Failover?.SwitchToNextSeed();
        Timers.StartSingleTimer(nameof(SendHello), (Action)SendHello, ReconnectDelay);
    }

    private sealed class Entry
    {
        public SeedRequest Request { get; set; } = null!;

        /// <summary>
        /// The time at which the request is next due, or null if the request has been sent and is not scheduled again yet.
        /// </summary>
        public TimeSpan? DueAt { get; set; } = TimeSpan.Zero;

        /// <summary>The number of responses that must have been handled before the request is sent again.</summary>
        public long RequiredHandledResponseCount { get; set; }
    }

    /// <summary>
    /// Waits for the response to a single request. Used instead of Akka's <c>Ask</c>, which wakes three additional threads per request.
    /// </summary>
    private sealed class ResponseListener : ReceiveActor
    {
        public ResponseListener(TimeSpan timeout, Func<object, object> createMessage)
        {
            SetReceiveTimeout(timeout);
            Receive<ReceiveTimeout>(_ => Complete(new RequestFailed($"request timed out after {timeout.TotalSeconds:0}s")));
            Receive<Status.Failure>(failure => Complete(new RequestFailed(failure.Cause.Message)));
            ReceiveAny(Complete);

            void Complete(object response)
            {
                Context.Parent.Tell(createMessage(response));
                Context.Stop(Self);
            }
        }
    }

    private sealed record ResponseReceived(SeedRequest Request, Entry? Entry, TimeSpan SentAt, object Response);

    private sealed record HandshakeCompleted(object Response);
}

/// <param name="User">The viewer's identity as user@host, which the seed uses to list its viewers.</param>
internal sealed record SeedPollerOptions(string User, string Version, TimeProvider Time)
{
    /// <summary>The seeds to fail over to when the current seed does not respond, or null if there is only one seed.</summary>
    public SeedFailover? Failover { get; init; }
}
