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

    /// <summary>Asks again. The answer may take its time.</summary>
    void Look();

    /// <summary>Whether a rule's name means this one.</summary>
    bool IsNamed(ServiceUnit unit, string name) => unit.Name == name;
}
