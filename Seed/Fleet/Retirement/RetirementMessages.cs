using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Fleet.Retirement;

/// <summary>A database operation in the queue of the <see cref="RetirementCoordinator"/>.</summary>
internal closed record RetirementOperation(IActorRef? ReplyTo)
{
    internal sealed record Save(IReadOnlyList<NodeRecord> Candidates, string User, long TimeMs, IActorRef? ReplyTo = null)
        : RetirementOperation(ReplyTo);

    /// <summary>Invalidates certificates and deletes expired history, and then sends the response to a retirement command.</summary>
    internal sealed record CleanUp(IActorRef? ReplyTo = null, RetiredNodeList? Response = null) : RetirementOperation(ReplyTo);

    /// <summary>Deletes the records of nodes whose removal is already journaled on this seed or a peer.</summary>
    internal sealed record Delete(IReadOnlyList<NodeForgotten> Removals) : RetirementOperation(ReplyTo: null);

    /// <summary>Deletes a retired node at an operator's request, and then journals its removal.</summary>
    internal sealed record Remove(NodeForgotten Removal, IActorRef Requester) : RetirementOperation(Requester);
}

/// <summary>The result of a <see cref="RetirementOperation"/>, which is piped to the membership actor.</summary>
internal closed record RetirementResult(RetirementOperation Operation)
{
    internal sealed record Saved(RetirementOperation.Save Request, IReadOnlyList<NodeRecord> Nodes) : RetirementResult(Request);

    internal sealed record CleanedUp(RetirementOperation.CleanUp Request, RetirementProgress Progress) : RetirementResult(Request);

    /// <param name="Availability">The history of a node that an operator has removed, which reports continue to show.</param>
    internal sealed record Deleted(RetirementOperation Operation, IReadOnlyList<RetiredNode> Nodes, NodeAvailability? Availability)
        : RetirementResult(Operation);

    internal sealed record Failed(RetirementOperation Operation, Exception Error) : RetirementResult(Operation);
}
