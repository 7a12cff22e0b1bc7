using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Trust;
using ClusterMonitor.Seed.Trust.Enrolment;

namespace ClusterMonitor.Seed.Tests.Trust;

/// <summary>A seed on loopback that guards its port, with a recorder where its actors would be.</summary>
internal sealed class TrustedSeed : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Akka removes a member that is down when its detector agrees, which takes a real seed two minutes.</summary>
    private static readonly Config QuickDetector =
        "akka.cluster.failure-detector { heartbeat-interval = 1s, acceptable-heartbeat-pause = 5s, expected-response-after = 1s }";

    private readonly string _path = Directory.CreateTempSubdirectory("trust-").FullName;
    private readonly List<ActorSystem> _systems = [];
    private readonly ConcurrentQueue<object> _seen = new();
    private readonly ConcurrentQueue<string> _notes = new();

    private TrustedSeed(TimeProvider time)
    {
        Time = time;
        Folder = new DataFolder(Path.Combine(_path, "data"));
        Store = new EnrolmentStore(Folder, time);
    }

    public TimeProvider Time { get; }
    public DataFolder Folder { get; }
    public EnrolmentStore Store { get; }
    public ActorSystem System { get; private set; } = null!;
    public HostPort Address { get; private set; }

    /// <summary>What actors and membership were told.</summary>
    public IEnumerable<object> Seen => _seen;

    /// <summary>What the seed's log would hold.</summary>
    public IEnumerable<string> Notes => _notes;

    public static async Task<TrustedSeed> StartAsync(TimeProvider? time = null, TimeSpan? renewEvery = null)
    {
        var seed = new TrustedSeed(time ?? TimeProvider.System);
        await SeedTrust.PrepareAsync(seed.Folder, "north", seed.Time, seed._notes.Enqueue);
        var system = seed.System = seed.Start(QuickDetector.WithFallback(AkkaConfig.ForSeed(Settings(), seed.Folder)));
        Action<object> noted = e => seed._notes.Enqueue($"{((LogEvent)e).Message}");
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Reader(noted))), typeof(LogEvent));
        var recorder = system.ActorOf(Props.Create(() => new Recorder(seed._seen)), SeedPaths.Membership);
        var trust = new SeedTrust(system, seed.Folder, "north", seed.Time, recorder, seed._notes.Enqueue, renewEvery);
        system.RegisterOnTermination(trust.Dispose);
        system.ActorOf(Props.Create(() => new Recorder(seed._seen)), SeedPaths.Nodes);
        system.ActorOf(Props.Create(() => new Recorder(seed._seen)), SeedPaths.Dashboards);
        var self = Cluster.Get(system).SelfAddress;
        Cluster.Get(system).Join(self);
        seed.Address = new HostPort(self.Host!, self.Port!.Value);
        return seed;
    }

    public async Task<JoinToken> TokenAsync(string role = PeerRoles.Agent, DateTimeOffset? made = null)
    {
        using var authority = AuthorityFiles.Open(Folder, Time, _ => { });
        var token = JoinToken.Create(authority.Fingerprint);
        await Store.UpdateAsync(book => (book.Add(token, role, "*", 1, TimeSpan.FromHours(1), made ?? Time.GetUtcNow()), true));
        return token;
    }

    public Task<Enrolled> JoinAsync(
        JoinToken token,
        string name = "web-1",
        string nodeId = "id-1",
        string role = PeerRoles.Agent,
        TimeProvider? clock = null,
        HostPort? at = null,
        LinkSecurity? security = null) =>
        SeedEnrolment.RunAsync(
            new EnrollmentOptions(at ?? Address, token, name, nodeId, role) { Security = security ?? LinkSecurity.OfThisSystem },
            clock ?? TimeProvider.System,
            CancellationToken.None);

    /// <summary>Joins and starts a system with what was got.</summary>
    public async Task<ActorSystem> JoinedAsync(string name, string nodeId, string role)
    {
        var files = NewFiles(name);
        using var enrolled = await JoinAsync(await TokenAsync(role), name, nodeId, role == PeerRoles.Agent ? role : PeerRoles.Dashboard);
        LocalCertificateFile.Write(files, enrolled.Certificate, enrolled.Key, enrolled.Authority, FileModes.OwnerFile);
        return StartPeer(files, role);
    }

    public CertificateFiles NewFiles(string name)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_path, name)).FullName;
        return new CertificateFiles(Path.Combine(folder, "own.pfx"), Path.Combine(folder, "ca.crt"));
    }

    public ActorSystem StartPeer(CertificateFiles files, string role) => Start(role == PeerRoles.Agent
        ? AkkaConfig.ForAgent(Settings(), files, "127.0.0.1")
        : AkkaConfig.ForDashboard(Settings(), files, "127.0.0.1"));

    public string PathOf(string actor) => $"{Cluster.Get(System).SelfAddress}/user/{actor}";

    public Task HelloAsync(ActorSystem agent, string name, string id) =>
        agent.ActorSelection(PathOf("nodes")).Ask<HelloAccepted>(new NodeHello { Name = name, NodeId = id }, Patience);

    /// <summary>A connection of somebody who trusts any server.</summary>
    public async Task<SslStream> DialTlsAsync(params X509Certificate2[] shown)
    {
        var socket = new TcpClient();
        await socket.ConnectAsync(Address.Host, Address.Port);
        var tls = new SslStream(socket.GetStream(), false, (_, _, _, _) => true);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "seed",
            EnabledSslProtocols = SslProtocols.Tls13,
            ClientCertificates = [.. shown],
        });
        return tls;
    }

    /// <summary>Why links of a system ended (<see cref="LinkEnded"/>) or could not be made (<see cref="AssociationErrorEvent"/>).</summary>
    public static ConcurrentQueue<string> Hear<T>(ActorSystem system)
    {
        var heard = new ConcurrentQueue<string>();
        Action<object> hear = e => heard.Enqueue(
            e is LinkEnded link ? link.End.Why : ((AssociationErrorEvent)e).Cause.GetBaseException().Message);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Reader(hear))), typeof(T));
        return heard;
    }

    public Task<T> SeenAsync<T>(Func<T, bool>? which = null) => WaitAsync(() => _seen.OfType<T>().Where(which ?? (_ => true)));

    public Task<string> NotedAsync(string part) => WaitAsync(() => _notes.Where(n => n.Contains(part, StringComparison.Ordinal)));

    public static async Task<T> WaitAsync<T>(Func<IEnumerable<T>> found)
    {
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            foreach (var item in found())
            {
                return item;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), late.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(s => s.Terminate()));
        Directory.Delete(_path, recursive: true);
    }

    private static MonitorSettings Settings() =>
        SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);

    private ActorSystem Start(Config config)
    {
        var system = MonitorSystem.Start(config, null);
        _systems.Add(system);
        return system;
    }

    private sealed class Reader : ReceiveActor
    {
        public Reader(Action<object> read) => ReceiveAny(read);
    }

    /// <summary>Keeps what it is told, answers hellos, and has a child for every node.</summary>
    private sealed class Recorder : ReceiveActor
    {
        public Recorder(ConcurrentQueue<object> seen)
        {
            ReceiveAny(message =>
            {
                seen.Enqueue(message);
                switch (message)
                {
                    case NodeHello hello:
                        if (Context.Child(hello.NodeId).IsNobody())
                        {
                            Context.ActorOf(Props.Create(() => new Recorder(seen)), hello.NodeId);
                        }

                        Sender.Tell(new HelloAccepted { SeedName = "north" });
                        break;
                    case DashboardHello hello:
                        Sender.Tell(new DashboardWelcome { Seed = new SeedInfo { Name = hello.Who } });
                        break;
                    case SetMaintenance:
                        Sender.Tell(new OperatorDone { Text = "done" });
                        break;
                }
            });
        }
    }
}

/// <summary>The machine's clock, so much off; its timers run as they should.</summary>
internal sealed class WrongClock(TimeSpan off) : TimeProvider
{
    private long _off = off.Ticks;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + TimeSpan.FromTicks(Interlocked.Read(ref _off));

    public void SetRight() => Interlocked.Exchange(ref _off, 0);
}
