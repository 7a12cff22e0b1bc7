using System.Collections.Immutable;
using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Provides access to the values in an entry body by key path. List items are keyed by index.</summary>
internal static class ConfigFields
{
    /// <summary>The value that replaces a secret in API responses and exports.</summary>
    public const string SecretPlaceholder = "<secret>";

    /// <exception cref="HoconException">The entry contains <see cref="SecretPlaceholder"/>.</exception>
    public static void RejectSecretPlaceholders(this HoconObject entry, params string[] entryPath)
    {
        if (entry.GetDescendants().FirstOrDefault(field => field.Value is HoconScalar { Text: SecretPlaceholder }) is (var path, { } value))
        {
            throw new HoconException(
                value.Origin,
                $"{HoconPath.Render([.. entryPath, .. path])} is the placeholder {SecretPlaceholder} from an export; "
                    + "replace it with the actual value");
        }
    }

    public static HoconValue? FindAt(this HoconValue value, ImmutableArray<string> path) =>
        path.Aggregate((HoconValue?)value, (parent, key) => GetChildren(parent).FirstOrDefault(child => child.Key == key).Value);

    /// <summary>Returns all nested values, parents first.</summary>
    public static IEnumerable<(ImmutableArray<string> Path, HoconValue Value)> GetDescendants(this HoconValue value) =>
        GetChildren(value).SelectMany(child => child.Value.GetDescendants()
            .Select(nested => (nested.Path.Insert(0, child.Key), nested.Value))
            .Prepend(([child.Key], child.Value)));

    public static HoconObject ReplaceScalars(this HoconObject body, Func<ImmutableArray<string>, HoconScalar, HoconValue> replace)
    {
        return (HoconObject)Visit(body, []);

        HoconValue Visit(HoconValue value, ImmutableArray<string> path) => value switch
        {
            HoconObject block => new HoconObject(
                [.. block.Fields.Select(field => KeyValuePair.Create(field.Key, Visit(field.Value, path.Add(field.Key))))], block.Origin),
            HoconArray list => new HoconArray([.. GetChildren(list).Select(item => Visit(item.Value, path.Add(item.Key)))], list.Origin),
            HoconScalar scalar => replace(path, scalar),
        };
    }

    /// <summary>Returns the path of the field at a position, or an empty string if the position is that of the whole body.</summary>
    /// <param name="missingKey">The key to append if the position is that of a block.</param>
    public static string GetFieldPath(HoconObject body, HoconOrigin origin, string? missingKey = null)
    {
        var (path, value) = body.GetDescendants().FirstOrDefault(field => field.Value.Origin == origin, ([], body));
        return HoconPath.Render(value is HoconObject && missingKey is not null ? path.Add(missingKey.Split('.')[^1]) : path);
    }

    /// <summary>Returns the message to show next to the field.</summary>
    public static string GetFieldError(QueryRefused rejection) => rejection.Detail.Length > 0 ? rejection.Detail : rejection.Text;

    private static IEnumerable<KeyValuePair<string, HoconValue>> GetChildren(HoconValue? value) => value switch
    {
        HoconObject block => block.Fields,
        HoconArray list => list.Items.Select((item, index) => KeyValuePair.Create(index.ToString(CultureInfo.InvariantCulture), item)),
        _ => [],
    };
}
