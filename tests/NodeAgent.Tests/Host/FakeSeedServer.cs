using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Hosting.Tests.Links;

namespace ClusterMonitor.NodeAgent.Tests.Host;

/// <summary>
/// A minimal seed, consisting of a TLS cluster on loopback and a registry that accepts every hello and acknowledges every block. The seed
/// can be restarted on the same port with a new incarnation.
/// </summary>
internal sealed class FakeSeedServer : IAsyncDisposable
{
    private readonly DataFolder _data;
    private readonly TaskCompletionSource<NodeHello>[] _hellos = [.. Enumerable.Range(0, 8)
        .Select(_ => new TaskCompletionSource<NodeHello>())];
    private readonly SortedSet<long> _committedTimes = [];
    private ActorSystem? _system;
    private int _helloCount;
    private ulong _incarnation;

    public FakeSeedServer(string directory)
    {
        _data = new DataFolder(directory);
        CreateCertificates();
    }

    public int Port { get; private set; }

    public DataFolder Data => _data;

    public MonitorSettings Settings => CreateSettings(Hocon.HoconObject.Empty);

    public MonitorSettings CreateSettings(Hocon.HoconObject overrides) => SettingsLoader.Load(
        new Dictionary<string, string>
        {
            ["MONITOR_SEED_PORT"] = $"{Port}",
            ["MONITOR_DATA"] = _data.Path,
            ["MONITOR_AGENT_SEEDS"] = $"127.0.0.1:{Port}",
            ["MONITOR_NAME"] = "n1",
        },
        overrides);

    public List<long> CommittedTimes
    {
        get
        {
            lock (_committedTimes)
            {
                return [.. _committedTimes];
            }
        }
    }

    public Task<NodeHello> WaitForHelloAsync(int index) => _hellos[index].Task.WaitAsync(TimeSpan.FromSeconds(60));

    public void Start()
    {
        _incarnation++;
        _system = ActorSystemFactory.Start(AkkaConfig.ForSeed(Settings, _data), null);
        var cluster = Cluster.Get(_system);
        Port = cluster.SelfAddress.Port!.Value;
        cluster.JoinSeedNodes([cluster.SelfAddress]);
        var seed = this;
        var incarnation = _incarnation;
        _system.ActorOf(Props.Create(() => new RegistryActor(seed, incarnation)), "nodes");
        _system.ActorOf(Props.Create(() => new LinkEndListener(seed)));
        PeerLinkManager.Get(_system).StartAccepting(AllowAllEnrollmentHandler.Authorizer);
    }

    public bool HasAgentLeft { get; private set; }

    public bool IsAgentUp => _system is not null && UpAgents.Any();

    public IEnumerable<Address> UpAgents =>
        Cluster.Get(_system!).State.Members.Where(m => m.HasRole("agent") && m.Status == MemberStatus.Up).Select(m => m.Address);

    /// <summary>Terminates the actor system without leaving the cluster, which simulates a killed process.</summary>
    public Task KillAsync() => _system!.Terminate();

    public void Down(Address member) => Cluster.Get(_system!).Down(member);

    public async ValueTask DisposeAsync()
    {
        if (_system is not null)
        {
            await _system.Terminate();
        }
    }

    private void CreateCertificates()
    {
        using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test CA", caKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var (notBefore, notAfter) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var ca = request.CreateSelfSigned(notBefore, notAfter);
        WriteCertificate(_data.SeedCertificate, "seed");
        WriteCertificate(_data.LocalAgentCertificate, "agent");

        void WriteCertificate(CertificateFiles files, string role)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var certificate = new CertificateRequest($"CN={role}, OU={role}, O=ClusterMonitor", key, HashAlgorithmName.SHA256);
            var serial = BitConverter.GetBytes(role.Length + 1);
            using var signed = certificate.Create(ca, notBefore.AddMinutes(1), notAfter.AddMinutes(-1), serial);
            using var withKey = signed.CopyWithPrivateKey(key);
            Directory.CreateDirectory(Path.GetDirectoryName(files.Certificate)!);
            File.WriteAllBytes(files.Certificate, withKey.Export(X509ContentType.Pkcs12));
            File.WriteAllText(files.CaCertificate, ca.ExportCertificatePem());
        }
    }

    private sealed class RegistryActor : ReceiveActor
    {
        public RegistryActor(FakeSeedServer seed, ulong incarnation)
        {
            Receive<NodeHello>(hello =>
            {
                var accepted = new HelloAccepted { SeedIncarnation = incarnation, SeedName = "stand-in", Window = 16 };
                accepted.SupportsSchemaDeltas = true;
                Sender.Tell(accepted, Self);
                if (seed._helloCount < seed._hellos.Length)
                {
                    seed._hellos[seed._helloCount++].TrySetResult(hello);
                }
            });
            Receive<LiveSample>(_ => { });
            Receive<SchemaAnnounced>(_ => { });
            Receive<BlockOffered>(block =>
            {
                lock (seed._committedTimes)
                {
                    seed._committedTimes.UnionWith(SampleBlock.Open(block.Block.Memory).Times.ToArray());
                }

                Sender.Tell(new BlockAcked { Incarnation = block.Incarnation, Sequence = block.Sequence }, Self);
            });
        }
    }

    private sealed class LinkEndListener : ReceiveActor
    {
        public LinkEndListener(FakeSeedServer seed) => Receive<LinkTerminated>(e => seed.HasAgentLeft |= e.End.HasLeft);

        protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(LinkTerminated));
    }
}
