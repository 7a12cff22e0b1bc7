using Akka.Actor.Dsl;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>Seeds connect as soon as they discover each other, so two seeds often connect to each other at the same time.</summary>
[LinuxOnly]
public sealed class SimultaneousConnectTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TemporaryFolder _folder = new();
    private readonly TestCertificates _certificates = new();
    private readonly List<ActorSystem> _seeds = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_seeds.Select(s => s.Terminate()));
        _certificates.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Simultaneous_connection_attempts_result_in_a_single_link()
    {
        var (north, south) = (StartSeed("north"), StartSeed("south"));

        // Start both attempts before either seed accepts connections, so that the attempts always overlap.
        Task<Link>[] connectTasks = [ConnectAsync(north, south), ConnectAsync(south, north)];
        north.StartAccepting(AllowAllEnrollmentHandler.Authorizer);
        south.StartAccepting(AllowAllEnrollmentHandler.Authorizer);
        var links = await Task.WhenAll(connectTasks).WaitAsync(Timeout);
        Assert.Equal([false, true], links.Select(link => link.IsOutbound).Order());
    }

    /// <summary>
    /// Akka.NET drops its outbound association in this way when an inbound association shows that the peer has restarted.
    /// </summary>
    [Fact]
    public async Task Seed_remains_reachable_after_the_peer_closes_one_of_two_associations()
    {
        var (north, south) = (StartSeed("north"), StartSeed("south"));
        north.StartAccepting(AllowAllEnrollmentHandler.Authorizer);
        south.StartAccepting(AllowAllEnrollmentHandler.Authorizer);
        await WaitUntilReachableAsync(_seeds[0], north.ResolveAddress(new HostPort(south.LocalAddress.Host, south.LocalAddress.Port)));

        var associated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = _seeds[0].ActorOf(actor => actor.Receive<AssociatedEvent>(e => e.IsInbound, (_, _) => associated.TrySetResult()));
        _seeds[0].EventStream.Subscribe<AssociatedEvent>(listener);
        var link = south.Find(north.LocalAddress)!;
        var secondChannel = link.OpenChannel(new NullChannelEnd(), north.LocalAddress.ToString(), south.LocalAddress.ToString());
        var uid = unchecked((ulong)AddressUidExtension.Uid(_seeds[1]));
        link.Send(FrameKind.Data, secondChannel, AkkaPayloadBuilder.Associate(south.LocalAddress.ToAddress(), uid, LinkTransport.Scheme));
        await associated.Task.WaitAsync(Timeout);
        link.CloseChannel(secondChannel);

        await WaitUntilReachableAsync(_seeds[1], south.ResolveAddress(new HostPort(north.LocalAddress.Host, north.LocalAddress.Port)));
    }

    private static async Task WaitUntilReachableAsync(ActorSystem system, Address target)
    {
        var identified = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var probe = system.ActorOf(
            actor => actor.Receive<ActorIdentity>(i => i.Subject is not null, (_, _) => identified.TrySetResult()));
        using var cts = new CancellationTokenSource(Timeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!identified.Task.IsCompleted)
        {
            Assert.False(cts.IsCancellationRequested, $"Timed out waiting for a response from {target}.");
            system.ActorSelection($"{target}/user").Tell(new Identify(null), probe);
            await timer.WaitForNextTickAsync();
        }
    }

    private static Task<Link> ConnectAsync(PeerLinkManager from, PeerLinkManager to) =>
        from.GetRouteAsync(from.ResolveAddress(new HostPort(to.LocalAddress.Host, to.LocalAddress.Port)));

    private PeerLinkManager StartSeed(string name)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);
        var data = new DataFolder(Path.Combine(_folder.Path, name));
        _certificates.Install(data.SeedCertificate, name, PeerRoles.Seed);
        _seeds.Add(ActorSystemFactory.Start(AkkaConfig.ForSeed(settings, data), null));
        return PeerLinkManager.Get(_seeds[^1]);
    }

    private sealed class NullChannelEnd : IChannelEndpoint
    {
        public void HandleFrame(FrameKind kind, ReadOnlyMemory<byte> content)
        {
        }
    }
}
