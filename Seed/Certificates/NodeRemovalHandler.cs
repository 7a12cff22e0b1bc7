using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>Removes or retires nodes and revokes their certificates. Revocations are replicated, so this works on any seed.</summary>
internal sealed class NodeRemovalHandler(ICanTell router, EnrollmentStore store, TimeProvider time)
{
    private const int MaxListedNames = 5;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<IMessage> HandleAsync(ForgetNode request)
    {
        var lookup = await router.Ask<IMessage>(new NodeQuery { Node = request.Node }, Timeout).ConfigureAwait(false);
        if (lookup is not NodeDetail { Node.NodeId: var nodeId })
        {
            return lookup;
        }

        var response = await router.Ask<IMessage>(new ForgetNode(request) { Node = nodeId }, Timeout).ConfigureAwait(false);
        if (response is not CommandSucceeded done)
        {
            return response;
        }

        var wasRevoked = await RevokeAsync([nodeId]).ConfigureAwait(false);
        return wasRevoked ? new CommandSucceeded { Text = $"{done.Text} and revoked its certificate" } : done;
    }

    public async Task<IMessage> HandleAsync(RemoveNodes request)
    {
        var fleet = await NodeSelection.CreateReader(router)().ConfigureAwait(false);
        if (!request.Retire && fleet is FleetFrame frame
            && await FindRetiredAsync(request.Nodes, FleetState.From(frame)).ConfigureAwait(false) is { Total: > 0 } retired)
        {
            return await RemoveRetiredAsync(request, retired).ConfigureAwait(false);
        }

        var matches = await NodeSelection.ResolveAsync(() => Task.FromResult(fleet), request.Nodes, _ => true).ConfigureAwait(false);
        var nodes = matches.FindAll(node => !IsMonitored(node));
        var verb = request.Retire ? "retire" : "remove";
        if (nodes.Count == 0)
        {
            return CreateConflict($"cannot {verb} {Describe(matches)}: still monitored; stop the agent or remove the device's check first");
        }

        var skipped = nodes.Count < matches.Count ? $"; skipped {Describe(matches.FindAll(IsMonitored))}: still monitored" : "";
        if (request.DryRun)
        {
            return new CommandSucceeded { Text = $"Would {verb} {Describe(nodes)}{skipped}" };
        }

        var ids = nodes.ConvertAll(node => node.Id);
        var error = await (request.Retire ? RetireAsync(ids, request.User) : RemoveAsync(ids, request.User)).ConfigureAwait(false);
        return error ?? new CommandSucceeded
        {
            Text = $"{(request.Retire ? "Retired" : "Removed")} {Describe(nodes)}{skipped}",
            Node = nodes is [var single] ? single.Name : "",
        };
    }

    private static bool IsMonitored(FleetRow node) => node.Identity.IsDevice
        ? node.State != AvailabilityState.AvailabilityLeft
        : node.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilityJoining;

    private static string Describe(List<FleetRow> nodes) => Describe(nodes.ConvertAll(node => node.Name));

    private static string Describe(List<string> nodes)
    {
        var names = string.Join(", ", nodes.Take(MaxListedNames));
        return nodes.Count > MaxListedNames ? $"{names} and {nodes.Count - MaxListedNames} more" : names;
    }

    private static QueryRefused CreateConflict(string text) => new() { Reason = QueryRefusal.Conflict, Text = text };

    /// <returns>Null if an active node matches, or if a term matches no node and may be mistyped.</returns>
    private async Task<RetiredNodeList?> FindRetiredAsync(IEnumerable<string> selectors, FleetState fleet)
    {
        var terms = NodeSelection.SplitTerms(selectors);
        if (terms.Length == 0 || MatchesActiveNode(terms))
        {
            return null;
        }

        foreach (var term in terms.Select(text => NodeSelector.GetExcludedTerm(text) ?? text))
        {
            if (NodeSelector.GetExcludedTerm(term) is not null
                || (!MatchesActiveNode([term]) && await ListRetiredAsync(term).ConfigureAwait(false) is { Total: 0 }))
            {
                return null;
            }
        }

        // As in other commands, a name refers only to the newest node that had it.
        var list = await ListRetiredAsync(string.Join(',', terms)).ConfigureAwait(false);
        return terms is [var name] && list.Nodes is [var newest, ..] && newest.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            ? new RetiredNodeList { Total = 1, Nodes = { newest } }
            : list;

        bool MatchesActiveNode(string[] selected)
        {
            var selector = NodeSelector.Parse(selected);
            return fleet.Rows.Any(row => row.Id == selected[0] || selector.Matches(row.Name, row.Identity.Labels));
        }
    }

