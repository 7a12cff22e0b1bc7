namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>The address formats that an application type accepts in the config.</summary>
[Flags]
internal enum AddressFormats
{
    HostPort = 1,
    SocketPath = 2,
    Url = 4,
}

/// <summary>Describes how one type of application is recognized, configured and read.</summary>
/// <param name="Name">The type name, which is also the config key for the address and the default name of a discovered application.</param>
/// <param name="CreateReader">Creates a reader without connecting. Driver types must not be referenced before this call.</param>
internal sealed record ApplicationType(
    string Name, AddressFormats AddressFormats, Func<ApplicationTarget, ApplicationContext, IApplicationReader> CreateReader)
{
    /// <summary>Gets the port to use if a configured address has none, or null if the port is required.</summary>
    public int? DefaultPort { get; init; }

    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(5);

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets a predicate for the program name. It is called for every process, so it must be fast.</summary>
    public Func<string, bool> MatchesProgram { get; init; } = _ => false;

    /// <summary>Gets a predicate that confirms a program match, for runtimes that also run other applications.</summary>
    public Func<ImmutableArray<string>, bool> MatchesCommandLine { get; init; } = _ => true;

    /// <summary>Gets a predicate for the <c>prometheus.io/*</c> labels of a container.</summary>
    public Func<IReadOnlyDictionary<string, string>, bool> MatchesLabels { get; init; } = _ => false;

    /// <summary>Gets whether a discovered application on the host is named after its program instead of its type.</summary>
    public bool IsNamedAfterProgram { get; init; }

    /// <summary>Gets whether the reader can work with a discovered process that has no reachable address.</summary>
    public bool IsAddressOptional { get; init; }

    /// <summary>Gets whether the server blocks a host that keeps connecting without logging in.</summary>
    public bool BlocksConnectionTests { get; init; }

    /// <summary>Gets whether the main process closes its listening sockets after passing them to its workers.</summary>
    public bool ListensInWorkers { get; init; }

    /// <summary>Gets whether the number of series depends on the server, in which case <c>max-series</c> sets the limit.</summary>
    public bool HasSeriesLimit { get; init; }

    /// <summary>Gets a parser for additional config keys. The result is available as <see cref="ApplicationTarget.Options"/>.</summary>
    public Func<ConfigBlock, object>? ReadOptions { get; init; }
}
