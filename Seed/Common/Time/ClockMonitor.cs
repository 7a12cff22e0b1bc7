namespace ClusterMonitor.Seed.Common.Time;

/// <summary>The state of a <see cref="ClockMonitor"/> that survives a restart.</summary>
/// <param name="TrustedMs">The last accepted system time, advanced by the time that the seed has run since then.</param>
/// <param name="PendingJumpMs">The jump that is waiting to be accepted, which is negative if backward, or 0 if there is none.</param>
/// <param name="WaitedMs">How long the seed has run since that jump, or since the reference clocks last contradicted it.</param>
/// <param name="JumpStartMs">The trusted time at the last forward jump.</param>
/// <param name="AcceptedJumpsMs">The most recently accepted forward jumps.</param>
internal sealed record ClockState(long TrustedMs, long PendingJumpMs, long WaitedMs, long JumpStartMs, long[] AcceptedJumpsMs)
{
    /// <summary>Gets the estimated error of the system clock, assuming that the last jump was wrong.</summary>
    public long LeadMs { get; init; }

    /// <summary>Gets the system time at the seed's first start, or 0 if it is unknown.</summary>
    public long FirstStartMs { get; init; }
}

/// <summary>
/// The seed's clock. Compares the system clock with the monotonic clock and the previous run. If they disagree, <see cref="GetUtcNow"/>
/// returns the later time, so that nothing expired becomes valid again, and <see cref="GetRetentionTime"/> returns the earlier time, so
/// that nothing is deleted early. Thread-safe. See docs/dev/time.md.
/// </summary>
internal sealed class ClockMonitor : TimeProvider
{
    public static readonly TimeSpan MaxSkew = TimeSpan.FromMinutes(5);

    /// <summary>Allows time for NTP to correct the clock and for other seeds to connect.</summary>
    public static readonly TimeSpan StartupDelay = TimeSpan.FromMinutes(5);

    /// <summary>The run time before a confirmed jump is accepted. A faulty time server can mislead all hosts at once.</summary>
    public static readonly TimeSpan JumpTimeout = TimeSpan.FromDays(1);

    /// <summary>How far in the future a recorded time must be to trigger a correction.</summary>
    public const long CorrectionThresholdMs = 30_000;

    private const int MaxAcceptedJumps = 16;

    private const long MaxDriftTicks = TimeSpan.TicksPerSecond;

    private static readonly TimeSpan PeerTimeout = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly TimeProvider _system;
    private readonly long _startTimestamp;
    private readonly long _previousLeadMs;
    private readonly ReferenceClocks _references;
    private readonly Dictionary<string, (DateTimeOffset Time, long Timestamp)> _peers = new(StringComparer.Ordinal);
    private TimeSpan[] _acceptedJumps = [];
    private DateTimeOffset _firstStart;
    private DateTimeOffset _trusted;
    private TimeSpan _uptime;
    private TimeSpan _pendingJump;
    private TimeSpan _waited;
    private long _jumpStartMs;
    private volatile bool _hasJumped;

    /// <summary>The system time minus the uptime at the last update, or 0 while a backward jump is ignored.</summary>
    private long _originTicks;

    /// <summary>The part of the system clock's lead that already existed at startup.</summary>
    private TimeSpan _downtime;

    /// <param name="saved">The state of the previous run, or null to trust the system clock.</param>
    public ClockMonitor(TimeProvider system, ClockState? saved = null, ReferenceClocks? references = null)
    {
        _system = system;
        _startTimestamp = system.GetTimestamp();
        _trusted = system.GetUtcNow();
        _references = references ?? new ReferenceClocks(system);
        _firstStart = saved is null ? _trusted : DateTimeOffset.FromUnixTimeMilliseconds(saved.FirstStartMs);
        if (saved is not null)
        {
            var trusted = DateTimeOffset.FromUnixTimeMilliseconds(saved.TrustedMs);

            // If the clock was already behind, count a small advance as downtime. A larger one may be a partial correction.
            var restartTime = _trusted - trusted - TimeSpan.FromMilliseconds(saved.LeadMs);
            if (saved.LeadMs < 0 && trusted - _trusted > MaxSkew && restartTime > TimeSpan.Zero && restartTime < MaxSkew)
            {
                trusted += restartTime;
            }

            _downtime = _trusted > trusted ? _trusted - trusted : TimeSpan.Zero;
            _trusted = trusted;
            _pendingJump = TimeSpan.FromMilliseconds(saved.PendingJumpMs);
            _waited = TimeSpan.FromMilliseconds(saved.WaitedMs);
            _previousLeadMs = saved.LeadMs;
            _jumpStartMs = saved.JumpStartMs;
            _acceptedJumps = [.. saved.AcceptedJumpsMs.Select(ms => TimeSpan.FromMilliseconds(ms))];
            Update();
        }
    }

    public TimeProvider SystemClock => _system;

    public bool IsStarting => GetElapsedTime(_startTimestamp) < StartupDelay;

    public override TimeZoneInfo LocalTimeZone => _system.LocalTimeZone;

