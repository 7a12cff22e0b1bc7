using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Uplink;

namespace ClusterMonitor.NodeAgent.Tests.Uplink;

public sealed class WorkloadListerTests() : AkkaTestKit("akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
{
    [Fact]
    public void Requests_in_quick_succession_share_one_poll()
    {
        var lister = Sys.ActorOf(Props.Create(
            () => new WorkloadLister(new CountingTable(), (id, poll) => $"request {id}, poll {poll}", TimeProvider.System)));

        SendTwoRequests(lister, 1);
        ExpectMsg("request 1, poll 2");
        ExpectMsg("request 2, poll 2");

        SendTwoRequests(lister, 3);
        ExpectMsg("request 3, poll 3");
        ExpectMsg("request 4, poll 3");
    }

    private void SendTwoRequests(IActorRef lister, ulong firstId)
    {
        lister.Tell(new ListRequested(firstId), TestActor);
        lister.Tell(new ListRequested(firstId + 1), TestActor);
        lister.Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(500));
    }

    private sealed class CountingTable : ILiveTable
    {
        private int _pollCount;

        public bool HasBaseline => _pollCount > 0;

        public object CreateSnapshot(TimeProvider timeProvider) => ++_pollCount;

        public void Reset() => _pollCount = 0;
    }
}
