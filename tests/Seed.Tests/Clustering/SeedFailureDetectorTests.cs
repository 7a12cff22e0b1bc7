using Akka.Remote.Transport;
using ClusterMonitor.Seed.Clustering.Sharding;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>A seed whose process has exited is marked unreachable immediately. Other failures are detected by missed heartbeats.</summary>
public sealed class SeedFailureDetectorTests : AkkaTestKit
{
    private static readonly Address North = Address.Parse("akka.ssl.tcp://clustermonitor@north:4053");
    private static readonly Address South = Address.Parse("akka.ssl.tcp://clustermonitor@south:4053");

    private readonly DefaultFailureDetectorRegistry<Address> _detectors;
    private readonly TestActorRef<SeedFailureDetector.ConnectionErrorListener> _listener;

    public SeedFailureDetectorTests()
    {
        var lenientConfig = ConfigurationFactory.ParseString("""
            threshold = 8, max-sample-size = 10, min-std-deviation = 100ms, heartbeat-interval = 1s, acceptable-heartbeat-pause = 1h
            """);
        var name = ShardingConfig.Create(Config.Empty, Config.Empty).GetString("akka.cluster.failure-detector.implementation-class");
        _detectors = new(() => FailureDetectorLoader.Load(name, lenientConfig, Sys));
        _listener = ActorOfAsTestActorRef<SeedFailureDetector.ConnectionErrorListener>();
        _detectors.Heartbeat(North);
        _detectors.Heartbeat(South);
    }

    [Fact]
    public void Connection_refused_marks_a_seed_unreachable_until_its_next_heartbeat()
    {
        RaiseAssociationError(North, SocketError.ConnectionRefused);
        Assert.False(_detectors.IsAvailable(North));
        Assert.True(_detectors.IsAvailable(South));

        _detectors.Heartbeat(North);
        Assert.True(_detectors.IsAvailable(North));
    }

    [Theory]
    [InlineData(SocketError.TimedOut)]
    [InlineData(SocketError.HostUnreachable)]
    [InlineData(SocketError.ConnectionReset)]
    public void Other_socket_errors_do_not_mark_a_seed_unreachable(SocketError error)
    {
        RaiseAssociationError(North, error);
        Assert.True(_detectors.IsAvailable(North));
    }

    [Fact]
    public void A_seed_restarted_at_the_same_address_is_reachable()
    {
        RaiseAssociationError(North, SocketError.ConnectionRefused);
        _detectors.Remove(North);
        _detectors.Heartbeat(North);
        Assert.True(_detectors.IsAvailable(North));
    }

    private void RaiseAssociationError(Address seed, SocketError error) => _listener.Receive(new AssociationErrorEvent(
        new InvalidAssociationException("no link", new SocketException((int)error)), South, seed, false, LogLevel.WarningLevel));
}
