namespace ClusterMonitor.Hosting.Links;

/// <summary>The oldest release that a peer in a role may run.</summary>
/// <param name="Program">The name of the role in messages.</param>
public sealed record MinimumVersion(string Program, Version Version)
{
    /// <summary>Gets the minimum for agents. It is the last release that runs on amd64 processors without SSE4.2.</summary>
    public static MinimumVersion Agent { get; } = new("agent", new Version(0, 5, 0));

    public static MinimumVersion Seed { get; } = new("seed", new Version(0, 6, 0));

    /// <summary>Gets the minimum for dashboards and commands. Earlier ones send former configuration keys.</summary>
    public static MinimumVersion Client { get; } = new("client", new Version(0, 7, 0));

    /// <param name="role">One of the <see cref="PeerRoles"/> values.</param>
    public static MinimumVersion ForRole(string role) => role switch
    {
        PeerRoles.Agent => Agent,
        PeerRoles.Seed => Seed,
        _ => Client,
    };

    /// <summary>Returns a message that is valid on both ends of the connection, or null if the version is supported.</summary>
    /// <param name="name">The name or address of the peer.</param>
    /// <param name="version">The version that the peer has sent. A suffix such as <c>-rc1</c> is ignored.</param>
    public string? GetRefusal(string name, string version)
    {
        if (Version.TryParse(version.Split('-', '+')[0], out var parsed) && parsed >= Version)
        {
            return null;
        }

        var actual = parsed is null ? "an unknown version" : $"version {parsed}";
        return $"{Program} {name} runs {actual}, but {Version} or later is required; upgrade ClusterMonitor on that {Program}";
    }
}
