namespace ClusterMonitor.Seed.Web;

/// <summary>The fleet as it changes, requested and written once for all pages, and not at all while nobody looks.</summary>
internal sealed class LiveFeed(IActorRef door, TimeProvider time)
{
    /// <summary>Agents sample when the second changes; most of what they sent has arrived by then.</summary>
    private const int SettledMs = 100;

    /// <summary>Until the next look, which finds what was late. Where clocks differ, samples come at any time.</summary>
    private const int LookEveryMs = 250;

    /// <summary>After this long without a frame, nobody was watching.</summary>
    private const int PauseMs = 1_500;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_alertPatience = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Lock _waiting = new();
    private readonly FleetState _fleet = new();
    private readonly AlertDeltas _alerts = new();
    private readonly FleetColumns _columns = new();
    private readonly Dictionary<(long Known, bool WithRare), byte[]> _written = [];
    private LiveFrame? _newest;
    private Task<LiveFrame>? _next;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    private bool IsWatched => _newest is { } last && NowMs - last.TimeMs < PauseMs;

    /// <summary>The newest frame, as soon as it is another than the one that is shown.</summary>
    /// <exception cref="AskTimeoutException">The seed does not answer.</exception>
    public async Task<LiveFrame> AfterAsync(LiveFrame? shown, CancellationToken gone) =>
        IsWatched && _newest is { } newest && newest != shown ? newest : await Next().WaitAsync(gone).ConfigureAwait(false);

    /// <summary>The newest frame for a page, gzipped: what changed since the one that it has.</summary>
    /// <param name="known">Number of that; 0: it has none.</param>
    /// <param name="withRare">Also the numbers that the table does not show.</param>
    public byte[] Fleet(long known, bool withRare = false)
    {
        lock (_gate)
        {
            return _written.TryGetValue((known, withRare), out var written)
                ? written
                : _written[(known, withRare)] = CompressedResponse.Live(json => _columns.Write(json, known, withRare));
        }
    }

    /// <summary>The time alone, for pages that show something else.</summary>
    public byte[] Time()
    {
        lock (_gate)
        {
            return CompressedResponse.Live(json =>
            {
                json.WriteStartObject();
                FleetColumns.WriteTime(json, _fleet, _alerts.Board);
                json.WriteEndObject();
            });
        }
    }

    /// <summary>The alerts for a page: the parts that changed since the frame that it has.</summary>
    /// <param name="known">Number of that; 0: it has none.</param>
    public byte[] Alerts(long known)
    {
        lock (_gate)
        {
            return CompressedResponse.Live(json =>
            {
                json.WriteStartObject();
                FleetColumns.WriteTime(json, _fleet, _alerts.Board);
                json.WriteNumber("frame", _columns.Frame);
                _alerts.Write(json, known > _columns.Frame ? 0 : known);
                json.WriteEndObject();
            });
        }
    }

    /// <summary>A node, with the number of alerts for the menu.</summary>
    public byte[] Node(NodeDetail detail)
    {
        lock (_gate)
        {
            return CompressedResponse.Live(new NodeDetailDto(detail, _alerts.Board.IsKnown ? AlertFormatter.Firing(_alerts.Board.Counts) : null));
        }
    }

    private Task<LiveFrame> Next()
    {
        lock (_waiting)
        {
            return _next is { IsCompleted: false } ? _next : _next = LookAsync();
        }
    }

    private async Task<LiveFrame> LookAsync()
    {
        // After a pause everything is asked for, with the minute that nobody saw.
        var pull = IsWatched ? null : new FleetPull();
        while (true)
        {
            if (pull is null)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(LookEveryMs - ((NowMs - SettledMs) % LookEveryMs)), time).ConfigureAwait(false);
            }

            pull ??= new FleetPull { SeedIncarnation = _fleet.SeedIncarnation, KnownVersion = _fleet.Version };
            var changes = await door.AskAsync<FleetFrame>(pull, CancellationToken.None, s_patience).ConfigureAwait(false);
            if (changes.Nodes.Count + changes.Removed.Count > 0 || changes.TimeMs / 1_000 != _newest?.TimeMs / 1_000)
            {
                if (Take(changes, await AlertsAsync().ConfigureAwait(false)) is { } frame)
                {
                    return _newest = frame;
                }
            }

            pull = null;
        }
    }

    /// <summary>The changes of the alerts. Without an answer from the seed, pages go on without them.</summary>
    private async Task<object> AlertsAsync()
    {
        try
        {
            return await door.Ask<object>(_alerts.Board.Pull(), s_alertPatience).ConfigureAwait(false);
        }
        catch (AskTimeoutException e)
        {
            return e;
        }
    }

    /// <summary>Gives a frame, unless the changes don't follow from what is known.</summary>
    private LiveFrame? Take(FleetFrame changes, object alerts)
    {
        lock (_gate)
        {
            _alerts.Take(alerts, _columns.Frame + 1);

            if (!_fleet.Apply(changes))
            {
                return null;
            }

            _columns.Take(_fleet, _alerts.Board);
            _written.Clear();
            return new LiveFrame(
                changes.TimeMs,
                changes.Nodes.Where(n => n.Vitals is not null).Select(n => _fleet.Find(n.NodeId)!.Name).ToHashSet(StringComparer.Ordinal));
        }
    }
}

/// <param name="Sampled">Names of the nodes that have new numbers.</param>
internal sealed record LiveFrame(long TimeMs, IReadOnlySet<string> Sampled);
