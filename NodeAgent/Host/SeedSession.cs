using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.NodeAgent;

/// <summary>
/// An agent's part in the cluster of one seed: makes an actor system, joins the seed, and when that system has no future (downed,
/// quarantined, cut off, or the seed was replaced) makes another one in the same process.
/// </summary>
internal sealed class SeedSession
{
    private readonly string _seed;
    private readonly AgentOptions _options;
    private readonly AgentState _state;
    private readonly AgentEnvironment _around;
    private readonly SeedSearch _search;
    private volatile Action<string>? _end;

    /// <param name="seed">Which: its key in the <see cref="SeedRoster"/>.</param>
    /// <param name="state">Shared with the lives of other seeds.</param>
    public SeedSession(string seed, AgentOptions options, AgentState state, AgentEnvironment around)
    {
        _seed = seed;
        _options = options;
        _state = state;
        _around = around;
        _search = new SeedSearch(() => Addresses, state, around);
    }

    /// <summary>Called when there is a new certificate on disk.</summary>
    public Action Renewed { get; init; } = () => { };

    /// <summary>The seed's current addresses: it may have moved.</summary>
    private IReadOnlyList<HostPort> Addresses => _state.Seeds.Now.AddressesOf(_seed);

    /// <summary>Runs until it is asked to leave, and then does so in good order.</summary>
    /// <param name="leave">The agent leaves this seed, and goes on with others.</param>
    /// <param name="stop">The process ends: what is in the outbox is sent first.</param>
    public async Task RunAsync(CertificateFiles certificate, CancellationToken leave, CancellationToken stop)
    {
        var backoff = new Backoff(NewDice());
        var first = true;
        while (!leave.IsCancellationRequested)
        {
            try
            {
                var host = await _search.FindWayAsync(leave).ConfigureAwait(false);
                var (life, clusterIsGone) = await RunOnce(
                    AkkaConfig.ForAgent(_options.Settings, certificate, host), certificate, leave, stop).ConfigureAwait(false);
                first = false;

                // A seed that ends is no failure of this one, however often it is: it may be joined at once.
                if (clusterIsGone || life > TimeSpan.FromMinutes(1))
                {
                    backoff.Reset();
                }
            }
            catch (OperationCanceledException) when (leave.IsCancellationRequested)
            {
                // Asked to stop before it had an address; there is nothing to leave.
                return;
            }
            catch (Exception e) when (!first && e is not OperationCanceledException)
            {
                // An address that worked will work again: it disappears while a cable is out.
                _around.Say($"cannot restart yet: {e.Message}");
            }
            catch (Exception e) when (e is RemoteTransportException or ConfigurationException)
            {
                throw new UserError(e.Message, e);
            }

            await _state.SampleDuring(backoff.Wait(_around.Time, leave), _around.Time).ConfigureAwait(false);
        }
    }

    public void BeginAnew(string why) => _end?.Invoke(why);

    // One life of an actor system; gives how long it was, and whether its seed had ended.
    private async Task<(TimeSpan Life, bool ClusterIsGone)> RunOnce(
        Config config, CertificateFiles certificate, CancellationToken leave, CancellationToken stop)
    {
        var started = _around.Time.GetTimestamp();
        var ended = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        // Akka waits for actors of its own while it starts: on a thread of the pool it would take from them what they need.
        var starting = DedicatedThread.Run(() => MonitorSystem.Start(config, _around.Log));
        await _state.SampleDuring(starting, _around.Time).ConfigureAwait(false);
        var system = await starting.ConfigureAwait(false);
        ReconnectPolicy? patience = null;
        try
        {
            var cluster = Cluster.Get(system);
            var self = cluster.SelfAddress;
            var seed = await _search.ConnectAsync(system, leave).ConfigureAwait(false);
            cluster.RegisterOnMemberRemoved(() => ended.TrySetResult("it is no longer a member of the cluster"));
            Action<string> end = why => ended.TrySetResult(why);
            _end = end;
            system.ActorOf(Props.Create(() => new SystemWatch(seed, end)), "system-watch");
            var link = patience = new ReconnectPolicy(_around.Time, end) { Silent = _search.Avoid };
            var uplink = new UplinkSettings([$"{seed}{AgentActors.LocalRegistry}"], self.ToString())
            {
                Seed = _seed,
                HasOthers = _search.HasOthers,
                AskSeed = () => PeerLinks.Of(system).Ask(seed),
                Move = address => _ = _search.MoveAsync(address, () => link.Leave($"{address} keeps this node")),
                Join = () => cluster.JoinSeedNodes([seed]),
                RoundTripUs = () => PeerLinks.Of(system).RoundTrips.FirstOrDefault().Microseconds,
            };
            Action<UplinkReport> hear = report => _search.HasOthers |= report == UplinkReport.HasOthers;
            var sender = AgentActors.Start(system, _state, uplink, _around.Time, NewDice(), hear + patience.Hear + _around.Hear);
            _around.Started?.Invoke(system, sender);
            if (certificate != _options.Data.LocalAgentCertificate)
            {
                // The local one is renewed by the seed that made it.
                var renewal = new RenewalOptions(certificate, FileModes.OwnerFile, Addresses, _around.Time);
                var renewed = Renewed;
                system.ActorOf(Props.Create(() => new CertificateRenewal(renewal, renewed)), "renewal");
            }

            using (ProgramShutdown.Get(system).Begun.Register(() => end("Akka has shut its actor system down")))
            using (leave.Register(() => ended.TrySetResult("")))
            {
                var why = await ended.Task.ConfigureAwait(false);
                if (why.Length > 0)
                {
                    _around.Say($"joins the cluster of {_seed} again: {why}");
                }
            }
        }
        finally
        {
            var goesOn = !stop.IsCancellationRequested;

            // Otherwise the seed learns that this agent will be back in a moment.
            PeerLinks.Of(system).Leaves = leave.IsCancellationRequested;

            var shut = Shut(system, goesOn, patience?.ClusterIsGone == true);
            await (goesOn ? _state.SampleDuring(shut, _around.Time) : shut).ConfigureAwait(false);
        }

        return (_around.Time.GetElapsedTime(started), patience.ClusterIsGone);
    }

