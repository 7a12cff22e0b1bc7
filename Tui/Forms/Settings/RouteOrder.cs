using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Computes the <c>order</c> values of stored routes. The seed sorts routes by that value and then by name.</summary>
internal static class RouteOrder
{
    /// <summary>Leaves room between routes, so that a move usually changes one entry and is therefore atomic.</summary>
    private const int Step = 100;
    private const int MaxOrder = 1_000_000;

    public static bool MatchesAll(HoconObject route) => route.Find(["match"]) is not HoconObject { Fields.Count: > 0 };

    public static bool Continues(LoadedEntry route) => HoconUnits.TryBoolean(route.Format("continue"), out var isSet) && isSet;

    /// <summary>Places a new route before the catch-all route, after which it would be unreachable.</summary>
    public static HoconObject PlaceNew(HoconObject route, List<LoadedEntry> stored)
    {
        var catchAll = MatchesAll(route) ? -1 : stored.FindIndex(r => r.IsEnabled && MatchesAll(r.Settings) && !Continues(r));
        return WithOrder(route, (catchAll < 0 ? null : FindOrder(stored, catchAll)) ?? FindOrder(stored, stored.Count) ?? MaxOrder);
    }

    /// <summary>Returns the routes that must be changed to move a route to another index, with their new settings.</summary>
    public static List<(LoadedEntry Route, HoconObject Body)> Move(List<LoadedEntry> stored, LoadedEntry route, int index)
    {
        var others = stored.FindAll(other => other != route);
        if (FindOrder(others, index) is { } order)
        {
            return [(route, WithOrder(route.Settings, order))];
        }

        others.Insert(index, route);
        var changed = others.Index().Where(r => GetOrder(r.Item) != r.Index * Step);
        return [.. changed.Select(r => (r.Item, WithOrder(r.Item.Settings, r.Index * Step)))];
    }

    private static int GetOrder(LoadedEntry route) => int.TryParse(route.Format("order"), CultureInfo.InvariantCulture, out var n) ? n : 0;

    private static HoconObject WithOrder(HoconObject route, int order) =>
        route.WithValue(["order"], new HoconScalar(order.ToString(CultureInfo.InvariantCulture), quoted: false, default));

    /// <summary>Returns the value that places a route at an index, or null if there is no unused value.</summary>
    private static int? FindOrder(List<LoadedEntry> routes, int index)
    {
        int? before = index > 0 ? GetOrder(routes[index - 1]) : null;
        int? after = index < routes.Count ? GetOrder(routes[index]) : null;
        var order = (before + after) / 2 ?? after - Step ?? (before ?? 0) + Step;
        return order == before || order == after || Math.Abs(order) > MaxOrder ? null : order;
    }
}