    public override long TimestampFrequency => _system.TimestampFrequency;

    private bool IsLastingForwardJump => _pendingJump > TimeSpan.Zero && _waited >= JumpTimeout;

    public override long GetTimestamp() => _system.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _system.CreateTimer(callback, state, dueTime, period);

    /// <summary>Returns the system time, ignoring a backward jump that has not been accepted.</summary>
    public override DateTimeOffset GetUtcNow()
    {
        var systemTime = _system.GetUtcNow();
        if (Math.Abs(systemTime.UtcTicks - GetElapsedTime(_startTimestamp).Ticks - Volatile.Read(ref _originTicks)) < MaxDriftTicks)
        {
            return systemTime;
        }

        lock (_lock)
        {
            var now = Update();
            return now < _trusted ? _trusted + _downtime : now;
        }
    }

    /// <summary>Returns the earliest time that may be correct. Data may be deleted only if it has expired by this time.</summary>
    /// <param name="period">
    /// The retention period, if known. Once a forward jump is older than that, all earlier data has expired whichever time is correct.
    /// </param>
    public DateTimeOffset GetRetentionTime(TimeSpan? period = null)
    {
        lock (_lock)
        {
            var now = Update();
            var earliest = now < _trusted ? now : _trusted;
            if (_pendingJump > TimeSpan.Zero && _waited - JumpTimeout >= period)
            {
                earliest += _pendingJump;
            }

            return FindPeerBehind(earliest)?.Time ?? earliest;
        }
    }

    public long GetRetentionTimeMs() => GetRetentionTime().ToUnixTimeMilliseconds();

    /// <summary>Accepts a backward jump if the time of another host matches the system clock.</summary>
    public void ConfirmBackwardJump(long otherTimeMs)
    {
        lock (_lock)
        {
            var now = Update();
            if (now < _trusted && Math.Abs((double)otherTimeMs - now.ToUnixTimeMilliseconds()) <= MaxSkew.TotalMilliseconds)
            {
                Accept(now);
            }
        }
    }

    public void RecordPeerTime(string name, long timeMs)
    {
        lock (_lock)
        {
            _peers[name] = (DateTimeOffset.FromUnixTimeMilliseconds(timeMs), GetTimestamp());

            // A seed that ignores the same backward jump does not report its system time.
            if (_pendingJump > TimeSpan.Zero)
            {
                _references.Record(name, timeMs);
            }
        }
    }

    public void RecordAgentTime(string name, long timeMs)
    {
        if (!_hasJumped)
        {
            return;
        }

        lock (_lock)
        {
            _references.Record(name, timeMs);
        }
    }

    /// <summary>Returns whether the system clock is behind the trusted time or another seed.</summary>
    public bool IsBehind()
    {
        lock (_lock)
        {
            var now = Update();
            return now < _trusted || _peers.Values.Any(
                peer => GetElapsedTime(peer.Timestamp) is var age && age < PeerTimeout && peer.Time + age > now + MaxSkew);
        }
    }

    public ClockState GetState()
    {
        lock (_lock)
        {
            var lead = Update() - _trusted;
            return new ClockState(
                _trusted.ToUnixTimeMilliseconds(), ToMs(_pendingJump), ToMs(_waited), _jumpStartMs, [.. _acceptedJumps.Select(ToMs)])
            {
                LeadMs = IsLastingForwardJump ? 0 : ToMs(lead - _downtime > MaxSkew ? lead - _downtime : lead),
                FirstStartMs = _firstStart.ToUnixTimeMilliseconds(),
            };
        }
    }

    /// <summary>Creates the correction for times that were recorded while the clock was ahead.</summary>
    /// <param name="latestMs">The latest time according to the incorrect clock.</param>
    /// <param name="isRecovered">True if that time was read from the journal, so that it does not include the downtime.</param>
    public ClockCorrection CreateCorrection(long latestMs, long nowMs, bool isRecovered)
    {
        lock (_lock)
        {
            return new ClockCorrection
            {
                TimeMs = nowMs,
                OffsetMs = Math.Max(latestMs - nowMs, isRecovered && IsStarting ? _previousLeadMs : 0),
                EarliestMs = Math.Min(_jumpStartMs, nowMs),
            };
        }
    }

    /// <summary>Returns a warning if the system clock is unreliable; otherwise, an empty string.</summary>
    public string GetWarning()
    {
        lock (_lock)
        {
            var now = Update();
            var lead = now - _trusted;
            if (lead < -MaxSkew)
            {
                return $"the system clock jumped back by {Durations.Format(-ToMs(_pendingJump))}, and the seed is ignoring the jump; "
                    + "correct the clock or, if it is correct, stop the seed and delete seed/clock.json in the data directory";
            }

            if (lead - _downtime > MaxSkew && (!IsLastingForwardJump || lead > JumpTimeout))
            {
                return $"the system clock jumped forward by more than {MaxSkew.TotalMinutes} minutes, or the host was suspended; "
                    + DescribeRetentionDelay(now);
            }

            // A shorter downtime also delays retention, but is too common for a warning.
            if (lead > JumpTimeout)
            {
                return $"the seed was offline for {Quantity.FormatCount((int)Math.Round(lead.TotalDays), "day")}, or the system clock is "
                    + $"ahead; {DescribeRetentionDelay(now)}";
            }

            return FindPeerBehind(now) is { } peer
                ? $"the system clock is more than {MaxSkew.TotalMinutes} minutes ahead of seed {peer.Name}; "
                    + "expired data is kept until the clocks are synchronized"
                : "";
        }
    }

