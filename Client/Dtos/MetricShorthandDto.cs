using System.Text.Json;
using ClusterMonitor.Client.Configuration;
using Hocon;

namespace ClusterMonitor.Client.Dtos;

/// <param name="Title">A longer name that is also accepted, such as <c>memory</c> for <c>mem</c>.</param>
/// <param name="Rule">The keys of a rule that select the metric.</param>
internal sealed record MetricShorthandDto(string Name, string Title, string Unit, JsonElement Rule)
{
    public static MetricShorthandDto From(SummaryColumn column) => new(
        column.FilterWord,
        column.Title,
        column.Unit,
        JsonElement.Parse(ConfigJson.Serialize(new HoconObject(MetricShorthands.GetRuleFields(column), default))));
}
