namespace ClusterMonitor.Seed.Common;

// Messages between the seed's actors and SeedPeers. None of them crosses a wire.

/// <summary>any actor -> peers: send this to all living seeds, or to only one.</summary>
internal sealed record ToPeers(IMessage Message, string? Only = null);

/// <summary>peers -> membership, trust, alerts, setup: this seed has appeared, and knows nothing of earlier messages.</summary>
internal sealed record PeerAppeared(string Name);

/// <summary>peers -> membership, trust, alerts, setup: this seed is gone; its messages no longer count.</summary>
internal sealed record PeerLost(string Name);

/// <summary>peers -> the actor concerned: a message of another seed.</summary>
internal sealed record PeerMessage(string Name, IMessage Message);

/// <summary>checks -> peers, every second: a hash of the services that are checked.</summary>
internal sealed record ChecksRead(ulong Hash);

/// <summary>peers -> checks, whenever it changes: the seeds that check other services.</summary>
internal sealed record ChecksDiffer(IReadOnlyList<string> Seeds);

/// <summary>peers -> trust: answered with <see cref="SeedsGone"/>.</summary>
internal sealed record SeedsGoneQuery;

/// <summary>trust -> peers, also whenever it changes: seeds whose certificates were all shut out.</summary>
internal sealed record SeedsGone(IReadOnlyList<string> Names);

/// <summary>peers -> alerts: the seed that speaks to people from now on.</summary>
/// <param name="Name">What it is called; empty: it is not decided yet.</param>
/// <param name="Address">Of its actor system; null: it is this one.</param>
internal sealed record LeaderElected(string Name, Address? Address);
