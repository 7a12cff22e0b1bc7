namespace ClusterMonitor.Hosting.Links;

public static class SeedActorPaths
{
    /// <summary>
    /// Returns the path of an actor on a seed. The path uses the dial address until a link has provided the seed's advertised address.
    /// </summary>
    /// <param name="actorName">The actor name under <c>/user</c>.</param>
    public static string GetPath(ActorSystem system, HostPort seed, string actorName) =>
        $"{PeerLinkManager.Get(system).ResolveAddress(seed)}/user/{actorName}";

    /// <summary>Connects to a seed and returns the path of one of its actors.</summary>
    /// <exception cref="TimeoutException">The seed did not respond.</exception>
    public static async Task<string> ResolveAsync(ActorSystem system, HostPort seed, string actorName)
    {
        try
        {
            return $"{await PeerLinkManager.Get(system).ConnectAsync(seed, CancellationToken.None).ConfigureAwait(false)}/user/{actorName}";
        }
        catch (LinkException e)
        {
            throw new TimeoutException(e.Message, e);
        }
    }
}
