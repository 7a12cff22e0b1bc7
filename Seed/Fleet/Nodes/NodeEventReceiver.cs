using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>
/// Copies the events of an agent to the store. The position is read from the store, so a restarted, restored or standby seed requests
/// exactly the events that it lacks. Must only be used from within <see cref="NodeAggregate"/>.
/// </summary>
/// <param name="aggregate">The actor that forwards requests to the agent.</param>
internal sealed class NodeEventReceiver(string nodeId, NodeEventStore store, ICanTell aggregate, TimeProvider clock, ILoggingAdapter log)
{
    private const int MaxEventsPerResponse = 500;
    private const int MaxTextLength = 300;

    /// <summary>Trimming reads the index of all events of the node, so it runs only after this many have been added.</summary>
    private const int TrimInterval = 500;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    // The other fields are only used while no copy is running, or by that copy.
    private Task _copy = Task.CompletedTask;
    private long? _storedSequence;
    private long? _failedTimestamp;
    private int _untrimmedCount = TrimInterval;

    /// <summary>Limits a text from an agent, which is untrusted input.</summary>
    public static string Truncate(string text) => string.Concat(text.EnumerateRunes().Take(MaxTextLength));

    /// <param name="agentSequence">The sequence number of the agent's last event.</param>
    public void OnSample(long agentSequence)
    {
        if (agentSequence == 0 || !_copy.IsCompleted || agentSequence == _storedSequence)
        {
            return;
        }

        if (_failedTimestamp is not { } failed || clock.GetElapsedTime(failed) >= RetryDelay)
        {
            _copy = CopyAsync(agentSequence);
        }
    }

    private async Task CopyAsync(long agentSequence)
    {
        try
        {
            _storedSequence ??= await store.GetLastSequenceAsync(nodeId).ConfigureAwait(false);
            if (_storedSequence != agentSequence)
            {
                await CopyPageAsync(_storedSequence.Value).ConfigureAwait(false);
            }

            _failedTimestamp = null;
        }
        catch (Exception e)
        {
            // The agent keeps its events, and a failing database is reported for the samples of the node.
            if (_failedTimestamp is null)
            {
                log.Warning("Failed to store the events of node {Node}; retrying: {Error}", nodeId, DatabaseErrors.Describe(e));
            }

            _failedTimestamp = clock.GetTimestamp();
        }
    }

    private async Task CopyPageAsync(long afterSequence)
    {
        var response = await aggregate.Ask<object>(AgentRequest.ForHostEvents(nodeId, afterSequence), RequestTimeout).ConfigureAwait(false);
        if (response is not HostEvents page)
        {
            return; // The agent has disconnected. Its next sample starts another copy.
        }

        if (page.LastSequence < afterSequence)
        {
            // The agent has lost its events and its clock is behind. The store ignores those that it already has.
            _storedSequence = 0;
            return;
        }

        var events = page.Events
            .Where(change => NodeEventStore.Kinds.Contains(change.Kind) && ArchiveIntervals.IsValidTimestamp(change.TimeMs))
            .Take(MaxEventsPerResponse)
            .Select(e => new ChangeEvent { TimeMs = e.TimeMs, Kind = e.Kind, Subject = Truncate(e.Subject), Text = Truncate(e.Text) })
            .ToList();
        var trim = _untrimmedCount >= TrimInterval;
        var addedCount = await store.AppendAsync(nodeId, events, page.LastSequence, trim).ConfigureAwait(false);
        _untrimmedCount = trim ? 0 : _untrimmedCount + addedCount;
        _storedSequence = page.LastSequence;
    }
}