    // The lives of several seeds share them.
    private Random NewDice()
    {
        lock (_around.Dice)
        {
            return new Random(_around.Dice.Next());
        }
    }

    // In good order if that is quick, and by force if it is not. A cluster that has gone with its seed can't be left: nobody would answer.
    private async Task Shut(ActorSystem system, bool goesOn, bool clusterIsGone)
    {
        CoordinatedShutdown.Reason reason = goesOn
            ? CoordinatedShutdown.ClusterDowningReason.Instance
            : CoordinatedShutdown.ClrExitReason.Instance;
        var ended = clusterIsGone ? system.Terminate() : ProgramShutdown.Get(system).RunAsync(reason);
        try
        {
            await ended.WaitAsync(TimeSpan.FromSeconds(5), _around.Time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            await system
                .Terminate()
                .WaitAsync(TimeSpan.FromSeconds(2), _around.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

/// <summary>
/// Watches for quarantine: the seed accepts only a new actor system after it. Quarantine of other agents is ignored.
/// </summary>
internal sealed class SystemWatch : ReceiveActor
{
    public SystemWatch(Address seed, Action<string> end)
    {
        Receive<ThisActorSystemQuarantinedEvent>(e => end($"{e.RemoteAddress} has quarantined it"), e => e.RemoteAddress.Equals(seed));
        Receive<QuarantinedEvent>(e => end($"it has quarantined {e.Address}"), e => e.Address.Equals(seed));
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);
}

/// <summary>
/// Decides from the uplink's reports when an actor system has no future: its seed has ended (a member of Akka's cluster can't follow it
/// into its next cluster), or it has not answered for a minute: then a fresh start, with a new address, is surer than any repair.
/// </summary>
internal sealed class ReconnectPolicy(TimeProvider time, Action<string> end)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private volatile bool _clusterIsGone;
    private long? _lostAt = time.GetTimestamp();

    /// <summary>Called when a seed does not answer, while others with the same data may.</summary>
    public Action Silent { get; init; } = () => { };

    /// <summary>The seed's system ended: there is no cluster that could get a goodbye.</summary>
    public bool ClusterIsGone => _clusterIsGone;

    /// <summary>Ends the actor system without leaving its cluster.</summary>
    public void Leave(string why)
    {
        _clusterIsGone = true;
        end(why);
    }

    public void Hear(UplinkReport report)
    {
        switch (report)
        {
            case UplinkReport.Accepted:
                _lostAt = null;
                break;
            case UplinkReport.Refused:
                _lostAt = time.GetTimestamp();
                break;
            case UplinkReport.Lost:
                _lostAt ??= time.GetTimestamp();
                break;
            case UplinkReport.SeedReplaced:
                Leave("the seed was restarted");
                break;
            case UplinkReport.SeedEnded:
                Leave("the seed has ended");
                break;
            case UplinkReport.Silent:
                Silent();
                Leave("the seed is silent, others may answer");
                break;
            case UplinkReport.Unanswered when _lostAt is { } lost && time.GetElapsedTime(lost) > Patience:
                end("no seed has answered for a minute");
                break;
        }
    }
}

/// <summary>Pauses between lives: none at first, then doubling from 0.5 s to 10 s, each with jitter.</summary>
internal sealed class Backoff(Random dice)
{
    public int Attempts { get; private set; }

    public void Reset() => Attempts = 0;

    public TimeSpan Next()
    {
        var pause = Attempts++ == 0 ? 0 : Math.Min(10_000, 250 * Math.Pow(2, Math.Min(Attempts, 10) - 1));
        return TimeSpan.FromMilliseconds(pause * (0.8 + (0.4 * dice.NextDouble())));
    }

    public async Task Wait(TimeProvider time, CancellationToken stop) =>
        await Task.Delay(Next(), time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