    private async Task<RetiredNodeList> ListRetiredAsync(string selector)
    {
        var response = await router.Ask<IMessage>(new ListRetiredNodes { Selector = selector }, Timeout).ConfigureAwait(false);
        return response as RetiredNodeList ?? throw new UserError($"cannot list the retired nodes: {(response as QueryRefused)?.Text}");
    }

    private async Task<IMessage> RemoveRetiredAsync(RemoveNodes request, RetiredNodeList list)
    {
        var summary = $"{Quantity.FormatCount(list.Nodes.Count, "retired node")}: {Describe(list.Nodes.Select(n => n.Name).ToList())}";
        if (list.Total > list.Nodes.Count)
        {
            summary += $"; repeat the command for the remaining {list.Total - list.Nodes.Count}";
        }

        if (request.DryRun)
        {
            return new CommandSucceeded { Text = $"Would remove {summary}" };
        }

        var error = await RemoveAsync([.. list.Nodes.Select(node => node.NodeId)], request.User).ConfigureAwait(false);
        return error ?? new CommandSucceeded { Text = $"Removed {summary}" };
    }

    /// <returns>An error, or null if all nodes were retired.</returns>
    private async Task<IMessage?> RetireAsync(List<string> ids, string user) =>
        await router.Ask<IMessage>(new RemoveNodes { Nodes = { ids }, Retire = true, User = user }, Timeout).ConfigureAwait(false) switch
        {
            RetiredNodeList retired when retired.Total == ids.Count => null,
            RetiredNodeList retired => CreateConflict($"retired {retired.Total} of {ids.Count} nodes; the others have reconnected"),
            var error => error,
        };

    /// <returns>An error, or null if all nodes were removed.</returns>
    private async Task<IMessage?> RemoveAsync(List<string> ids, string user)
    {
        const int BatchSize = 50;
        var removedCount = 0;
        foreach (var batch in ids.Chunk(BatchSize))
        {
            var requests = batch.Select(id => router.Ask<IMessage>(new ForgetNode { Node = id, User = user }, Timeout));
            var responses = await Task.WhenAll(requests).ConfigureAwait(false);
            var removedIds = batch.Where((_, i) => responses[i] is CommandSucceeded).ToHashSet();
            await RevokeAsync(removedIds).ConfigureAwait(false);
            removedCount += removedIds.Count;
            if (responses.OfType<QueryRefused>().FirstOrDefault() is { } error)
            {
                return new QueryRefused(error) { Text = $"removed {removedCount} of {ids.Count} nodes: {error.Text}" };
            }
        }

        return null;
    }

    private async Task<bool> RevokeAsync(HashSet<string> nodeIds)
    {
        try
        {
            return await store.UpdateAsync(registry => Revoke(registry, nodeIds)).ConfigureAwait(false);
        }
        catch (UserError e)
        {
            throw new UserError(
                $"the node was removed, but revoking its certificate failed: {e.Message}; run `clustermonitor cert revoke`", e);
        }
    }

    private (EnrollmentRegistry, bool) Revoke(EnrollmentRegistry registry, HashSet<string> nodeIds)
    {
        var revoked = registry.Certificates.Values
            .Where(c => c.Role == PeerRoles.Agent && nodeIds.Contains(c.NodeId) && c.Revoked is null)
            .Select(c => c with { Revoked = time.GetUtcNow() })
            .ToList();
        return (registry.Merge(revoked), revoked.Count > 0);
    }
}
