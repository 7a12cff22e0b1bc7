using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Nodes;

namespace ClusterMonitor.Seed.Api;

/// <summary>Determines which of the matching nodes scrape each target, and why the others do not.</summary>
internal sealed class ScrapeStatusReader(ICanTell registry, ICanTell membership, TimeProvider clock)
{
    private const int MaxMessages = 5;
    private const int MaxMessageLength = 500;
    private const int MaxNamesPerMessage = 3;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Limits agent requests to about 330 per second on average, regardless of the number of clients.</summary>
    private static readonly TimeSpan CacheDurationPerAgent = TimeSpan.FromMilliseconds(3);

    private readonly Lock _lock = new();
    private CachedStatus? _cache;

    /// <summary>The outcomes in the order in which their messages are listed.</summary>
    private enum Outcome
    {
        Failed,
        Unknown,
        Pending,
        Scraping,
    }

    public async Task<IMessage> ReadAsync()
    {
        var plan = await registry.Ask<ScrapePlan>(new GetScrapePlan(), RequestTimeout).ConfigureAwait(false);
        return await GetOrStartQueryAsync(plan).ConfigureAwait(false);
    }

    private Task<IMessage> GetOrStartQueryAsync(ScrapePlan plan)
    {
        lock (_lock)
        {
            if (_cache is null || _cache.Targets != plan.Targets || IsExpired(_cache))
            {
                _cache = new CachedStatus(plan.Targets, clock.GetTimestamp(), Task.Run(() => QueryAgentsAsync(plan)));
            }

            return _cache.Response;
        }

        bool IsExpired(CachedStatus cache) =>
            cache.Response.IsCompleted && clock.GetElapsedTime(cache.Timestamp) >= CacheDurationPerAgent * plan.Agents.Length;
    }

    private async Task<IMessage> QueryAgentsAsync(ScrapePlan plan)
    {
        var query = new FleetStatusQuery(clock.GetUtcNow().ToUnixTimeMilliseconds());
        if (await membership.Ask<object>(query, RequestTimeout).ConfigureAwait(false) is not FleetStatus fleet)
        {
            return new QueryRefused { Text = "failed to read the node list; see the seed log for details" };
        }

        var agents = plan.Agents.ToDictionary(agent => agent.Hello.NodeId);
        var results = await Task.WhenAll(fleet.Nodes.Where(node => node.Identity is { IsDevice: false })
            .Select(node => ReadNodeAsync(node, agents.GetValueOrDefault(node.NodeId), plan.Targets))).ConfigureAwait(false);
        var resultsByTarget = results.SelectMany(list => list).ToLookup(result => result.Target);
        return new ScrapeStatusList
        {
            Targets = { plan.Targets.ToDictionary(target => target.Name, target => Summarize(target, [.. resultsByTarget[target.Name]])) },
        };
    }

    private async Task<List<NodeResult>> ReadNodeAsync(FleetNode node, AgentAdmitted? agent, ImmutableArray<ScrapeTarget> targets)
    {
        List<NodeResult> results = [];
        Task<WorkloadList?>? applications = null;
        var name = node.Identity.Name;
        var isReporting = node.Status.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect;
        if (!isReporting && node.Status.Ephemeral)
        {
            return results;
        }

        foreach (var target in targets.Where(target => target.IsEnabled && target.Matches(node.Identity)))
        {
            if (agent is null || !isReporting)
            {
                results.Add(new NodeResult(target.Name, name, Outcome.Failed, "the agent is not connected"));
            }
            else if (target.GetDenialReason(agent) is { } reason)
            {
                results.Add(new NodeResult(target.Name, name, Outcome.Failed, reason));
            }
            else
            {
                applications ??= ListApplicationsAsync(node.NodeId);
                var (outcome, message) = GetOutcome(target.Name, await applications.ConfigureAwait(false));
                results.Add(new NodeResult(target.Name, name, outcome, message[..Math.Min(message.Length, MaxMessageLength)]));
            }
        }

        return results;
    }

    private async Task<WorkloadList?> ListApplicationsAsync(string nodeId)
    {
        try
        {
            var request = new AgentRequest(nodeId, id => new WorkloadsRequest { RequestId = id, Kind = WorkloadKind.WorkloadApplications });
            return await registry.Ask<IMessage>(request, RequestTimeout).ConfigureAwait(false) as WorkloadList;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static (Outcome Outcome, string Message) GetOutcome(string target, WorkloadList? list)
    {
        if (list is null)
        {
            return (Outcome.Unknown, "the agent did not respond");
        }

        return list.Workloads.FirstOrDefault(line => line.Name == target && line.Application is { Discovered: false })?.Application switch
        {
            { Assigned: false } => (Outcome.Failed, "overridden by an application of the same name in agent.conf"),
            null or { State: ApplicationState.ApplicationPending } => (Outcome.Pending, "waiting for the first scrape"),
            { State: ApplicationState.ApplicationOk } application => (Outcome.Scraping, application.Message),
            var application => (Outcome.Failed, application.Message),
        };
    }

    private static ScrapeStatus Summarize(ScrapeTarget target, List<NodeResult> results)
    {
        if (!target.IsEnabled)
        {
            return new ScrapeStatus { State = "paused" };
        }

        if (results.Count == 0)
        {
            var detail = target.Nodes.Labels.Keys.Count() switch
            {
                > 0 when !target.Nodes.Name.Included.IsEmpty => " both the name and the labels",
                > 1 => " all of the labels",
                _ => "",
            };
            var message = $"no node matches{detail}; check the selector or start a node";
            return new ScrapeStatus { State = "not scraped", Messages = { message } };
        }

        var scraping = results.Count(result => result.Outcome == Outcome.Scraping);
        var groups = results.Where(result => result.Message.Length > 0)
            .OrderBy(result => result.Outcome)
            .ThenBy(result => result.Node, NaturalOrder.Comparer)
            .GroupBy(result => result.Message, result => result.Node)
            .ToList();
        var status = new ScrapeStatus
        {
            State = results.Max(result => result.Outcome) switch
            {
                Outcome.Scraping => scraping == results.Count ? "ok" : "partial",
                Outcome.Pending => "pending",
                Outcome.Unknown => "unknown",
                _ => "not scraped",
            },
            Matched = results.Count,
            Scraping = scraping,
            Messages = { groups.Take(MaxMessages).Select(group => $"{FormatNames([.. group])}: {group.Key}") },
        };
        if (groups.Count > MaxMessages)
        {
            status.Messages.Add($"{FormatNames([.. groups.Skip(MaxMessages).SelectMany(group => group)])}: other messages omitted");
        }

        return status;
    }

    private static string FormatNames(List<string> names) => string.Join(", ", names.Take(MaxNamesPerMessage))
        + (names.Count > MaxNamesPerMessage ? $" and {names.Count - MaxNamesPerMessage} more" : "");

    private sealed record CachedStatus(ImmutableArray<ScrapeTarget> Targets, long Timestamp, Task<IMessage> Response);

    private sealed record NodeResult(string Target, string Node, Outcome Outcome, string Message);
}
