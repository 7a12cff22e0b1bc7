using System.Data.Common;
using ClusterMonitor.Seed.Api.Scopes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Events;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Lists stored events and adds marks. The methods block while they access the database.</summary>
internal sealed class NodeEventRequestHandler(NodeEventReader reader, MarkStore marks, ICanTell router)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<IMessage> ListAsync(NodeEventsQuery query)
    {
        // Charts poll for marks, and most monitors have none.
        if (query.Selection == NodeEventSelection.Marks && !marks.List(query.FromMs, query.ToMs).Any())
        {
            return new NodeEventList();
        }

        var response = query.Scope
            ?? await router.Ask<IMessage>(new ScopeQuery { Nodes = { "*" }, IncludeRetired = true }, Timeout).ConfigureAwait(false);
        if (response is not ResolvedScope scope)
        {
            return response;
        }

        IReadOnlyDictionary<string, string> namesById = scope.Nodes;
        if (query.Node.Length > 0)
        {
            if (ScopeContext.FindNodeId(scope, query.Node) is not { } id)
            {
                return MembershipQueries.CreateUnknownNodeError(query.Node);
            }

            namesById = new Dictionary<string, string> { [id] = scope.Nodes[id] };
        }

        try
        {
            return reader.List(query, namesById);
        }
        catch (DbException e)
        {
            return ReadFailure.ToRefusal("failed to read events", e);
        }
    }

    public async Task<IMessage> AddAsync(AddMark request, Caller caller)
    {
        List<string> nodeIds = [];

        // The mark of a scoped caller never applies to nodes outside the scope.
        if (request.Nodes.Count > 0 || request.Scope is not null)
        {
            var rows = await NodeSelection.ResolveAsync(
                NodeSelection.CreateReader(router),
                request.Nodes.DefaultIfEmpty("*"),
                row => request.Scope?.Nodes.ContainsKey(row.Id) ?? true).ConfigureAwait(false);
            nodeIds = rows.Count > 0 ? rows.ConvertAll(row => row.Id) : throw new UserError("no node matches the selection");
        }

        marks.Add(request.Text, nodeIds, caller.Name, request.User);
        var target = nodeIds.Count == 0 ? "all nodes" : Quantity.FormatCount(nodeIds.Count, "node");
        return new CommandSucceeded { Text = $"Added a mark on {target}" };
    }
}
