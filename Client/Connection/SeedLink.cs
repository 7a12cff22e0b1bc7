using System.Net;
using System.Net.Sockets;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Hosting.Seeds;

namespace ClusterMonitor.Client.Connection;

/// <summary>A connection to a seed that lasts for the duration of a command.</summary>
internal sealed class SeedLink : IAsyncDisposable
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan HelloTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BusyHostTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan HistoryPartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A seed that has responded within this time is known to be listening. After a longer pause, it may have stopped.</summary>
    private static readonly TimeSpan HelloValidity = TimeSpan.FromMilliseconds(100);

    private readonly ProgramContext _context;
    private readonly IActorRef _errorTracker;
    private readonly TaskCompletionSource<string> _rejection = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _renewalTask;
    private readonly string _userName;
    private readonly string _addressHint;
    private bool _hasConnected;
    private long _lastResponseTimestamp;

    private SeedLink(ActorSystem system, SeedFailover failover, ProgramContext context, Task renewalTask, string addressHint)
    {
        _addressHint = addressHint;
        _userName = CurrentUser.GetName(context.Environment.GetValueOrDefault);
        _errorTracker = system.ActorOf(Props.Create(() => new ConnectionErrorTracker(ActorRefs.Nobody)));
        var listener = system.ActorOf(Props.Create(() => new LinkRejectionListener(_rejection)));
        system.EventStream.Subscribe(listener, typeof(LinkTerminated));
        System = system;
        Failover = failover;
        _context = context;
        _renewalTask = renewalTask;
    }

    public ActorSystem System { get; }
    public SeedFailover Failover { get; }
    public HostPort Seed => Failover.CurrentSeed;

    private string[] StartHints { get; init; } = [];

    private bool HasJustResponded => _lastResponseTimestamp != 0 && _context.Time.GetElapsedTime(_lastResponseTimestamp) < HelloValidity;

    /// <summary>
    /// Gets a value indicating whether the seed rejected this client and closed the link. Retries cannot succeed after a rejection.
    /// </summary>
    public bool IsRejected => _rejection.Task.IsCompleted;

    /// <summary>Gets the actor that receives all requests defined in dashboard.proto.</summary>
    public IActorRef Router => Failover.Router;

    /// <summary>
    /// Opens a connection to the configured seed with the most privileged certificate that the user can read, and with failover to other
    /// known seeds.
    /// </summary>
    /// <exception cref="UserError">The certificate is missing, or the seed's host name cannot be resolved.</exception>
    public static SeedLink Open(CommandInvocation run) =>
        OpenWithFailover(run, SeedAddressResolver.ResolveAddress(run), TryGetOperatorCertificate(run));

    /// <summary>
    /// Returns the seed's local operator certificate, or null if the current user cannot read it. If null, the dashboard certificate is
    /// used instead, with the role that was assigned when the user joined.
    /// </summary>
    public static CertificateFiles? TryGetOperatorCertificate(CommandInvocation run)
    {
        var files = new DataFolder(run.Settings.GetString("monitor.data")).OperatorCertificate;
        try
        {
            using var probe = File.OpenRead(files.Certificate);
            return files;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Opens a connection to the specified seed, with failover to other known seeds.</summary>
    public static SeedLink OpenWithFailover(CommandInvocation run, HostPort seed, CertificateFiles? certificateOverride) =>
        Open(run, seed, certificateOverride, "specify its address with --seed HOST:PORT", SeedRosterStore.Read(
            new DataFolder(run.Settings.GetString("monitor.data")).DashboardSeedListFile));

    /// <summary>Opens a connection to the specified seed without failover.</summary>
    /// <param name="addressHint">Tells the user how to select another seed if this one cannot be reached.</param>
    public static SeedLink Open(CommandInvocation run, HostPort seed, CertificateFiles certificateOverride, string addressHint) =>
        Open(run, seed, certificateOverride, addressHint, SeedRoster.Empty);

    /// <summary>
    /// Verifies that the client certificate is readable and returns the certificate files. The dashboard certificate is used by default.
    /// </summary>
    /// <exception cref="UserError">The certificate cannot be read.</exception>
    public static CertificateFiles GetReadableCertificate(CommandInvocation run, CertificateFiles? certificateOverride)
    {
        // `seed join` passes its certificate from a data directory that did not exist when the command started.
        if (certificateOverride is null)
        {
            EnsureSeedFound(run);
        }

        var folder = new DataFolder(run.Settings.GetString("monitor.data"));
        var certificate = certificateOverride ?? folder.DashboardCertificate;
        const string Hint = "on the seed host, pass the seed's --data directory; on other hosts, "
            + "run `clustermonitor join-token create --role viewer` on the seed host and then run the printed join command";
        try
        {
            folder.EnsureReadable(certificate.Certificate, Hint);
            folder.EnsureReadable(certificate.CaCertificate, Hint);
        }
        catch (UserError e) when (e.InnerException is DirectoryNotFoundException && !Directory.Exists(folder.Path))
        {
            throw new UserError($"data directory {folder.Path} does not exist; {Hint}", e);
        }

        return certificate;
    }

    /// <exception cref="UserError">The command found neither a login nor a seed's data directory.</exception>
    public static void EnsureSeedFound(CommandInvocation run)
    {
        if (run.Settings.IsDefault(SeedLocator.DataKey))
        {
            throw new UserError(StoppedSeedHints.DescribeMissingSeed(InstalledServices.HasSeed));
        }
    }

    /// <summary>Starts the actor system with the client certificate. No messages are sent until the first request.</summary>
    private static SeedLink Open(
        CommandInvocation run, HostPort seed, CertificateFiles? certificateOverride, string addressHint, SeedRoster savedSeeds)
    {
        var settings = run.Settings;
        var folder = new DataFolder(settings.GetString("monitor.data"));
        var certificate = GetReadableCertificate(run, certificateOverride);
        var config = AkkaConfig.ForDashboard(settings, certificate, GetLocalAddressFor(seed, addressHint));
        var actors = ActorSystemFactory.Start(config, log: null);

        // In a seed's own data directory, the seed maintains the seed list and renews the certificates.
        var hasJoined = certificateOverride is null && SeedAddressResolver.HasJoined(folder);
        var failover = new SeedFailover(
            actors, new SeedRosterStore(SeedRoster.Create([seed], savedSeeds)), hasJoined ? folder.DashboardSeedListFile : null);
        var renewalTask = hasJoined
            ? StartCertificateRenewal(actors, certificate, failover.AllAddresses, run.Context.Time)
            : Task.CompletedTask;
        return new SeedLink(actors, failover, run.Context, renewalTask, addressHint) { StartHints = StoppedSeedHints.Create(run, seed) };
    }

    /// <summary>
    /// Renews the certificate issued at join time if renewal is due. This keeps the certificate valid on hosts that run only short-lived
    /// commands.
    /// </summary>
    /// <returns>A task that completes when no renewal is pending.</returns>
    private static Task StartCertificateRenewal(
        ActorSystem actors, CertificateFiles certificate, IReadOnlyList<HostPort> seeds, TimeProvider time)
    {
        var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var currentCertificate = LocalCertificateFile.TryRead(certificate);
        var isDue = currentCertificate is not null && LocalCertificateFile.IsRenewalDue(currentCertificate, time.GetUtcNow());
        var options = new RenewalOptions(certificate, FileModes.GroupFile, seeds, time)
        {
            InitialDelay = isDue ? TimeSpan.Zero : TimeSpan.FromHours(1),
        };
        Action onRenewed = () => completion.TrySetResult();
        actors.ActorOf(Props.Create(() => new CertificateRenewalActor(options, onRenewed)), "renewal");
        return isDue ? completion.Task : Task.CompletedTask;
    }

    /// <summary>Updates the fleet state. A fleet that exceeds the message size is read in multiple parts.</summary>
    /// <returns>False if the changes do not apply to the known state and the full state must be requested again.</returns>
    public async Task<bool> UpdateFleetAsync(FleetState fleet, bool includeMembers = false)
    {
        do
        {
            var pull = fleet.CreatePullRequest();
            pull.Members = includeMembers;
            if (!fleet.Apply(await AskAsync<FleetFrame>(pull).ConfigureAwait(false)))
            {
                return false;
            }
        }
        while (fleet.IsPartial);

        return true;
    }

    /// <summary>Sends a request to the seed, waiting for the seed if it is still starting.</summary>
    /// <param name="timeout">The response timeout, or null to use the default for requests that do not read from storage.</param>
    /// <param name="mapRejection">Returns the error to throw for a rejection, or null to throw the default error.</param>
    /// <exception cref="UserError">The request timed out or was rejected.</exception>
    public async Task<T> AskAsync<T>(object request, TimeSpan? timeout = null, Func<QueryRefused, UserError?>? mapRejection = null)
        where T : class
    {
        var activeTimeout = DefaultTimeout;
        var seed = Seed;
        object response;
        try
        {
            object? handshakeRejection;
            try
            {
                handshakeRejection = HasJustResponded ? null : await HandshakeAsync(HelloTimeout, DefaultTimeout).ConfigureAwait(false);
            }
            catch (AskTimeoutException) when (!_hasConnected)
            {
                if ((await GetConnectionErrorAsync().ConfigureAwait(false)).Text.Length > 0)
                {
                    throw;
                }

                // No attempt has failed, so one of the hosts is busy or the network is slow.
                activeTimeout = BusyHostTimeout;
                handshakeRejection = await HandshakeAsync(DefaultTimeout, BusyHostTimeout - DefaultTimeout).ConfigureAwait(false);
            }

            _hasConnected = true;
            activeTimeout = timeout ?? DefaultTimeout;
            response = handshakeRejection ?? await SendAsync(request, activeTimeout).ConfigureAwait(false);
            _lastResponseTimestamp = response is QueryRefused ? 0 : _context.Time.GetTimestamp();
        }
        catch (AskTimeoutException)
        {
            var error = await GetConnectionErrorAsync().ConfigureAwait(false);
            throw CreateTimeoutError(seed, activeTimeout, error);
        }

        return response switch
        {
            T expected => expected,
            QueryRefused rejection => throw mapRejection?.Invoke(rejection) ?? CreateRejectionError(rejection),
            _ => throw new UserError(
                $"unexpected response {response.GetType().Name} from seed {Seed}; check that the seed and client versions match"),
        };
    }

    public UserError CreateTimeoutError(HostPort seed, TimeSpan timeout, ConnectionError connectionError)
    {
        if (connectionError.IsRejected)
        {
            return new UserError($"cannot connect to {seed}: {connectionError.Text}");
        }

        if (StoppedSeedHints.IsSeedStopped(StartHints, connectionError))
        {
            return new UserError($"no response from seed {seed}: {StoppedSeedHints.Title}; {string.Join("; ", StartHints)}");
        }

        var detail = connectionError.Text.Length > 0 ? $": {connectionError.Text}" : "";
        return new UserError(
            $"no response from seed {seed} within {timeout.TotalSeconds:0}s{detail}; check that the seed is running, or {_addressHint}");
    }

    /// <summary>
    /// Streams historical data in parts, with no limit on the total size. The seed stops reading when the caller stops enumerating.
    /// </summary>
    /// <exception cref="UserError">The request timed out or was rejected.</exception>
    public async IAsyncEnumerable<HistoryResponse> StreamAsync(HistoryQuery query)
    {
        var part = await AskAsync<HistoryPart>(new HistoryOpen { Query = query }, HistoryPartTimeout).ConfigureAwait(false);
        try
        {
            while (part.Response is { } response)
            {
                yield return response;
                if (part.Last)
                {
                    break;
                }

                part = await AskAsync<HistoryPart>(new HistoryNext { Stream = part.Stream }, HistoryPartTimeout).ConfigureAwait(false);
            }
        }
        finally
        {
            if (!part.Last)
            {
                // The sender must be an actor in this system, because a stream is owned by the client that opened it.
                Router.Tell(new HistoryStop { Stream = part.Stream }, _errorTracker);
            }
        }
    }

    private Task<ConnectionError> GetConnectionErrorAsync() =>
        _errorTracker.Ask<ConnectionError>(GetConnectionError.Instance, DefaultTimeout);

    /// <exception cref="UserError">The seed rejected this client and closed the link.</exception>
    private async Task<object> SendAsync(object request, TimeSpan timeout)
    {
        var response = Router.Ask<object>(request, timeout);
        return await Task.WhenAny(response, _rejection.Task).ConfigureAwait(false) == response
            ? await response.ConfigureAwait(false)
            : throw new UserError($"seed {Seed} closed the connection: {await _rejection.Task.ConfigureAwait(false)}");
    }

    /// <summary>
    /// Sends hello messages until a seed responds. The actual request can only be sent once and would be lost if no seed were listening.
    /// </summary>
    /// <returns>The rejection, or null if the handshake succeeded.</returns>
    /// <exception cref="AskTimeoutException">No seed responded in time.</exception>
    private async Task<object?> HandshakeAsync(TimeSpan helloTimeout, TimeSpan timeout)
    {
        var startTimestamp = _context.Time.GetTimestamp();
        var initialSeed = Seed;
        while (true)
        {
            try
            {
                var response = await SendAsync(new DashboardHello { User = _userName, Version = ProgramContext.Version }, helloTimeout)
                    .ConfigureAwait(false);
                if (response is DashboardWelcome welcome)
                {
                    if (MinimumVersion.Seed.GetRefusal(welcome.Seed.Name, welcome.Seed.Version) is { } refusal)
                    {
                        return new QueryRefused { Text = refusal };
                    }

                    Failover.HandleWelcome(welcome);
                }

                if (Seed != initialSeed)
                {
                    _context.WriteError($"seed {initialSeed} is not responding; using {Seed}");
                }

                return response is QueryRefused ? response : null;
            }
            catch (AskTimeoutException) when (_context.Time.GetElapsedTime(startTimestamp) < timeout)
            {
                // The next attempt reuses the link that this attempt started. Allow the first seed some time before failing over.
                if (_context.Time.GetElapsedTime(startTimestamp) > DefaultTimeout / 3)
                {
                    Failover.SwitchToNextSeed();
                }
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAny(_renewalTask, Task.Delay(ShutdownTimeout, _context.Time, CancellationToken.None)).ConfigureAwait(false);
        var shutdownTask = ProgramShutdown.Get(System).RunAsync(CoordinatedShutdown.ClrExitReason.Instance);
        await Task.WhenAny(shutdownTask, Task.Delay(ShutdownTimeout, _context.Time, CancellationToken.None)).ConfigureAwait(false);
    }

    /// <summary>Maps a rejection to an error. Invalid requests exit with code 2, and all other failures with code 1.</summary>
    private UserError CreateRejectionError(QueryRefused rejection)
    {
        if (rejection.Reason == QueryRefusal.Ambiguous)
        {
            var choices = rejection.Choices.Select(c => string.Join(
                ' ', c.Attributes.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"--attr {a.Key}={a.Value}")));
            return new UsageError(
                $"{rejection.Text.TrimEnd('.')}; choose one: {string.Join(" | ", choices.Order(StringComparer.Ordinal))}");
        }

        var message = rejection.Hint.Length > 0 ? $"{rejection.Text}; {rejection.Hint}" : rejection.Text;
        return rejection.Reason is QueryRefusal.BadRange or QueryRefusal.TooLarge or QueryRefusal.UnknownMetric
            ? new UsageError(message)
            : new UserError(message);
    }

    /// <summary>Returns the local address that routes to the seed. No packets are sent.</summary>
    private static string GetLocalAddressFor(HostPort seed, string addressHint)
    {
        try
        {
            using var probe = new Socket(SocketType.Dgram, ProtocolType.Udp);
            probe.Connect(seed.Host, seed.Port);
            var address = ((IPEndPoint)probe.LocalEndPoint!).Address;
            return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
        }
        catch (SocketException e)
        {
            throw new UserError($"cannot reach seed {seed}: {e.Message.ToLowerInvariant()}; {addressHint}", e);
        }
    }
}
