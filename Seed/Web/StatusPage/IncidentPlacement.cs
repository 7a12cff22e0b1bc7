namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>A component of one status page that an incident affects.</summary>
/// <param name="Selector">The <see cref="StatusComponent.SelectorText"/>, which identifies the component after a rename.</param>
internal sealed record AffectedComponent(string Page, string Name, string Selector = "");

/// <summary>The status pages that show an incident, and the components that it affects on them.</summary>
/// <param name="Pages">The names of the pages. Empty if all of them have been deleted.</param>
internal sealed record IncidentPlacement(ImmutableArray<string> Pages, ImmutableArray<AffectedComponent> Components)
{
    public static IncidentPlacement Empty { get; } = new([], []);

    public ImmutableArray<string> ComponentNames => [.. Components.Select(component => component.Name).Distinct()];

    public bool HasSameItems(IncidentPlacement other) => Pages.SequenceEqual(other.Pages) && Components.SequenceEqual(other.Components);
}
