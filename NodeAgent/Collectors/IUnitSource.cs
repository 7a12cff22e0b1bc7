namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>A systemd unit or a Windows service.</summary>
/// <param name="ActiveState">The systemd ActiveState, such as active, inactive, failed or activating.</param>
internal record ServiceUnit(string Name, string ActiveState);

/// <summary>Provides the systemd units or Windows services of the host.</summary>
internal interface IUnitSource : IDisposable
{
    /// <summary>
    /// Gets the units. The same list instance is returned until a refresh completes. The list is empty if there is no service manager or it
    /// has not responded yet.
    /// </summary>
    IReadOnlyList<ServiceUnit> Units { get; }

    /// <summary>Gets the error from the last query, or null if the query succeeded.</summary>
    string? LastError { get; }

    /// <summary>Gets the number of consecutive automatic restarts after a failure. Units without restarts are omitted.</summary>
    IReadOnlyDictionary<string, int> CrashCounts => ImmutableDictionary<string, int>.Empty;

    /// <summary>Gets why each failed unit failed, such as "exit code 1". Units without a known cause are omitted.</summary>
    IReadOnlyDictionary<string, string> FailureReasons => ImmutableDictionary<string, string>.Empty;

    /// <summary>Gets the canonical names of the units that are watched under an alias.</summary>
    IReadOnlyList<string> AliasTargets => [];

    /// <summary>Gets the partial failures.</summary>
    IReadOnlyList<CollectorError> Errors => [];

    /// <summary>Sets the unit names that will be passed to <see cref="IsRunning"/> after the next <see cref="Refresh"/>.</summary>
    void Watch(ImmutableArray<string> names)
    {
    }

    /// <summary>Returns whether the unit is running or starting, or null if its state is not known yet.</summary>
    bool? IsRunning(string name) => Units.Any(u => MatchesName(u, name) && u.ActiveState is "active" or "activating");

    /// <summary>Queries the service manager. The result may arrive asynchronously.</summary>
    void Refresh();

    /// <summary>Determines whether a name from an alert rule refers to the unit.</summary>
    bool MatchesName(ServiceUnit unit, string name) => unit.Name == name;
}
