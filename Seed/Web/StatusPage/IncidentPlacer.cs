using ClusterMonitor.Seed.ControlPlane.SharedConfig;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Assigns incidents to status pages and components, and keeps them there when a page is edited.</summary>
internal static class IncidentPlacer
{
    /// <summary>Assigns an incident to the selected pages, or else to those of its components, or else to all.</summary>
    /// <param name="selected">The selected pages, and the components whose page is known.</param>
    /// <param name="names">The components that were selected only by name.</param>
    /// <exception cref="UserError">A page or component does not exist, or a name is ambiguous.</exception>
    public static Incident PlaceNew(
        Incident incident, IncidentPlacement selected, IEnumerable<string> names, IReadOnlyList<StatusPageSettings> pages)
    {
        if (selected.Pages.IsEmpty)
        {
            var found = names.Except(selected.ComponentNames).SelectMany(name => FindOnAnyPage(name, pages));
            selected = selected with { Components = [.. selected.Components, .. found] };
        }

        if (selected is { Pages.IsEmpty: true, Components.IsEmpty: true })
        {
            return incident.WithPlacement(pages.Count == 0 ? null : IncidentPlacement.ForPages(pages));
        }

        return Place(incident, selected, names, pages, previous: IncidentPlacement.Empty);
    }

    /// <summary>Assigns an incident to exactly the selected pages and components.</summary>
    /// <param name="names">The components that were selected only by name. They are looked up on the selected pages.</param>
    /// <param name="previous">The placement before an edit. Its pages and components may no longer exist.</param>
    /// <exception cref="UserError">A page or component does not exist.</exception>
    public static Incident Place(
        Incident incident,
        IncidentPlacement selected,
        IEnumerable<string> names,
        IReadOnlyList<StatusPageSettings> pages,
        IncidentPlacement previous)
    {
        foreach (var name in selected.Pages.Except(previous.Pages))
        {
            GetPage(name, pages);
        }

        var selectedPages = pages.Where(page => selected.Pages.Contains(page.Name)).ToList();
        List<AffectedComponent> components = [.. selected.Components.Select(component => Resolve(component, pages, previous))];
        foreach (var name in names.Except(selected.ComponentNames))
        {
            components.AddRange(FindByName(name, selectedPages));
        }

        return incident.WithPlacement(
            new IncidentPlacement([.. selected.Pages.Union(components.Select(c => c.Page))], [.. components.Distinct()]));
    }

    /// <summary>Returns the placement with the current names of its components, or null if the incident is on all pages.</summary>
    /// <param name="pages">All pages, including those that are paused.</param>
    public static IncidentPlacement? GetCurrent(Incident incident, IReadOnlyList<StatusPageSettings> pages)
    {
        if (incident.Placement is { } placement)
        {
            return Follow(placement, pages, previousPages: []);
        }

        return incident.Components.IsEmpty ? null : PlaceByNames(incident.Components, pages);
    }

    /// <summary>Returns the incidents whose stored placement must change for them to stay where they are when a page is changed.</summary>
    public static IEnumerable<Incident> FollowChange(
        IEnumerable<Incident> incidents, IReadOnlyList<StatusPageSettings> before, IReadOnlyList<StatusPageSettings> after)
    {
        var deletedPages = before.Select(page => page.Name).Except(after.Select(page => page.Name)).ToHashSet(StringComparer.Ordinal);

        // An incident that is on all pages must not spread to a page that is created later, possibly for another customer.
        var allPages = before.Count > 0 && before.Count != after.Count ? IncidentPlacement.ForPages(before) : null;
        foreach (var incident in incidents)
        {
            if ((GetCurrent(incident, before) ?? allPages) is not { } current)
            {
                continue;
            }

            var remaining = new IncidentPlacement(
                current.Pages.RemoveAll(deletedPages.Contains), current.Components.RemoveAll(c => deletedPages.Contains(c.Page)));
            var placement = Follow(remaining, after, before);
            if (incident.Placement?.HasSameItems(placement) != true)
            {
                yield return incident.WithPlacement(placement);
            }
        }
    }

