using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Certificates.Installation;

namespace ClusterMonitor.Seed.Tests.Certificates;

/// <summary>
/// A seed on the loopback interface with real authentication and authorization, and recording actors in place of the application actors.
/// </summary>
internal sealed class TlsTestSeed : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Akka removes a downed member only after the failure detector marks it unreachable, which takes two minutes with production settings.
    /// </summary>
    private static readonly Config FastFailureDetectorConfig =
        "akka.cluster.failure-detector { heartbeat-interval = 1s, acceptable-heartbeat-pause = 5s, expected-response-after = 1s }";

    private readonly string _path = Directory.CreateTempSubdirectory("trust-").FullName;
    private readonly List<ActorSystem> _systems = [];
    private readonly ConcurrentQueue<object> _receivedMessages = new();
    private readonly ConcurrentQueue<string> _logs = new();

    private TlsTestSeed(ClockMonitor time)
    {
        Time = time;
        Folder = new DataFolder(Path.Combine(_path, "data"));
        Store = new EnrollmentStore(Folder, time);
        Problems = new SeedProblemRegistry(time, new TestLogger<SeedProblemRegistry>(_logs.Enqueue));
    }

    public ClockMonitor Time { get; }
    public DataFolder Folder { get; }
    public string ProgramDirectory => _path;
    public EnrollmentStore Store { get; }
    public SeedProblemRegistry Problems { get; }
    public ActorSystem System { get; private set; } = null!;
    public HostPort Address { get; private set; }
    public ConcurrentQueue<EnrollmentEvent> AuditEntries { get; } = new();

    /// <summary>Gets the responses to node queries, by name or ID.</summary>
    public ConcurrentDictionary<string, NodeDetail> Nodes { get; } = new();

    /// <summary>Gets the messages delivered to the recording actors, including the membership actor.</summary>
    public IEnumerable<object> ReceivedMessages => _receivedMessages;

    /// <summary>Gets the log messages written by the seed.</summary>
    public IEnumerable<string> Logs => _logs;

    public static async Task<TlsTestSeed> StartAsync(ClockMonitor? time = null, TimeSpan? renewalInterval = null)
    {
        var seed = new TlsTestSeed(time ?? new ClockMonitor(TimeProvider.System));
        var logger = new TestLogger<SeedTrustManager>(seed._logs.Enqueue);
        await SeedTrustManager.PrepareAsync(seed.Folder, "north", seed.Time, logger);
        var system = seed.System = seed.Start(FastFailureDetectorConfig.WithFallback(AkkaConfig.ForSeed(LoadSettings(), seed.Folder)));
        Action<object> onLogEvent = e => seed._logs.Enqueue($"{((LogEvent)e).Message}");
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new CallbackActor(onLogEvent))), typeof(LogEvent));
        var recorder = system.ActorOf(Props.Create(() => new RecordingActor(seed._receivedMessages)), SeedPaths.Membership);
        var router = system.ActorOf(Props.Create(() => new NodeQueryActor(seed.Nodes)), SeedPaths.Router);
        var archives = new AgentArchiveProvider(seed.ProgramDirectory, seed.Time, new TestLogger<AgentArchiveProvider>(seed._logs.Enqueue));
        var downloads = new AgentDownloadHandler(seed.Folder, archives, new NodeLookup(router), seed.Problems, seed.Time);
        var trust = new SeedTrustManager(
            system, seed.Folder, "north", seed.Time, recorder, seed.Problems, logger, renewalInterval,
            audit: seed.AuditEntries.Enqueue, downloads: downloads);
        system.RegisterOnTermination(trust.Dispose);
        system.ActorOf(Props.Create(() => new RecordingActor(seed._receivedMessages)), SeedPaths.Nodes);
        system.ActorOf(Props.Create(() => new RecordingActor(seed._receivedMessages)), SeedPaths.Dashboards);
        var self = Cluster.Get(system).SelfAddress;
        Cluster.Get(system).Join(self);
        seed.Address = new HostPort(self.Host!, self.Port!.Value);
        return seed;
    }

    public async Task<JoinToken> CreateTokenAsync(string role = PeerRoles.Agent, DateTimeOffset? createdAt = null)
    {
        using var authority = CertificateAuthorityStore.LoadOrCreate(Folder, Time, _ => { });
        var token = JoinToken.Create(authority.Fingerprint);
        await Store.UpdateAsync(
            registry => (registry.AddToken(token, role, "*", 1, TimeSpan.FromHours(1), createdAt ?? Time.GetUtcNow()), true));
        return token;
    }

    public Task<EnrollmentCredentials> JoinAsync(
        JoinToken token,
        string name = "web-1",
        string nodeId = "id-1",
        string role = PeerRoles.Agent,
        TimeProvider? clock = null,
        HostPort? address = null,
        LinkCryptoProvider? security = null) =>
        EnrollmentClient.RunAsync(
            new EnrollmentOptions(
                address ?? Address, token, name, nodeId, role)
            { CryptoProvider = security ?? LinkCryptoProvider.Default },
            clock ?? new ExtendedTimeoutProvider(),
            CancellationToken.None);

    /// <summary>Joins the cluster and starts an actor system with the issued certificate.</summary>
    public async Task<ActorSystem> JoinAndStartPeerAsync(string name, string nodeId, string role)
    {
        var files = CreateCertificateFiles(name);
        using var enrolled = await JoinAsync(
            await CreateTokenAsync(role), name, nodeId, role == PeerRoles.Agent ? role : PeerRoles.Dashboard);
        LocalCertificateFile.Write(files, enrolled.Certificate, enrolled.Key, enrolled.CaCertificate, FileModes.OwnerFile);
        return StartPeer(files, role);
    }

    public CertificateFiles CreateCertificateFiles(string name)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_path, name)).FullName;
        return new CertificateFiles(Path.Combine(folder, "own.pfx"), Path.Combine(folder, "ca.crt"));
    }

    public ActorSystem StartPeer(CertificateFiles files, string role) => Start(role == PeerRoles.Agent
        ? AkkaConfig.ForAgent(LoadSettings(), files, "127.0.0.1")
        : AkkaConfig.ForDashboard(LoadSettings(), files, "127.0.0.1"));

    public string GetActorPath(string actor) => $"{Cluster.Get(System).SelfAddress}/user/{actor}";

    public Task SendHelloAsync(ActorSystem agent, string name, string id) =>
        agent.ActorSelection(GetActorPath("nodes")).Ask<HelloAccepted>(CreateAgentHello(name, id), Timeout);

    public static NodeHello CreateAgentHello(string name, string id) =>
        new() { Name = name, NodeId = id, AgentVersion = ProgramContext.Version };

    public static DashboardHello CreateClientHello(string user) => new() { User = user, Version = ProgramContext.Version };

    /// <summary>Opens a TLS connection without validating the server certificate.</summary>
    public async Task<SslStream> ConnectTlsAsync(params X509Certificate2[] clientCertificates)
    {
        var socket = new TcpClient();
        await socket.ConnectAsync(Address.Host, Address.Port);
        var tls = new SslStream(socket.GetStream(), false, (_, _, _, _) => true);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "seed",
            EnabledSslProtocols = SslProtocols.Tls13,
            ClientCertificates = [.. clientCertificates],
        });
        return tls;
    }

    /// <summary>
    /// Collects the reasons for closed links (<see cref="LinkTerminated"/>) or failed connections (<see cref="AssociationErrorEvent"/>).
    /// </summary>
    public static ConcurrentQueue<string> CollectLinkErrors<T>(ActorSystem system)
    {
        var errors = new ConcurrentQueue<string>();
        Action<object> onEvent = e => errors.Enqueue(
            e is LinkTerminated link ? link.End.Reason : ((AssociationErrorEvent)e).Cause.GetBaseException().Message);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new CallbackActor(onEvent))), typeof(T));
        return errors;
    }

    public Task<T> WaitForMessageAsync<T>(Func<T, bool>? predicate = null) =>
        WaitAsync(() => _receivedMessages.OfType<T>().Where(predicate ?? (_ => true)));

    public Task<string> WaitForLogAsync(string substring) =>
        WaitAsync(() => _logs.Where(n => n.Contains(substring, StringComparison.Ordinal)));

    public static async Task<T> WaitAsync<T>(Func<IEnumerable<T>> query)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            foreach (var item in query())
            {
                return item;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), timeout.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(s => s.Terminate()));
        TemporaryFolder.Delete(_path);
    }

    private static MonitorSettings LoadSettings() =>
        SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);

    private ActorSystem Start(Config config)
    {
        var system = ActorSystemFactory.Start(config, null);
        _systems.Add(system);
        return system;
    }

    /// <summary>On a busy machine, compiling the managed TLS client can take longer than the enrollment timeout.</summary>
    private sealed class ExtendedTimeoutProvider : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? dueTime + Timeout : dueTime, period);
    }

    private sealed class NodeQueryActor : ReceiveActor
    {
        public NodeQueryActor(ConcurrentDictionary<string, NodeDetail> nodes) => Receive<NodeQuery>(query =>
            Sender.Tell((object?)nodes.GetValueOrDefault(query.Node) ?? new QueryRefused { Reason = QueryRefusal.UnknownNode }));
    }

    private sealed class CallbackActor : ReceiveActor
    {
        public CallbackActor(Action<object> callback) => ReceiveAny(callback);
    }

    /// <summary>Records every message, replies to hello messages and creates one child per node.</summary>
    private sealed class RecordingActor : ReceiveActor
    {
        public RecordingActor(ConcurrentQueue<object> receivedMessages)
        {
            ReceiveAny(message =>
            {
                receivedMessages.Enqueue(message);
                switch (message)
                {
                    case NodeHello hello:
                        if (Context.Child(hello.NodeId).IsNobody())
                        {
                            Context.ActorOf(Props.Create(() => new RecordingActor(receivedMessages)), hello.NodeId);
                        }

                        Sender.Tell(new HelloAccepted { SeedName = "north" });
                        break;
                    case DashboardHello hello:
                        Sender.Tell(new DashboardWelcome { Seed = new SeedInfo { Name = hello.User } });
                        break;
                    case SetMaintenance:
                        Sender.Tell(new CommandSucceeded { Text = "done" });
                        break;
                }
            });
        }
    }
}

/// <summary>Adds an offset to the system time. Timers are not affected.</summary>
internal sealed class SkewedTimeProvider(TimeSpan offset) : TimeProvider
{
    private readonly long _initialOffsetTicks = offset.Ticks;
    private long _offsetTicks = offset.Ticks;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + TimeSpan.FromTicks(Interlocked.Read(ref _offsetTicks));

    /// <summary>Follows the offset, so that resetting it simulates uptime instead of a clock jump.</summary>
    public override long GetTimestamp() =>
        base.GetTimestamp() + ((Interlocked.Read(ref _offsetTicks) - _initialOffsetTicks) / TimeSpan.TicksPerSecond * TimestampFrequency);

    public void ResetOffset() => Interlocked.Exchange(ref _offsetTicks, 0);
}
