using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Configuration.Import;

internal static partial class GrafanaVariables
{
    /// <summary>Bounds the cost of sorting. It is more than a board can have.</summary>
    private const int MaxSorted = 50;

    /// <summary>Moves each variable after those that it uses. Grafana accepts any order, but a board does not.</summary>
    /// <param name="getQuery">Returns the query of a variable.</param>
    public static IEnumerable<JsonElement> SortByDependency(List<JsonElement> variables, Func<JsonElement, string> getQuery)
    {
        var pending = variables.Take(MaxSorted)
            .Select(variable => (Json: variable, Name: variable.At("name").Text(), Uses: FindNames(getQuery(variable)).ToHashSet()))
            .ToList();
        List<JsonElement> sorted = [];
        while (pending.Count > 0)
        {
            var index = Math.Max(0, pending.FindIndex(item => !pending.Exists(other => item.Uses.Contains(other.Name))));
            sorted.Add(pending[index].Json);
            pending.RemoveAt(index);
        }

        return sorted.Concat(variables.Skip(MaxSorted));
    }

    public static IEnumerable<string> FindNames(string text) => Reference().Matches(text).Select(match => match.Groups["name"].Value);

    public static IEnumerable<string> FindJobVariables(string query) =>
        JobMatcher().Matches(query).SelectMany(match => FindNames(match.Value));

    [GeneratedRegex(@"\$\{?(?<name>\w+)(?::(?<format>\w+))?")]
    public static partial Regex Reference();

    [GeneratedRegex(@"\bjob\s*[=!~]{1,2}\s*[""'`]\$[\w{}:]+[""'`]")]
    private static partial Regex JobMatcher();
}
