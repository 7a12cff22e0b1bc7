using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.NodeAgent.Host;

/// <summary>
/// Manages an agent's membership in one seed's cluster. Creates an actor system, joins the seed, and recreates the system in-process if it
/// is downed, quarantined or disconnected, or if the seed is replaced.
/// </summary>
internal sealed class SeedSession
{
    private readonly string _seedKey;
    private readonly AgentOptions _options;
    private readonly AgentState _state;
    private readonly AgentEnvironment _environment;
    private readonly SeedConnector _connector;
    private volatile Action<string>? _requestRestart;

    /// <param name="seed">The seed's key in the <see cref="SeedRoster"/>.</param>
    /// <param name="state">The state shared with the sessions of other seeds.</param>
    public SeedSession(string seed, AgentOptions options, AgentState state, AgentEnvironment environment)
    {
        _seedKey = seed;
        _options = options;
        _state = state;
        _environment = environment;
        _connector = new SeedConnector(() => Addresses, state, environment)
        {
            OnAttemptFailed = error => state.Connections.SetDisconnected(seed, error, environment.Time.GetUtcNow()),
        };
    }

    /// <summary>Invoked after a renewed certificate has been written to disk.</summary>
    public Action OnCertificateRenewed { get; init; } = () => { };

    /// <summary>The seed's current addresses, which can change during the session.</summary>
    private IReadOnlyList<HostPort> Addresses => _state.Seeds.Current.GetAddresses(_seedKey);

