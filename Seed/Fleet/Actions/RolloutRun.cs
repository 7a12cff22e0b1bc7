using ClusterMonitor.Seed.ControlPlane.Audit;
using static ClusterMonitor.Client.Fleet.RolloutStates;

namespace ClusterMonitor.Seed.Fleet.Actions;

/// <summary>Runs one action on several nodes in batches, until a batch has a failure. Instances are thread-safe.</summary>
/// <param name="nodes">The ID and the initial state of each node.</param>
internal sealed class RolloutRun(
    ulong id, RolloutRequest plan, IReadOnlyList<(string Id, RolloutNode Node)> nodes, RolloutDependencies dependencies)
{
    public const int MaxBatchSize = 100;

    private static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly RolloutNode[] _nodes = [.. nodes.Select(node => node.Node)];
    private int _batchSize = plan.BatchSize > 0 ? Math.Min(plan.BatchSize, MaxBatchSize) : Math.Clamp(nodes.Count / 10, 1, 10);
    private string _state = Planned;
    private string? _stopReason;
    private TaskCompletionSource? _nextPoll;

    public IEnumerable<string> NodeIds => nodes.Select(node => node.Id);

    /// <summary>Gets the time at which the rollout was planned or has ended, or null while it is running.</summary>
    public long? IdleTimestamp { get; private set; } = dependencies.Clock.GetTimestamp();

    /// <summary>Does nothing if the rollout has been started, because a link or proxy may resend the request.</summary>
    /// <exception cref="UserError">The request is invalid, or a node is blocked.</exception>
    public void Start(RolloutRequest request, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_state != Planned)
            {
                return;
            }

            var blocked = Array.FindAll(_nodes, node => node.State == Blocked);
            var error = request.BatchSize is < 0 or > MaxBatchSize ? $"\"parallel\" must be from 1 to {MaxBatchSize}"
                : request.WaitMs is < 0 or > 86_400_000 ? "\"wait\" must be a duration of at most 1d, such as 10m"
                : blocked.Length == _nodes.Length ? $"no node can run this action; {blocked[0].Name}: {blocked[0].Text}"
                : blocked.Length > 0 && !request.SkipsBlocked
                    ? $"nothing was run, because {blocked[0].Name} is blocked ({blocked[0].Text}); exclude or skip the blocked nodes"
                : null;
            _state = error is null ? Running : throw new UserError(error);
            if (request.BatchSize > 0)
            {
                _batchSize = request.BatchSize;
            }

            IdleTimestamp = null;
        }

        _ = RunAsync(request, cancellationToken);
    }

    public void Stop(string reason)
    {
        lock (_lock)
        {
            _stopReason ??= reason;
            if (_state == Planned)
            {
                _state = Stopped;
            }
        }

        OnPolled();
    }

    /// <summary>Allows the next batch to start if the previous one has ended.</summary>
    public void OnPolled()
    {
        lock (_lock)
        {
            _nextPoll?.TrySetResult();
        }
    }

    public Rollout ToProto()
    {
        lock (_lock)
        {
            return new Rollout { Id = id, State = _state, Summary = Summarize(), BatchSize = _batchSize, Nodes = { _nodes } };
        }
    }

    private async Task RunAsync(RolloutRequest request, CancellationToken cancellationToken)
    {
        foreach (var (number, batch) in Enumerable.Range(0, _nodes.Length).Where(i => _nodes[i].State == Ready).Chunk(_batchSize).Index())
        {
            if (number > 0)
            {
                await WaitForClientAsync().ConfigureAwait(false);
            }

            if (Volatile.Read(ref _stopReason) is not null)
            {
                break;
            }

            await Task.WhenAll(batch.Select(index => RunOnNodeAsync(index, request, cancellationToken))).ConfigureAwait(false);
            if (batch.Any(index => _nodes[index].State == Failed))
            {
                break;
            }
        }

        lock (_lock)
        {
            _state = Count(Failed) > 0 ? Failed : Count(Ready) > 0 ? Stopped : Succeeded;
            foreach (var (index, node) in _nodes.Index().Where(item => item.Item.State is Ready or Blocked))
            {
                SetState(index, new RolloutNode { State = Skipped, Text = node.State == Blocked ? node.Text : "not run" });
            }

            IdleTimestamp = dependencies.Clock.GetTimestamp();
            dependencies.Audit(request.User, new AuditEvent("rollout.complete", $"{plan.Verb} {plan.Target}", Summarize())
            {
                Outcome = _state == Succeeded ? AuditOutcome.Succeeded : AuditOutcome.Failed,
            });
        }
    }

    private async Task WaitForClientAsync()
    {
        var poll = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _nextPoll = poll;
            if (_stopReason is not null)
            {
                return;
            }
        }

        try
        {
            await poll.Task.WaitAsync(ClientTimeout, dependencies.Clock).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Stop("its client disconnected");
        }
    }

    private async Task RunOnNodeAsync(int index, RolloutRequest request, CancellationToken cancellationToken)
    {
        var audit = new AuditEvent("action.start", $"{plan.Verb} {plan.Target}", request.Reason) { Node = _nodes[index].Name };
        dependencies.Audit(request.User, audit);
        SetState(index, new RolloutNode { State = Running });
        var command = new RunAction
        {
            Node = nodes[index].Id,
            Verb = plan.Verb,
            Target = plan.Target,
            User = request.User,
            Reason = request.Reason,
        };
        var isVerifying = false;
        RolloutNode result;
        try
        {
            var wait = request.WaitMs > 0 ? TimeSpan.FromMilliseconds(request.WaitMs) : DefaultWait;
            result = await new NodeActionRun(command, wait, dependencies).RunAsync(OnVerifying, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            result = new RolloutNode { State = Failed, Text = "the result is unknown because the seed is busy or stopping" };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Nothing awaits the rollout, so an exception would leave it running forever.
            result = new RolloutNode { State = Failed, Text = $"the result is unknown because of an internal error: {e.Message}" };
        }

        SetState(index, result);

        // The result of the action itself is recorded when the agent reports it.
        if (result.State == Failed && isVerifying)
        {
            dependencies.Audit(request.User, audit with { Action = "action.verify", Outcome = AuditOutcome.Failed, Error = result.Text });
        }

        void OnVerifying()
        {
            isVerifying = true;
            SetState(index, new RolloutNode { State = Verifying, Text = "verifying that the node stays up" });
        }
    }

    /// <summary>Replaces the node instead of modifying it, because earlier responses reference the same instance.</summary>
    private void SetState(int index, RolloutNode node)
    {
        lock (_lock)
        {
            _nodes[index] = new RolloutNode(node) { Name = _nodes[index].Name, Text = FreeTextTruncator.Truncate(node.Text) };
        }
    }

    private int Count(string state) => _nodes.Count(node => node.State == state);

    private string Summarize()
    {
        var counts = string.Join(", ", _nodes.CountBy(node => node.State).Select(count => $"{count.Value} {count.Key}"));
        return $"{plan.Verb} {plan.Target} on {Quantity.FormatCount(_nodes.Length, "node")}" + _state switch
        {
            Planned => $", {_batchSize} at a time{(Count(Blocked) > 0 ? $"; {Count(Blocked)} blocked" : "")}",
            Failed => $": {counts}; stopped at {Array.Find(_nodes, node => node.State == Failed)!.Name}",
            Stopped => $": {counts}; stopped because {_stopReason}",
            Running when _stopReason is not null => $": {counts}; stopping after this batch",
            _ => $": {counts}",
        };
    }
}
