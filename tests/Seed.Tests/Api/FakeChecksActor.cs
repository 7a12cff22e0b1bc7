using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Api;

/// <summary>Responds like a checks actor that has no checks configured.</summary>
internal sealed class FakeChecksActor : ReceiveActor
{
    public FakeChecksActor()
    {
        Receive<EventsQuery>(query => query.Node.Length == 0, _ => Sender.Tell(new EventsResponse()));
        Receive<EventsQuery>(query => Sender.Tell(MembershipQueries.CreateUnknownNodeError(query.Node)));
        Receive<SetMaintenance>(request => Sender.Tell(MembershipQueries.CreateUnknownNodeError(request.Node)));
        Receive<WorkloadsQuery>(_ => Sender.Tell(new WorkloadList()));
        Receive<ChecksPull>(_ => Sender.Tell(new ChecksFrame()));
    }
}
