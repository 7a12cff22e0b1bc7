using System.Net.Sockets;
using Akka.Remote.Transport;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

/// <summary>A seed whose process has ended is unreachable at once; any other failure waits for missed heartbeats.</summary>
public sealed class SeedFailureDetectorTests : TestKit
{
    private static readonly Address s_north = Address.Parse("akka.ssl.tcp://clustermonitor@north:4053");
    private static readonly Address s_south = Address.Parse("akka.ssl.tcp://clustermonitor@south:4053");

    private readonly DefaultFailureDetectorRegistry<Address> _detectors;
    private readonly TestActorRef<SeedFailureDetector.Listener> _listener;

    public SeedFailureDetectorTests()
    {
        var patient = ConfigurationFactory.ParseString("""
            threshold = 8, max-sample-size = 10, min-std-deviation = 100ms, heartbeat-interval = 1s, acceptable-heartbeat-pause = 1h
            """);
        var name = ShardingConfig.Over(Config.Empty, Config.Empty).GetString("akka.cluster.failure-detector.implementation-class");
        _detectors = new(() => FailureDetectorLoader.Load(name, patient, Sys));
        _listener = ActorOfAsTestActorRef<SeedFailureDetector.Listener>();
        _detectors.Heartbeat(s_north);
        _detectors.Heartbeat(s_south);
    }

    [Fact]
    public void A_seed_that_refuses_is_unreachable_until_its_next_heartbeat()
    {
        Fail(s_north, SocketError.ConnectionRefused);
        Assert.False(_detectors.IsAvailable(s_north));
        Assert.True(_detectors.IsAvailable(s_south));

        _detectors.Heartbeat(s_north);
        Assert.True(_detectors.IsAvailable(s_north));
    }

    [Theory]
    [InlineData(SocketError.TimedOut)]
    [InlineData(SocketError.HostUnreachable)]
    [InlineData(SocketError.ConnectionReset)]
    public void Other_failures_of_a_dial_prove_nothing(SocketError error)
    {
        Fail(s_north, error);
        Assert.True(_detectors.IsAvailable(s_north));
    }

    [Fact]
    public void A_seed_that_starts_again_at_the_address_is_not_blamed_for_the_one_before()
    {
        Fail(s_north, SocketError.ConnectionRefused);
        _detectors.Remove(s_north);
        _detectors.Heartbeat(s_north);
        Assert.True(_detectors.IsAvailable(s_north));
    }

    private void Fail(Address seed, SocketError error) => _listener.Receive(new AssociationErrorEvent(
        new InvalidAssociationException("no link", new SocketException((int)error)), s_south, seed, false, LogLevel.WarningLevel));
}
