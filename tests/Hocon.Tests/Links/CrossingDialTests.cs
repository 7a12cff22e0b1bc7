using Akka.Actor.Dsl;
using Akka.Event;
using Akka.Remote;
using ClusterMonitor.Tests;

namespace Hocon.Tests.Links;

/// <summary>Seeds dial each other as soon as they know of each other, often at the same moment.</summary>
public sealed class CrossingDialTests : IAsyncLifetime
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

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
    public async Task Two_seeds_that_dial_each_other_at_once_make_one_link()
    {
        var (north, south) = (Start("north"), Start("south"));

        // Both wait at the closed doors, so that the dials cross for certain.
        Task<Link>[] dials = [Dial(north, south), Dial(south, north)];
        north.Open(OpenDoor.Guard);
        south.Open(OpenDoor.Guard);
        var links = await Task.WhenAll(dials).WaitAsync(s_patience);
        Assert.Equal([false, true], links.Select(link => link.IsDialled).Order());
    }

    /// <summary>Akka drops its own association in this way when it learns from the peer's that the peer has restarted.</summary>
    [Fact]
    public async Task A_seed_hears_one_that_gives_up_its_own_association_and_goes_on_with_the_other()
    {
        var (north, south) = (Start("north"), Start("south"));
        north.Open(OpenDoor.Guard);
        south.Open(OpenDoor.Guard);
        await AnswerAsync(_seeds[0], north.AddressOf(new HostPort(south.Own.Host, south.Own.Port)));

        var read = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = _seeds[0].ActorOf(actor => actor.Receive<AssociatedEvent>(e => e.IsInbound, (_, _) => read.TrySetResult()));
        _seeds[0].EventStream.Subscribe<AssociatedEvent>(listener);
        var link = south.Find(north.Own)!;
        var second = link.Open(new Unread(), north.Own.ToString(), south.Own.ToString());
        var uid = unchecked((ulong)AddressUidExtension.Uid(_seeds[1]));
        link.Send(FrameKind.Data, second, AkkaBytes.Associate(south.Own.ToAddress(), uid, LinkTransport.Scheme));
        await read.Task.WaitAsync(s_patience);
        link.Close(second);

        await AnswerAsync(_seeds[1], south.AddressOf(new HostPort(north.Own.Host, north.Own.Port)));
    }

    private static async Task AnswerAsync(ActorSystem asks, Address asked)
    {
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var asker = asks.ActorOf(
            actor => actor.Receive<ActorIdentity>(i => i.Subject is not null, (_, _) => answered.TrySetResult()));
        using var patience = new CancellationTokenSource(s_patience);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!answered.Task.IsCompleted)
        {
            Assert.False(patience.IsCancellationRequested, $"{asked} does not answer");
            asks.ActorSelection($"{asked}/user").Tell(new Identify(null), asker);
            await timer.WaitForNextTickAsync();
        }
    }

    private static Task<Link> Dial(PeerLinks from, PeerLinks to) =>
        from.WayToAsync(from.AddressOf(new HostPort(to.Own.Host, to.Own.Port)));

    private PeerLinks Start(string name)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);
        var data = new DataFolder(Path.Combine(_folder.Path, name));
        _certificates.Install(data.SeedCertificate, name, PeerRoles.Seed);
        _seeds.Add(MonitorSystem.Start(AkkaConfig.ForSeed(settings, data), null));
        return PeerLinks.Of(_seeds[^1]);
    }

    private sealed class Unread : IChannelEnd
    {
        public void Take(FrameKind kind, ReadOnlyMemory<byte> content)
        {
        }
    }
}
