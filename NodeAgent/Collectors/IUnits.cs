namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>A service of systemd, or of Windows.</summary>
/// <param name="Active">systemd's word: active, inactive, failed, activating, …</param>
internal record ServiceUnit(string Name, string Active);

/// <summary>The services of a machine.</summary>
internal interface IUnits : IDisposable
{
    /// <summary>The same list until there is a newer one; empty: nothing here runs services, or it has not answered yet.</summary>
    IReadOnlyList<ServiceUnit> Units { get; }

    /// <summary>Why the last question failed; null: it did not.</summary>
    string? Problem { get; }

    /// <summary>Consecutive automatic restarts after a failure, for the units that have any.</summary>
    IReadOnlyDictionary<string, int> Crashes => ImmutableDictionary<string, int>.Empty;

    /// <summary>The main names of the units that are watched under an alias.</summary>
    IReadOnlyList<string> AliasTargets => [];

    /// <summary>See <see cref="ICollector.Faults"/>.</summary>
    IReadOnlyList<string> Faults => [];

    /// <summary>Sets the names that <see cref="IsRunning"/> is called with after the next <see cref="Look"/>.</summary>
    void Watch(ImmutableArray<string> names)
    {
    }

    /// <summary>Whether the unit of this name is running or starting; null if that is not known yet.</summary>
    bool? IsRunning(string name) => Units.Any(u => IsNamed(u, name) && u.Active is "active" or "activating");

    /// <summary>Asks again. The answer may take its time.</summary>
    void Look();

    /// <summary>Whether a rule's name means this one.</summary>
    bool IsNamed(ServiceUnit unit, string name) => unit.Name == name;
}
