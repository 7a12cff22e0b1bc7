using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterMonitor.Client.Configuration;

namespace ClusterMonitor.Client.Dtos;

internal sealed record ConfigKindDto(string Name, bool Writable);

/// <param name="State"><c>ok</c>, <c>waiting</c> or <c>no-data</c>.</param>
/// <param name="Warning">The reason why a custom rule matches no series.</param>
/// <param name="Error">The reason why the rule cannot be evaluated.</param>
internal sealed record RuleStatusDto(string State, int Series, string? Warning, bool Unused, DateTimeOffset? LastEvaluated, string? Error)
{
    /// <summary>Gets <see cref="Warning"/> without the path of the rule.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WarningDetail { get; init; }

    public static RuleStatusDto From(RuleStatus status) => new(
        status.State,
        status.Series,
        Json.NullIfEmpty(status.Warning),
        status.Unused,
        Json.ToTimestamp(status.EvaluatedMs),
        Json.NullIfEmpty(status.Error))
    {
        WarningDetail = status.FieldWarning?.Detail,
    };
}

/// <param name="Text">The complete message.</param>
/// <param name="Field">The path of the value in the entry, or null if the entry does not set the value.</param>
/// <param name="Detail">The message without the path.</param>
internal sealed record FieldWarningDto(string Text, string? Field, string Detail);

/// <param name="Matched">The number of nodes that match the selector.</param>
/// <param name="Scraping">The number of nodes whose last scrape succeeded.</param>
internal sealed record ScrapeStatusDto(string State, int Matched, int Scraping, IEnumerable<string> Messages);

/// <param name="Body">The entry, with a placeholder for each secret.</param>
/// <param name="Source"><c>store</c>, <c>file</c> or <c>default</c>.</param>
/// <param name="Revision">The ETag without its quotes.</param>
/// <param name="Default">The built-in entry that this entry overrides.</param>
/// <param name="Problem">The reason a stored entry is fully or partially ignored.</param>
internal sealed record ConfigItemDto(
    string Name,
    JsonElement Body,
    string Source,
    string Revision,
    string? File,
    int? Line,
    string? Author,
    DateTimeOffset? Updated,
    JsonElement? Default,
    string? Problem)
{
    /// <summary>Gets what an enabled rule currently evaluates. Only present in the list of rules.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RuleStatusDto? Status { get; init; }

    /// <summary>Gets when a valid rule fires. Only present in the list of rules.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Sentence { get; init; }

    /// <summary>Gets the rule condition formatted as an expression. Set only when listing rules.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Expression { get; init; }

    /// <summary>Gets the heading under which a valid rule is listed. Only present in the list of rules.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Topic { get; init; }

    /// <summary>Gets the status of a scrape target. Only present in the list of applications.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ScrapeStatusDto? Scrape { get; init; }

    /// <summary>Gets where a receiver sends notifications. Only present in the list of receivers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Destination { get; init; }

    /// <inheritdoc cref="ConfigItem.TestResult"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TestResult { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? TestTime { get; init; }

    /// <summary>Gets the recipients that failed the test, with their errors. Only present for callers who can test the receiver.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TestError { get; init; }

    /// <summary>Gets the delivery status of an enabled receiver. Only present in the output of <c>receiver list</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReceiverStatusDto? Delivery { get; init; }

    public static ConfigItemDto From(ConfigItem item) => new(
        item.Name,
        JsonElement.Parse(item.Body),
        GetSourceName(item.Source),
        item.Revision,
        Json.NullIfEmpty(item.File),
        item.Line > 0 ? item.Line : null,
        Json.NullIfEmpty(item.Author),
        Json.ToTimestamp(item.UpdatedMs),
        item.DefaultBody.Length > 0 ? JsonElement.Parse(item.DefaultBody) : null,
        Json.NullIfEmpty(item.Problem))
    {
        Scrape = item.ScrapeStatus is { } scrape
            ? new ScrapeStatusDto(scrape.State, scrape.Matched, scrape.Scraping, scrape.Messages)
            : null,
        Status = item.RuleStatus is { } status ? RuleStatusDto.From(status) : null,
        Sentence = Json.NullIfEmpty(item.Sentence),
        Topic = Json.NullIfEmpty(item.Topic),
        Destination = Json.NullIfEmpty(item.Destination),
        TestResult = Json.NullIfEmpty(item.TestResult),
        TestTime = Json.ToTimestamp(item.TestTimeMs),
        TestError = Json.NullIfEmpty(item.TestError),
    };

    public static ConfigItemDto FromRule(ConfigItem item) =>
        From(item) with { Expression = new RuleExpression(ConfigValueText.GetEffectiveBody(item)).ToString() };

    public static string GetSourceName(ConfigItemSource source) => source switch
    {
        ConfigItemSource.File => "file",
        ConfigItemSource.Default => "default",
        _ => "store",
    };
}

internal sealed class ConfigResultDto(ConfigResult result, bool isDryRun)
{
    /// <summary>Gets the entry after the change, or null if it no longer exists.</summary>
    public ConfigItemDto? Entry => result.Item is { } item ? ConfigItemDto.From(item) : null;

    public bool Created => result.Created;

    /// <summary>Gets whether nothing was stored, because the entry already had this content. Omitted if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Unchanged => result.IsUnchanged;

    public bool DryRun => isDryRun;

    public IEnumerable<string> Warnings => result.Warnings;

    /// <summary>Gets the warnings that refer to a value of a rule. Each is also in <see cref="Warnings"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IEnumerable<FieldWarningDto>? FieldWarnings => result.FieldWarnings.Count == 0
        ? null
        : result.FieldWarnings.Select(warning => new FieldWarningDto(warning.Text, Json.NullIfEmpty(warning.Field), warning.Detail));

    /// <summary>Gets a generated secret, such as a new token. It is returned only once.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Secret => Json.NullIfEmpty(result.GeneratedSecret);
}
