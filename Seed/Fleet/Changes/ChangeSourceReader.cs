using System.Data.Common;
using ClusterMonitor.Seed.Fleet.Events;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Reads the events of a node from the store and the seed's actors. An unavailable source returns a note instead.</summary>
internal sealed class ChangeSourceReader(ICanTell nodes, ICanTell membership, ICanTell alerts)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private const int MaxAgentNotes = 10;

    /// <summary>A job that started within this time before the events is listed as running.</summary>
    private const long MaxJobAgeMs = 12 * 3_600_000;

    /// <param name="nodeId">The node, or an empty string to read only the marks that apply to all nodes.</param>
    public static Task<HostEvents> ReadStoredAsync(NodeEventReader? reader, string nodeId, long fromMs, long atMs) => Task.Run(() =>
    {
        try
        {
            var events = nodeId.Length == 0
                ? reader?.ReadFleetMarks(fromMs, atMs + 1)
                : reader?.ReadForNode(nodeId, fromMs - MaxJobAgeMs, atMs + 1);
            return new HostEvents { Events = { events ?? [] } };
        }
        catch (DbException e)
        {
            return new HostEvents { Notes = { $"Stored events are missing: {ReadFailure.Describe(e)}" } };
        }
    });

    public Task<HostEvents>[] Request(string nodeId, ResolvedScope? scope, long fromMs, long atMs) =>
    [
        RequestAsync<EventsResponse>(
            membership,
            new EventsQuery { Node = nodeId, FromMs = fromMs, ToMs = atMs + 1 },
            "State changes are missing",
            answer => new HostEvents { Events = { ChangeEvents.FromTransitions(answer.Transitions) } }),
        RequestAsync<AlertsResponse>(
            alerts,
            new AlertsQuery { Node = nodeId, FromMs = fromMs, ToMs = atMs + 1, Limit = 1, Scope = scope },
            "Actions are missing",
            answer => new HostEvents { Events = { ChangeEvents.FromActions(answer) } }),

        // The agent only reports whether it is recording. Its events are read from the store.
        RequestAsync<HostEvents>(
            nodes,
            AgentRequest.ForHostEvents(nodeId, afterSequence: long.MaxValue),
            "Recent package changes, starts and stops may be missing",
            answer => new HostEvents { Notes = { answer.Notes.Take(MaxAgentNotes).Select(NodeEventReceiver.Truncate) } }),
    ];

    private static async Task<HostEvents> RequestAsync<T>(ICanTell source, object request, string failure, Func<T, HostEvents> convert)
    {
        string reason;
        try
        {
            var response = await source.Ask<object>(request, Timeout).ConfigureAwait(false);
            if (response is T answer)
            {
                return convert(answer);
            }

            reason = (response as QueryRefused)?.Text ?? "unexpected response";
        }
        catch (AskTimeoutException)
        {
            reason = "the request timed out";
        }

        return new HostEvents { Notes = { $"{failure}: {reason}." } };
    }
}
