using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Load.Light;

/// <summary>Describes what the agents have sent. Each has taken a sample in every second since <paramref name="FirstSecond"/>.</summary>
/// <param name="IsVoid">Whether this process was so starved that the seed could rightly have reported an outage.</param>
/// <param name="MaxSilenceMs">The longest time between two rounds of frames.</param>
/// <param name="CpuMicroseconds">The CPU time per agent and second since the previous record.</param>
internal sealed record LightRecord(
    bool IsVoid,
    long MaxSilenceMs,
    long FirstSecond,
    int Accepted,
    int Members,
    int Connections,
    long CpuMicroseconds,
    IReadOnlyList<LightAgentRecord> Agents);

/// <param name="Feed">The number that is encoded in the load average. See <see cref="SharedSamples"/>.</param>
/// <param name="AckedSecond">The last second that the seed has acknowledged, or 0.</param>
internal sealed record LightAgentRecord(string Name, int Feed, long AckedSecond);

/// <summary>
/// Runs light agents, whose series counts differ by up to a quarter. One thread sends all samples and heartbeats, and writes a
/// <see cref="LightRecord"/> every 10 s.
/// </summary>
internal sealed class LightFleet(LoadOptions options, TimeProvider time)
{
    /// <summary>One for each second of the longest block, which spreads the blocks evenly.</summary>
    private const int FeedCount = 60;

    private const int MaxConcurrentDials = 16;
    private const int RecordIntervalSeconds = 10;
    private const int HeartbeatOffsetMs = 520;

    /// <summary>Leaves a margin to the 2.7 s after which a node is suspect.</summary>
    private const long MaxValidSilenceMs = 2_000;

    private static readonly JsonSerializerOptions JsonOptions = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private readonly List<SharedSamples> _feeds = [];
    private readonly List<LightAgent> _agents = [];
    private long _firstSecond;
    private long _lastRoundStartMs;
    private long _maxSilenceMs;
    private (long TimeMs, TimeSpan CpuTime) _lastRecord;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs until cancellation is requested, and returns the last record without its agents as JSON.</summary>
    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        for (var number = 0; number < FeedCount; number++)
        {
            _feeds.Add(new SharedSamples(number, options.Metrics + (options.Metrics * ((number % 5) - 2) / 8)));
        }

        _firstSecond = (NowMs / 1000) + 1 - options.BacklogSeconds;
        var firstLiveSecond = FillBacklog();
        for (var number = 1; number <= options.Nodes; number++)
        {
            _agents.Add(new LightAgent(options, number, _feeds[number % FeedCount], time));
        }

        var certificate = options.Data.LocalAgentCertificate;
        var settings = new LinkSettings(
            "127.0.0.1", 0, "", IsListener: false, certificate, 4 << 20, TimeSpan.Zero, LinkSettings.DefaultHandshakeTimeout);
        var dialer = new LinkDialer(settings, time.GetUtcNow);
        var tls = LinkTlsAuthenticator.Load(certificate);
        using var dials = new SemaphoreSlim(MaxConcurrentDials);
        var connections = _agents.Select(agent => agent.RunAsync(dialer, tls, dials, cancellationToken)).ToList();
        await Task.Factory.StartNew(
            () => SendUntilCanceled(firstLiveSecond, cancellationToken),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        var record = WriteRecord();
        await Task.WhenAll(_agents.Select(agent => agent.Session?.LeaveAsync() ?? Task.CompletedTask));
        await Task.WhenAll(connections.Where(connection => connection.IsFaulted));
        return JsonSerializer.Serialize(record with { Agents = [] }, JsonOptions);
    }

    /// <summary>Takes the samples of all past seconds, and returns the next second.</summary>
    private long FillBacklog()
    {
        var second = _firstSecond;
        for (; second * 1000 <= NowMs; second++)
        {
            foreach (var feed in _feeds)
            {
                feed.Advance(second, options.BacklogBlockSeconds);
            }
        }

        return second;
    }

    private void SendUntilCanceled(long firstSecond, CancellationToken cancellationToken)
    {
        _lastRoundStartMs = NowMs;
        _lastRecord = (NowMs, Environment.CpuUsage.TotalTime);
        for (var second = firstSecond; !cancellationToken.IsCancellationRequested; second++)
        {
            WaitUntil(second * 1000, cancellationToken);
            foreach (var feed in _feeds)
            {
                // All agents of a feed have the same blocks, so they follow the request that the first of them has received.
                var requested = _agents.Find(agent => agent.Samples == feed)?.BlockSeconds ?? 0;
                feed.Advance(second, Math.Max(requested, BlockLength.DefaultSeconds));
            }

            SendRound(session => session.Tick(second));
            WaitUntil((second * 1000) + HeartbeatOffsetMs, cancellationToken);
            SendRound(session => session.SendHeartbeat());
            if (second % RecordIntervalSeconds == 0)
            {
                WriteRecord();
            }
        }
    }

    private void WaitUntil(long timeMs, CancellationToken cancellationToken) =>
        cancellationToken.WaitHandle.WaitOne((int)Math.Max(0, timeMs - NowMs));

    private void SendRound(Action<LightSession> send)
    {
        var startMs = NowMs;
        foreach (var agent in _agents)
        {
            if (agent.Session is { } session)
            {
                send(session);
            }
        }

        // No agent was silent for longer than from the start of the previous round until the end of this one.
        _maxSilenceMs = Math.Max(_maxSilenceMs, NowMs - _lastRoundStartMs);
        _lastRoundStartMs = startMs;
    }

    private LightRecord WriteRecord()
    {
        var cpuTime = Environment.CpuUsage.TotalTime;
        var agentSeconds = Math.Max(1, NowMs - _lastRecord.TimeMs) / 1000.0 * _agents.Count;
        var record = new LightRecord(
            _maxSilenceMs > MaxValidSilenceMs,
            _maxSilenceMs,
            _firstSecond,
            _agents.Count(agent => agent.Session is { IsAccepted: true }),
            _agents.Count(agent => agent.Session is { IsMember: true }),
            _agents.Sum(agent => agent.ConnectionCount),
            (long)((cpuTime - _lastRecord.CpuTime).TotalMicroseconds / agentSeconds),
            [.. _agents.Select(agent => new LightAgentRecord(agent.Name, agent.Samples.Number, agent.AckedSecond))]);
        _lastRecord = (NowMs, cpuTime);
        if (options.SampleFile is { } path)
        {
            File.WriteAllText(path + ".tmp", JsonSerializer.Serialize(record, JsonOptions));
            File.Move(path + ".tmp", path, overwrite: true);
        }

        return record;
    }
}