    /// <summary>
    /// Releases before 0.7.0 stored only the names of components. They showed an incident on every page that has one of those names, and
    /// on the default page for a name that no page has.
    /// </summary>
    private static IncidentPlacement PlaceByNames(ImmutableArray<string> names, IReadOnlyList<StatusPageSettings> pages)
    {
        List<AffectedComponent> components = [];
        foreach (var name in names)
        {
            var matches = FindAll(name, pages);
            if (matches.Count == 0)
            {
                matches.Add(new AffectedComponent(SharedKinds.DefaultStatusPage, name, IsRemoved: true));
            }

            components.AddRange(matches);
        }

        var pageNames = components.Select(component => component.Page).Intersect(pages.Select(page => page.Name));
        return new IncidentPlacement([.. pageNames], [.. components]);
    }

    private static IncidentPlacement Follow(
        IncidentPlacement placement, IReadOnlyList<StatusPageSettings> pages, IReadOnlyList<StatusPageSettings> previousPages) =>
        placement with { Components = [.. placement.Components.Select(component => Follow(component, pages, previousPages)).Distinct()] };

    /// <summary>
    /// Components have no IDs, so one is recognized by keeping either its selector or its name. A component that was removed is
    /// recognized again only if both return.
    /// </summary>
    private static AffectedComponent Follow(
        AffectedComponent affected, IReadOnlyList<StatusPageSettings> pages, IReadOnlyList<StatusPageSettings> previousPages)
    {
        var components = GetComponents(pages, affected.Page);
        var original = affected with { IsRemoved = false };
        if (components.Contains(original))
        {
            return original;
        }

        if (affected.IsRemoved)
        {
            return affected;
        }

        var renamed = components.Except(GetComponents(previousPages, affected.Page)).Where(c => c.Selector == affected.Selector).ToList();
        return renamed is [var single] ? single : components.Find(c => c.Name == affected.Name) ?? affected with { IsRemoved = true };
    }

    private static AffectedComponent Resolve(
        AffectedComponent selected, IReadOnlyList<StatusPageSettings> pages, IncidentPlacement previous)
    {
        if (previous.Components.FirstOrDefault(known => (known.Page, known.Name) == (selected.Page, selected.Name)) is { } unchanged)
        {
            return unchanged;
        }

        var page = GetPage(selected.Page, pages);
        return FindAll(selected.Name, [page]).SingleOrDefault() ?? throw CreateUnknownComponentError(selected.Name, [page]);
    }

    /// <summary>Without selected pages, a name can refer to several pages only if they all monitor the same thing under it.</summary>
    private static List<AffectedComponent> FindOnAnyPage(string name, IReadOnlyList<StatusPageSettings> pages)
    {
        var matches = FindByName(name, pages);
        if (matches.Exists(match => match.Selector != matches[0].Selector))
        {
            throw new UserError(
                $"the status pages {string.Join(", ", matches.Select(match => match.Page))} have different components named \"{name}\"; "
                    + "select the pages with --page, or with \"pages\" in the API");
        }

        return matches;
    }

    private static List<AffectedComponent> FindByName(string name, IReadOnlyList<StatusPageSettings> pages) =>
        FindAll(name, pages) is [_, ..] matches ? matches : throw CreateUnknownComponentError(name, pages);

    private static List<AffectedComponent> FindAll(string name, IEnumerable<StatusPageSettings> pages) =>
        [.. pages.SelectMany(GetComponents).Where(component => component.Name == name)];

    private static List<AffectedComponent> GetComponents(IEnumerable<StatusPageSettings> pages, string pageName) =>
        [.. pages.Where(page => page.Name == pageName).SelectMany(GetComponents)];

    private static IEnumerable<AffectedComponent> GetComponents(StatusPageSettings page) =>
        page.Components.Select(component => new AffectedComponent(page.Name, component.Name, component.SelectorText));

    private static StatusPageSettings GetPage(string name, IReadOnlyList<StatusPageSettings> pages) =>
        pages.FirstOrDefault(page => page.Name == name)
        ?? throw new UserError($"unknown status page \"{name}\"; available: {string.Join(", ", pages.Select(page => page.Name))}");

    private static UserError CreateUnknownComponentError(string name, IEnumerable<StatusPageSettings> pages)
    {
        var available = pages.SelectMany(page => page.ComponentNames).Distinct().DefaultIfEmpty("none on the selected pages");
        return new UserError($"unknown status page component \"{name}\"; available: {string.Join(", ", available)}");
    }
}
