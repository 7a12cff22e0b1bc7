namespace ClusterMonitor.Seed.Common;

/// <summary>A Prometheus endpoint that the matching agents scrape.</summary>
internal sealed class ScrapeTarget
{
    public required string Name { get; init; }

    public required NodeSelector Nodes { get; init; }

    /// <summary>Gets the JSON object that is sent to agents, including any secrets.</summary>
    public required string Settings { get; init; }

    public required bool HasSecrets { get; init; }

    public required bool IsEnabled { get; init; }

    /// <summary>Returns the reason why the target is not sent to a matching agent, or null if it is sent.</summary>
    public string? GetDenialReason(AgentAdmitted agent)
    {
        if (!agent.Hello.SupportsScrapeTargets)
        {
            return "the agent is too old for scrape targets; upgrade it";
        }

        // An agent could otherwise obtain the secrets by adding or omitting a label.
        if (HasSecrets && Nodes.Labels.Keys.FirstOrDefault(key => !agent.AssignedLabels.ContainsKey(key)) is { } label)
        {
            return $"the target has credentials, so the label {label} must be set on the seed; "
                + $"run `{UnifiedCli.Name} node label NODE {label}=VALUE`";
        }

        return null;
    }
}

/// <param name="Revision">The revision of the last change, including deletions.</param>
/// <param name="Errors">The error of each invalid entry, by name.</param>
internal sealed record ScrapeTargetSet(ImmutableArray<ScrapeTarget> Targets, long Revision, IReadOnlyDictionary<string, string> Errors)
{
    /// <summary>Sends even an empty assignment, because the agent may have cached targets that have since been removed.</summary>
    public void SendTo(AgentAdmitted agent, IActorRef sender)
    {
        if (agent.Hello.SupportsScrapeTargets)
        {
            agent.Agent.Tell(CreateAssignment(agent), sender);
        }
    }

    public ScrapeAssignment CreateAssignment(AgentAdmitted agent)
    {
        var assignment = new ScrapeAssignment { Revision = Revision };
        var labels = AssignedLabels.Merge(agent.Hello, agent.AssignedLabels);
        foreach (var target in Targets)
        {
            if (target.IsEnabled && target.Nodes.Matches(agent.Hello.Name, labels) && target.GetDenialReason(agent) is null)
            {
                assignment.Targets.Add(target.Name, target.Settings);
            }
        }

        return assignment;
    }
}

/// <summary>Requests the <see cref="ScrapePlan"/> from the node registry.</summary>
internal sealed record GetScrapePlan;

internal sealed record ScrapePlan(ImmutableArray<ScrapeTarget> Targets, ImmutableArray<AgentAdmitted> Agents);