    /// <summary>Runs until cancellation is requested, then leaves the cluster gracefully.</summary>
    /// <param name="leaveToken">Signals that the agent should leave this seed. Other sessions are unaffected.</param>
    /// <param name="stoppingToken">Signals process shutdown. The outbox is flushed before leaving.</param>
    public async Task RunAsync(CertificateFiles certificate, CancellationToken leaveToken, CancellationToken stoppingToken)
    {
        var random = CreateRandom();
        var attempts = 0;
        var isFirstAttempt = true;
        while (!leaveToken.IsCancellationRequested)
        {
            try
            {
                var host = await _connector.ResolveLocalAddressAsync(leaveToken).ConfigureAwait(false);
                var (uptime, isClusterTerminated) = await RunActorSystemAsync(
                    AkkaConfig.ForAgent(_options.Settings, certificate, host), certificate, leaveToken, stoppingToken)
                    .ConfigureAwait(false);
                isFirstAttempt = false;

                // A seed shutdown does not count as a connection failure, so the agent can rejoin without delay.
                if (isClusterTerminated || uptime > TimeSpan.FromMinutes(1))
                {
                    attempts = 0;
                }
            }
            catch (OperationCanceledException) when (leaveToken.IsCancellationRequested)
            {
                // Canceled before connecting, so there is no cluster to leave.
                return;
            }
            catch (Exception e) when (!isFirstAttempt && e is not (OperationCanceledException or AgentFailedException))
            {
                // Errors after the first successful start are treated as transient. For example, the local address can disappear while a
                // network cable is unplugged.
                _environment.LogInfo($"Failed to restart the actor system; retrying: {e.Message}");
            }
            catch (Exception e) when (e is RemoteTransportException or ConfigurationException)
            {
                throw new UserError(e.Message, e);
            }

            await _state.SampleWhileWaitingAsync(WaitAsync(ReconnectPolicy.GetDelay(attempts++, random)), _environment.Time)
                .ConfigureAwait(false);
        }

        async Task WaitAsync(TimeSpan delay) =>
            await Task.Delay(delay, _environment.Time, leaveToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Restart(string reason) => _requestRestart?.Invoke(reason);

    // Runs one actor system to completion and returns its uptime and whether the seed terminated.
    private async Task<(TimeSpan Uptime, bool IsClusterTerminated)> RunActorSystemAsync(
        Config config, CertificateFiles certificate, CancellationToken leaveToken, CancellationToken stoppingToken)
    {
        var startTimestamp = _environment.Time.GetTimestamp();
        var restartRequested = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        // Akka blocks on its system actors during startup, so starting on a thread pool thread could starve them.
        var startTask = DedicatedThread.Run(() => ActorSystemFactory.Start(config, _environment.Log));
        await _state.SampleWhileWaitingAsync(startTask, _environment.Time).ConfigureAwait(false);
        var system = await startTask.ConfigureAwait(false);
        ReconnectPolicy? reconnectPolicy = null;
        try
        {
            var cluster = Cluster.Get(system);
            var self = cluster.SelfAddress;
            var seed = await _connector.ConnectAsync(system, leaveToken).ConfigureAwait(false);
            cluster.RegisterOnMemberRemoved(() => restartRequested.TrySetResult("removed from the cluster"));
            Action<string> requestRestart = reason => restartRequested.TrySetResult(reason);
            _requestRestart = requestRestart;
            system.ActorOf(Props.Create(() => new QuarantineWatcher(seed, requestRestart)), "system-watch");
            var policy = reconnectPolicy = new ReconnectPolicy(
                _environment.Time, requestRestart)
            { OnSeedUnresponsive = _connector.MarkUnresponsive };
            var uplinkSettings = new UplinkSettings([$"{seed}{AgentActorLauncher.LocalRegistryPath}"], self.ToString())
            {
                SeedKey = _seedKey,
                DialedAddress = _connector.LastAddress,
                HasPeerSeeds = _connector.HasPeerSeeds,
                PingSeed = () => PeerLinkManager.Get(system).ProbeIfIdle(seed),
                GetReadDelayMs = () => PeerLinkManager.Get(system).GetReadDelayMs(seed),
                IsSeedBehind = () => PeerLinkManager.Get(system).IsDelayedByBacklog(seed),
                OnRedirect = address => _ = _connector.RedirectAsync(address, () => policy.Abort($"node reassigned to {address}")),
                JoinCluster = () => cluster.JoinSeedNodes([seed]),
                GetRoundTripUs = () => PeerLinkManager.Get(system).RoundTripTimes.FirstOrDefault().Microseconds,
            };
            Action<UplinkReport> onReport = report => _connector.HasPeerSeeds |= report == UplinkReport.PeerSeedsAvailable;
            onReport += reconnectPolicy.OnUplinkReport + _environment.OnUplinkReport;
            Action<string> onFailed = error => restartRequested.TrySetException(new AgentFailedException(error));
            var uplinkActor = AgentActorLauncher.Start(
                system, _state, uplinkSettings, _environment.Time, CreateRandom(), onReport, onFailed);
            _environment.OnSystemStarted?.Invoke(system, uplinkActor);
            if (certificate != _options.Data.LocalAgentCertificate)
            {
                // The local agent certificate is renewed by the seed that issued it.
                var renewal = new RenewalOptions(certificate, FileModes.OwnerFile, Addresses, _environment.Time);
                var onCertificateRenewed = OnCertificateRenewed;
                system.ActorOf(Props.Create(() => new CertificateRenewalActor(renewal, onCertificateRenewed)), "renewal");
            }

            using (ProgramShutdown.Get(system).ShutdownStarted.Register(() => requestRestart("actor system shut down by Akka")))
            using (leaveToken.Register(() => restartRequested.TrySetResult("")))
            {
                var reason = await restartRequested.Task.ConfigureAwait(false);
                if (reason.Length > 0)
                {
                    _environment.LogInfo($"Rejoining the cluster of seed {_seedKey}: {reason}");
                }
            }
        }
        finally
        {
            var keepRunning = !stoppingToken.IsCancellationRequested && !restartRequested.Task.IsFaulted;

            // Unless this flag is set, the seed expects the agent to reconnect shortly.
            PeerLinkManager.Get(system).IsLeaving = leaveToken.IsCancellationRequested;

            var shutdownTask = ShutdownAsync(system, keepRunning, reconnectPolicy?.IsClusterTerminated == true);
            await (keepRunning ? _state.SampleWhileWaitingAsync(shutdownTask, _environment.Time) : shutdownTask).ConfigureAwait(false);
        }

        return (_environment.Time.GetElapsedTime(startTimestamp), reconnectPolicy.IsClusterTerminated);
    }

    // The random number generator is shared by all sessions and is not thread-safe.
    private Random CreateRandom()
    {
        lock (_environment.Random)
        {
            return new Random(_environment.Random.Next());
        }
    }

    // Attempts a graceful shutdown and forces termination on timeout. If the seed has terminated, the graceful phase is skipped because a
    // leave request would never be answered.
    private async Task ShutdownAsync(ActorSystem system, bool keepRunning, bool isClusterTerminated)
    {
        CoordinatedShutdown.Reason reason = keepRunning
            ? CoordinatedShutdown.ClusterDowningReason.Instance
            : CoordinatedShutdown.ClrExitReason.Instance;
        var termination = isClusterTerminated ? system.Terminate() : ProgramShutdown.Get(system).RunAsync(reason);
        try
        {
            await termination.WaitAsync(TimeSpan.FromSeconds(5), _environment.Time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            await system
                .Terminate()
                .WaitAsync(TimeSpan.FromSeconds(2), _environment.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

/// <summary>
/// Requests a restart when the association with the seed is quarantined, because the seed then only accepts a new actor system. Quarantine
/// events for other agents are ignored. A retired certificate also requires a restart.
/// </summary>
internal sealed class QuarantineWatcher : ReceiveActor
{
    public QuarantineWatcher(Address seed, Action<string> requestRestart)
    {
        Receive<ThisActorSystemQuarantinedEvent>(
            e => requestRestart($"quarantined by {e.RemoteAddress}"), e => e.RemoteAddress.Equals(seed));
        Receive<QuarantinedEvent>(e => requestRestart($"quarantined remote system {e.Address}"), e => e.Address.Equals(seed));
        Receive<AssociationErrorEvent>(e =>
        {
            if (e.Cause.GetBaseException() is LinkRejectedException { IsRetired: true })
            {
                requestRestart(LinkRejectedException.RetiredReason);
            }
        });
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);
}

/// <summary>
/// Requests a new actor system when the seed terminates or has not responded for one minute. An Akka cluster member cannot join the cluster
/// of a restarted seed. After a long outage, starting a new actor system with a new address is more reliable than recovering the old one.
/// </summary>
internal sealed class ReconnectPolicy(TimeProvider time, Action<string> requestRestart)
{
    private static readonly TimeSpan ReconnectTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Long, because reconnecting would add to the load of a busy seed. A limit is still needed, because the agent cannot distinguish a
    /// busy seed from a broken association.
    /// </summary>
    private static readonly TimeSpan BusySeedRestartTimeout = TimeSpan.FromMinutes(5);

    private static readonly ExponentialBackoff Backoff = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(10));

    private volatile bool _isClusterTerminated;
    private long? _disconnectedAt = time.GetTimestamp();

    /// <summary>Returns the delay before the next actor system, with jitter. The first attempt is immediate.</summary>
    public static TimeSpan GetDelay(int previousAttempts, Random random)
    {
        var jitter = 0.8 + (0.4 * random.NextDouble());
        return previousAttempts == 0 ? TimeSpan.Zero : Backoff.GetDelay(previousAttempts) * jitter;
    }

    /// <summary>Invoked when a seed is unresponsive and other seeds sharing its database may be available.</summary>
    public Action OnSeedUnresponsive { get; init; } = () => { };

    /// <summary>Whether the seed's actor system has terminated, leaving no cluster to notify on shutdown.</summary>
    public bool IsClusterTerminated => _isClusterTerminated;

    /// <summary>Terminates the actor system without leaving the cluster gracefully.</summary>
    public void Abort(string reason)
    {
        _isClusterTerminated = true;
        requestRestart(reason);
    }

    public void OnUplinkReport(UplinkReport report)
    {
        switch (report)
        {
            case UplinkReport.Accepted:
                _disconnectedAt = null;
                break;
            case UplinkReport.Refused:
                _disconnectedAt = time.GetTimestamp();
                break;
            case UplinkReport.ConnectionLost:
                _disconnectedAt ??= time.GetTimestamp();
                break;
            case UplinkReport.SeedReplaced:
                Abort("seed restarted");
                break;
            case UplinkReport.SeedTerminated:
                Abort("seed shut down");
                break;
            case UplinkReport.SeedUnresponsive:
                OnSeedUnresponsive();
                Abort("seed not responding; trying other seeds");
                break;
            case UplinkReport.HandshakeUnanswered
                when _disconnectedAt is { } disconnectedAt && time.GetElapsedTime(disconnectedAt) > ReconnectTimeout:
                requestRestart("no response from any seed for 1 minute");
                break;
            case UplinkReport.HandshakeDelayed
                when _disconnectedAt is { } disconnectedAt && time.GetElapsedTime(disconnectedAt) > BusySeedRestartTimeout:
                requestRestart("the seed has been busy for 5 minutes");
                break;
        }
    }
}
