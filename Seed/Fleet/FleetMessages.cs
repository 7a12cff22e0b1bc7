namespace ClusterMonitor.Seed.Fleet;

// What DashboardDoor and the seed's host ask of the fleet and the door.

/// <summary>dashboards -> fleet: the row of a node by name or id, with all its parts. Answered with that or a refusal.</summary>
internal sealed record FleetNodeQuery(string NameOrId);

/// <summary>dashboards -> fleet: pass a request about a node on. Its answer goes straight to the asker.</summary>
/// <param name="WithId">Makes the request for the node of this id.</param>
/// <param name="Elsewhere">Gets the original if there is no such node; null: the asker is told so.</param>
internal sealed record NodeRequest(string NameOrId, Func<string, object> WithId, IActorRef To, object Original, ICanTell? Elsewhere);

/// <summary>dashboards -> fleet: the number of viewers changed.</summary>
internal sealed record ViewersCounted(int Count);

/// <summary>host -> dashboards -> fleet: who would notice if the seed stopped? Answered with <see cref="ConnectedPeers"/>.</summary>
internal sealed record GetConnectedPeers;

/// <summary>Names of connected agents (except the seed's own) and of viewers on other terminals.</summary>
internal sealed record ConnectedPeers(IReadOnlyList<string> Agents, IReadOnlyList<string> Viewers);
