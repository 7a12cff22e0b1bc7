using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Reads and changes the body of a configuration entry.</summary>
internal static class ConfigBody
{
    public const int MaxBytes = 64 << 10;
    public const string EnabledKey = "enabled";

    /// <summary>Treats an invalid value as enabled, because the entries of an invalid file are also listed.</summary>
    public static bool IsEnabled(this HoconObject body) =>
        !(body.Find([EnabledKey]) is HoconScalar flag && HoconUnits.TryBoolean(flag.Text, out var isSet) && !isSet);

    /// <summary>Returns a copy in which the value at a path is replaced. List items are keyed by index.</summary>
    /// <param name="value">The new value, or null to remove the key and any parent objects that become empty.</param>
    public static HoconObject WithValue(this HoconObject body, IReadOnlyList<string> path, HoconValue? value) =>
        Replace(body, [.. path], value) as HoconObject ?? HoconObject.Empty;

    public static HoconObject Without(this HoconObject body, params string[] keys) =>
        new([.. body.Fields.Where(field => !keys.Contains(field.Key))], body.Origin);

    /// <summary>Sorts the keys whose order has no meaning. It has one in other blocks, such as the groups of a status page.</summary>
    public static HoconObject SortKeys(this HoconObject body) => new(
        [
            .. body.Fields.OrderBy(field => field.Key, StringComparer.Ordinal).Select(field =>
                field is { Key: "labels" or "headers" or "match", Value: HoconObject block } ? new(field.Key, block.SortKeys()) : field),
        ],
        body.Origin);

    /// <summary>Ignores quotes, because HOCON converts between strings, numbers and booleans.</summary>
    public static bool HasSameContent(this HoconObject body, HoconObject other) => body.SortKeys().ToHocon() == other.SortKeys().ToHocon();

    private static HoconValue? Replace(HoconValue? current, ReadOnlySpan<string> path, HoconValue? value)
    {
        if (path.IsEmpty)
        {
            return value;
        }

        if (current is HoconArray list && int.TryParse(path[0], NumberStyles.None, CultureInfo.InvariantCulture, out var index))
        {
            HoconValue[] replacement = Replace(list.Items.ElementAtOrDefault(index), path[1..], value) is { } item ? [item] : [];
            return new HoconArray([.. list.Items.Take(index), .. replacement, .. list.Items.Skip(index).Skip(1)], default);
        }

        var fields = new OrderedDictionary<string, HoconValue>((current as HoconObject)?.Fields ?? [], StringComparer.Ordinal);
        if (Replace(fields.GetValueOrDefault(path[0]), path[1..], value) is { } child)
        {
            fields[path[0]] = child;
        }
        else
        {
            fields.Remove(path[0]);
        }

        return fields.Count > 0 ? new HoconObject([.. fields], default) : null;
    }
}
