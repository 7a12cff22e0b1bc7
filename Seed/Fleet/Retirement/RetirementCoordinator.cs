using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Fleet.Retirement;

/// <summary>
/// Moves nodes from the membership state to the database. A node's record is stored before its removal is journaled, so a crash cannot
/// orphan its history. Must only be used from within <see cref="MembershipActor"/>.
/// </summary>
/// <param name="applyEffects">Publishes and persists effects, and invokes the callback after the commit.</param>
internal sealed class RetirementCoordinator(
    AvailabilityTracker tracker,
    MembershipDependencies dependencies,
    IActorContext context,
    Action<MembershipEffects, Action?> applyEffects)
{
    private const long UpdateIntervalMs = 1_000;
    private const long CleanupIntervalMs = 10_000;
    private const long RetryDelayMs = 10_000;

    private readonly IRetirementService _check = dependencies.Retirement.Check;
    private readonly RetirementPolicy _policy = new(tracker.Corrector.Impairments);
    private readonly Queue<RetirementOperation> _operations = [];
    private readonly ILoggingAdapter _log = context.GetLogger();
    private long _nextUpdateMs = long.MinValue;
    private long _nextCleanupMs = long.MinValue;
    private long _retryAtMs = long.MinValue;
    private SeedProblem? _problem;

    private MembershipState State => tracker.State;

    private ClockReading Now => ClockReading.From(dependencies.Clock);

    public void Tick(IReadOnlySet<string> connectedPeers)
    {
        var now = Now;
        if (now.MonotonicMs < _nextUpdateMs)
        {
            return;
        }

        _nextUpdateMs = now.MonotonicMs + UpdateIntervalMs;
        UpdatePools(now);
        var canStart = _operations.Count == 0 && now.MonotonicMs >= _retryAtMs;
        if (canStart && now.MonotonicMs >= _nextCleanupMs)
        {
            Enqueue(new RetirementOperation.CleanUp());
        }

        if (!dependencies.Retirement.GetPeerNames().All(connectedPeers.Contains))
        {
            _policy.OnPeerMissing(now.MonotonicMs);
            return;
        }

        var due = _policy.Update(State, (long)dependencies.Retirement.GetRetireAfter().TotalMilliseconds, now.MonotonicMs);
        if (canStart && due.Count > 0)
        {
            Retire(due, user: "", now.WallMs);
        }
    }

    /// <summary>Retires nodes by ID. The response is a <see cref="RetiredNodeList"/> with the total only.</summary>
    public void Retire(RemoveNodes command, IActorRef replyTo) =>
        Retire([.. command.Nodes.Select(State.Find).OfType<NodeRecord>()], command.User, Now.WallMs, replyTo);

    /// <summary>Deletes a retired node and its history.</summary>
    public void Remove(ForgetNode command, IActorRef replyTo)
    {
        var removal = new NodeForgotten { NodeId = command.Node, TimeMs = Now.WallMs, User = command.User };
        Enqueue(new RetirementOperation.Remove(removal, replyTo));
    }

    /// <summary>Deletes the record of a removed node's earlier retirement, if any.</summary>
    public void DeleteRecord(string nodeId) =>
        Enqueue(new RetirementOperation.Delete([new NodeForgotten { NodeId = nodeId, TimeMs = long.MaxValue }]));

    public void ApplyPeerCommands(OperatorCommandsUpdate commands)
    {
        var retirements = commands.Retired.Where(retirement => State.Find(retirement.NodeId)?.IsAbsentSince(retirement.TimeMs) == true);
        foreach (var batch in retirements.GroupBy(retirement => (retirement.User, retirement.TimeMs)))
        {
            Retire([.. batch.Select(retirement => State.Find(retirement.NodeId)).OfType<NodeRecord>()], batch.Key.User, batch.Key.TimeMs);
        }

        if (commands.Forgotten.Count > 0)
        {
            Enqueue(new RetirementOperation.Delete(commands.Forgotten));
        }
    }

    public void Complete(RetirementResult result)
    {
        // The result can be from before a restart of the actor.
        if (!_operations.TryPeek(out var operation) || !ReferenceEquals(operation, result.Operation))
        {
            return;
        }

        switch (result)
        {
            case RetirementResult.Saved saved:
                OnSaved(saved.Request, saved.Nodes);
                break;
            case RetirementResult.CleanedUp cleanedUp:
                OnCleanedUp(cleanedUp.Request, cleanedUp.Progress);
                break;
            case RetirementResult.Deleted deleted:
                OnDeleted(operation, deleted.Nodes, deleted.Availability);
                break;
            case RetirementResult.Failed failed:
                Fail(operation, failed.Error);
                break;
        }

        _operations.Dequeue();
        if (_operations.Count > 0)
        {
            StartNext();
        }
    }

    /// <summary>The certificate of a node can be replicated to this seed after the handshake.</summary>
    private void UpdatePools(ClockReading now)
    {
        var effects = new MembershipEffects();
        foreach (var (id, node) in State.Nodes)
        {
            if (tracker.FindPool(node.Hello) is { } pool && pool != node.Pool)
            {
                tracker.RaiseEvent(tracker.CreateRegisteredEvent(node.Hello, pool, now), effects);
                effects.MarkIdentityChanged(id);
            }
        }

        if (!effects.IsEmpty)
        {
            applyEffects(effects, null);
        }
    }

    private bool CanRetire(NodeRecord node) => State.Find(node.Hello.NodeId) == node
        && !tracker.IsAlive(node, Now) && node.Observations.ObservingSeed is null && !node.IsActiveDevice;

    private void Retire(List<NodeRecord> candidates, string user, long timeMs, IActorRef? replyTo = null) =>
        Enqueue(new RetirementOperation.Save(candidates, user, timeMs, replyTo));

    private async Task<RetirementResult> SaveAsync(RetirementOperation.Save request)
    {
        var nodes = request.Candidates.Where(CanRetire).ToList();
        var records = nodes.ConvertAll(node => (node.ToRetiredNode(request.User, request.TimeMs), node.ToSnapshot()));
        await _check.SaveAsync(records).ConfigureAwait(false);
        return new RetirementResult.Saved(request, nodes);
    }

    private void OnSaved(RetirementOperation.Save request, IReadOnlyList<NodeRecord> nodes)
    {
        // A node can reconnect while its record is being stored.
        var retired = nodes.Where(CanRetire).ToList();
        var effects = new MembershipEffects();
        foreach (var node in retired)
        {
            var nodeId = node.Hello.NodeId;
            effects.AddTerminatedAgent(nodeId, node.Observations.Incarnation);
            tracker.RemoveNode(
                new NodeForgotten { NodeId = nodeId, Name = node.Hello.Name, TimeMs = request.TimeMs, User = request.User, Retired = true },
                effects);
        }

        var cleanup = new RetirementOperation.CleanUp(request.ReplyTo, new RetiredNodeList { Total = retired.Count });
        applyEffects(effects, () => Enqueue(cleanup));
    }

    private async Task<RetirementResult> CleanUpAsync(RetirementOperation.CleanUp request)
    {
        _nextCleanupMs = Now.MonotonicMs + CleanupIntervalMs;
        var progress = await _check.CleanUpAsync(State.Nodes.Keys.ToHashSet(StringComparer.Ordinal)).ConfigureAwait(false);
        return new RetirementResult.CleanedUp(request, progress);
    }

    private void OnCleanedUp(RetirementOperation.CleanUp request, RetirementProgress progress)
    {
        SetProblem(null);
        var unarchived = progress.Unarchived.Where(IsRetired).Select(n => new NodeHello { NodeId = n.NodeId, Name = n.Name }).ToList();
        if (unarchived.Count > 0)
        {
            dependencies.Nodes.Tell(new EnsureNodesStarted(unarchived), context.Self);
        }

        foreach (var node in progress.Archived.Where(IsRetired))
        {
            dependencies.Nodes.Tell(new StopNode(node.NodeId), context.Self);
        }

        request.ReplyTo?.Tell(request.Response);
    }

    private async Task<RetirementResult> DeleteAsync(RetirementOperation operation, IReadOnlyList<NodeForgotten> removals)
    {
        var availability = operation is RetirementOperation.Remove request
            ? await _check.FindAvailabilityAsync(request.Removal.NodeId).ConfigureAwait(false)
            : null;
        var deleted = await _check.DeleteAsync([.. removals.Where(r => State.Find(r.NodeId) is null)]).ConfigureAwait(false);
        return new RetirementResult.Deleted(operation, deleted, availability);
    }

    private void OnDeleted(RetirementOperation operation, IReadOnlyList<RetiredNode> deleted, NodeAvailability? availability)
    {
        foreach (var node in deleted.Where(IsRetired))
        {
            dependencies.Nodes.Tell(new NodeRemoved(node.NodeId), context.Self);
        }

        if (operation is not RetirementOperation.Remove request)
        {
            return;
        }

        if (deleted is not [var removed])
        {
            request.Requester.Tell(MembershipQueries.CreateUnknownNodeError(request.Removal.NodeId));
            return;
        }

        var effects = new MembershipEffects();
        tracker.RemoveNode(new NodeForgotten(request.Removal) { Name = removed.Name, Availability = availability }, effects);
        applyEffects(effects, () => request.Requester.Tell(new CommandSucceeded { Text = $"Removed {removed.Name}" }));
    }

    private bool IsRetired(RetiredNode node) => State.Find(node.NodeId) is null;

    private void Enqueue(RetirementOperation operation)
    {
        _operations.Enqueue(operation);
        if (_operations.Count == 1)
        {
            StartNext();
        }
    }

    private void StartNext()
    {
        var operation = _operations.Peek();
        var task = operation switch
        {
            RetirementOperation.Save save => SaveAsync(save),
            RetirementOperation.CleanUp cleanup => CleanUpAsync(cleanup),
            RetirementOperation.Delete delete => DeleteAsync(delete, delete.Removals),
            RetirementOperation.Remove remove => DeleteAsync(remove, [remove.Removal]),
        };
        task.PipeTo(context.Self, context.Self, failure: error => new RetirementResult.Failed(operation, error));
    }

    private void Fail(RetirementOperation operation, Exception error)
    {
        _retryAtMs = Now.MonotonicMs + RetryDelayMs;
        var problem = new SeedProblem(SeedProblemKind.Persistence, "failed to update retired nodes", error.Message);
        SetProblem(problem);
        operation.ReplyTo?.Tell(new QueryRefused { Reason = QueryRefusal.Unavailable, Text = problem.Text });
    }

    private void SetProblem(SeedProblem? problem)
    {
        if (problem == _problem)
        {
            return;
        }

        _problem = problem;
        dependencies.Problems.Set("node retirement", problem);
        if (problem is not null)
        {
            _log.Warning("{Error}", problem.Text);
        }
    }
}
