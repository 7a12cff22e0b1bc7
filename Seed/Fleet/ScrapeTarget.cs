namespace ClusterMonitor.Seed.Fleet;

/// <summary>A Prometheus endpoint that the matching agents scrape.</summary>
internal sealed class ScrapeTarget
{
    public required string Name { get; init; }

    public required NodeSelector Nodes { get; init; }

    /// <summary>Gets the JSON object that is sent to agents, including any secrets.</summary>
    public required string Settings { get; init; }

    public required bool HasSecrets { get; init; }

    public required bool IsEnabled { get; init; }

    public required bool IsLoopback { get; init; }

    public bool Matches(NodeIdentity node) => Matches(node.Name, node.Labels, node.Cores);

    /// <param name="cores">0 for an agent without host metrics, such as the Kubernetes reader.</param>
    public bool Matches(string name, IReadOnlyDictionary<string, string> labels, int cores)
    {
        // Another agent monitors that host, and in a pod, a loopback address reaches only sidecars.
        if (IsLoopback && cores == 0 && !Nodes.Name.Included.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            return false;
        }

        return Nodes.Matches(name, labels);
    }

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
                + $"run `{CliProgram.Name} node label NODE {label}=VALUE`, or select autoscaled nodes by a name pattern such as 'prod-*'";
        }

        return null;
    }
}

/// <param name="Revision">The revision of the last change, including deletions.</param>
/// <param name="Errors">The error of each invalid entry, by name.</param>
internal sealed record ScrapeTargetSet(ImmutableArray<ScrapeTarget> Targets, long Revision, IReadOnlyDictionary<string, string> Errors)
{
    public ScrapeAssignment CreateAssignment(AgentAdmitted agent)
    {
        var assignment = new ScrapeAssignment { Revision = Revision };
        var labels = AssignedLabels.Merge(agent.Hello, agent.AssignedLabels);
        foreach (var target in Targets)
        {
            if (target.IsEnabled && target.Matches(agent.Hello.Name, labels, agent.Hello.Cores) && target.GetDenialReason(agent) is null)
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