    private static long ToMs(TimeSpan duration) => (long)duration.TotalMilliseconds;

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private string DescribeRetentionDelay(DateTimeOffset now) => _references.AgreeWith(now) switch
    {
        true => "expired data is kept until the clock is corrected or the seed has run for "
            + Quantity.FormatCount((int)Math.Ceiling((JumpTimeout - _waited).TotalHours), "more hour"),
        false => "expired data is kept longer because other hosts or NTP report a different time; synchronize the clocks",
        null => "expired data is kept longer until NTP or another host confirms the time; to confirm it yourself, stop the seed and "
            + "delete seed/clock.json in the data directory",
    };

    /// <summary>Advances the trusted time, and returns the system time.</summary>
    private DateTimeOffset Update()
    {
        var now = _system.GetUtcNow();
        var elapsed = GetElapsedTime(_startTimestamp) - _uptime;
        _uptime += elapsed;
        _trusted += elapsed;
        _waited += elapsed;
        var lead = now - _trusted;
        if (lead.Duration() <= MaxSkew)
        {
            Accept(now);
        }
        else
        {
            UpdateJump(now, lead);
        }

        Volatile.Write(ref _originTicks, now < _trusted ? 0 : now.UtcTicks - _uptime.Ticks);
        return now;
    }

    private void UpdateJump(DateTimeOffset now, TimeSpan lead)
    {
        _hasJumped = true;
        if (Math.Sign(lead.Ticks) != Math.Sign(_pendingJump.Ticks))
        {
            _pendingJump = lead;
            _waited = TimeSpan.Zero;
            _jumpStartMs = lead > TimeSpan.Zero ? _trusted.ToUnixTimeMilliseconds() : 0;
        }

        var isConfirmed = _references.AgreeWith(now);
        if (isConfirmed == false)
        {
            _waited = TimeSpan.Zero;
        }

        if (lead > TimeSpan.Zero)
        {
            UpdateForwardJump(lead, isConfirmed == true);
        }
        else if ((isConfirmed == true && _waited >= JumpTimeout) || -lead <= Min(_waited, JumpTimeout)
            || RevertsAcceptedJump(-lead) || HasOutlastedInitialTime())
        {
            Accept(now);
        }
    }

    private void UpdateForwardJump(TimeSpan lead, bool isConfirmed)
    {
        _pendingJump = Min(_pendingJump, lead);
        _downtime = Min(_downtime, lead);
        if (_waited < JumpTimeout)
        {
            return;
        }

        if (!isConfirmed)
        {
            // Restart the wait after a further jump, or retention would never catch up with it.
            if (lead - _pendingJump > JumpTimeout)
            {
                _pendingJump = lead;
                _waited = TimeSpan.Zero;
            }

            return;
        }

        // A further jump during the wait is not accepted yet.
        _trusted += _pendingJump;
        _downtime -= Min(_downtime, _pendingJump);
        _acceptedJumps = [.. _acceptedJumps.TakeLast(MaxAcceptedJumps - 1), _pendingJump];
        _pendingJump = TimeSpan.Zero;
        _waited = TimeSpan.Zero;
    }

    // A jump at boot includes the real downtime, so its correction can be smaller.
    private bool RevertsAcceptedJump(TimeSpan backwardJump) =>
        Array.Exists(_acceptedJumps, jump => backwardJump <= jump + MaxSkew && backwardJump >= jump * 0.9);

    // The time at the first start was trusted without evidence, so it yields to a time that has been in effect for longer.
    private bool HasOutlastedInitialTime() => _waited >= StartupDelay && _waited > _trusted - _waited - _firstStart;

    private void Accept(DateTimeOffset now)
    {
        _hasJumped = false;
        _references.Clear();
        _firstStart = now < _firstStart ? now : _firstStart;
        _trusted = now;
        _pendingJump = TimeSpan.Zero;
        _downtime = TimeSpan.Zero;
        _waited = TimeSpan.Zero;
    }

    /// <summary>Returns the seed whose clock is furthest behind, or null if none exceeds <see cref="MaxSkew"/>.</summary>
    private (string Name, DateTimeOffset Time)? FindPeerBehind(DateTimeOffset now)
    {
        (string Name, DateTimeOffset Time)? earliest = null;
        foreach (var (name, (time, timestamp)) in _peers)
        {
            var age = GetElapsedTime(timestamp);
            if (age < PeerTimeout && time + age < (earliest?.Time ?? now - MaxSkew))
            {
                earliest = (name, time + age);
            }
        }

        return earliest;
    }
}
