using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History.Query;
using static ClusterMonitor.Seed.Api.QueriedNodes;

namespace ClusterMonitor.Seed.Api;

/// <summary>Lists the top processes of several nodes, from their agents or from their history.</summary>
internal sealed class FleetProcessReader(IActorRef nodes, IActorRef membership, INodeHistory history, TimeProvider clock)
{
    /// <summary>Limits the cost of matching, which is the product of this length and the number of nodes.</summary>
    private const int MaxSelectorLength = 4096;

    private static readonly TimeSpan NodeListTimeout = TimeSpan.FromSeconds(5);

    public async Task<IMessage> ReadAsync(FleetProcessesQuery query)
    {
        var nowMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        if (query.TimeMs < 0 || query.TimeMs > nowMs + PointInTimeReader.MaxSampleAgeMs)
        {
            return new QueryRefused { Reason = QueryRefusal.BadRange, Text = "the time must be between 1970 and now" };
        }

        if (query.Nodes.Length > MaxSelectorLength)
        {
            return new QueryRefused { Text = $"the list of nodes is longer than {MaxSelectorLength} characters; use a pattern" };
        }

        var statusQuery = query.TimeMs == 0 ? new FleetStatusQuery(nowMs) : new FleetStatusQuery(query.TimeMs, query.TimeMs);
        if (await membership.Ask<object>(statusQuery, NodeListTimeout).ConfigureAwait(false) is not FleetStatus fleet)
        {
            throw new IOException("failed to read the node list; see the seed log for details");
        }

        var selected = new ScopeMatcher(query.Scope).Filter(fleet.Nodes).Where(HasAgent).ToList();
        if (selected.Count == 0 && query.TimeMs != 0)
        {
            return new QueryRefused { Reason = QueryRefusal.NotFound, Text = ProcessQueryHandler.NoDataText };
        }

        var terms = query.Nodes.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (Array.Find(terms, term => !selected.Exists(node => Matches(term, node))) is { } unmatched)
        {
            return CreateNodeNotFound(FreeTextTruncator.Truncate(unmatched));
        }

        if (terms.Length > 0)
        {
            selected = selected.FindAll(node => Array.Exists(terms, term => Matches(term, node)));
        }

        var merger = new ProcessListMerger(query);
        if (query.TimeMs == 0)
        {
            await Task.WhenAll(selected.Select(node => AddLiveAsync(merger, node))).ConfigureAwait(false);
            return merger.ToList(nowMs);
        }

        await AddStoredAsync(merger, selected, query.TimeMs).ConfigureAwait(false);
        return merger.ToList(query.TimeMs);
    }

    private static bool Matches(string term, FleetNode node) => term == node.NodeId || NamePattern.MatchesHost(term, GetNodeName(node));

    /// <summary>Merges a list when it arrives, so that the full lists of all nodes are not in memory at the same time.</summary>
    private async Task AddLiveAsync(ProcessListMerger merger, FleetNode node)
    {
        if (!IsReporting(node))
        {
            merger.AddWarning(GetNodeName(node), "not reporting");
            return;
        }

        var response = await ProcessQueryHandler.QueryAgentAsync(nodes, node.NodeId).ConfigureAwait(false);
        if (response is ProcessList list)
        {
            merger.Add(GetNodeName(node), list);
        }
        else
        {
            merger.AddWarning(GetNodeName(node), ((QueryRefused)response).Text);
        }
    }

    private async Task AddStoredAsync(ProcessListMerger merger, List<FleetNode> selected, long timeMs)
    {
        var lists = await ProcessQueryHandler.ReadStoredAsync(history, selected.ConvertAll(n => n.NodeId), timeMs).ConfigureAwait(false);
        foreach (var node in selected)
        {
            if (lists.GetValueOrDefault(node.NodeId) is { Processes.Count: > 0 } list)
            {
                merger.Add(GetNodeName(node), list);
            }
            else
            {
                merger.AddWarning(GetNodeName(node), ProcessQueryHandler.NoDataText);
            }
        }
    }
}
