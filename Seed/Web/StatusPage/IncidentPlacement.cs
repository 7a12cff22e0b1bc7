namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>A component of one status page that an incident affects.</summary>
/// <param name="Selector">The <see cref="StatusComponent.SelectorText"/>, which identifies the component after a rename.</param>
/// <param name="IsRemoved">Whether the page no longer has this component. A different one may have taken its name.</param>
internal sealed record AffectedComponent(string Page, string Name, string Selector = "", bool IsRemoved = false);

/// <summary>The status pages that show an incident, and the components that it affects on them.</summary>
/// <param name="Pages">The names of the pages. Empty if all of them have been deleted.</param>
internal sealed record IncidentPlacement(ImmutableArray<string> Pages, ImmutableArray<AffectedComponent> Components)
{
    public static IncidentPlacement Empty { get; } = new([], []);

    public ImmutableArray<string> ComponentNames => [.. Components.Select(component => component.Name).Distinct()];

    public static IncidentPlacement ForPages(IEnumerable<StatusPageSettings> pages) => new([.. pages.Select(page => page.Name)], []);

    public bool HasSameItems(IncidentPlacement other) => Pages.SequenceEqual(other.Pages) && Components.SequenceEqual(other.Components);
}
