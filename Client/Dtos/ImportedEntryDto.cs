using System.Text.Json.Serialization;

namespace ClusterMonitor.Client.Dtos;

/// <summary>One line of the report of <c>clustermonitor import</c>.</summary>
/// <param name="Source">The file and line that define the entry.</param>
/// <param name="Status"><c>working</c>, <c>no-data</c>, <c>inlined</c>, <c>conflict</c> or <c>unsupported</c>.</param>
/// <param name="Change"><c>created</c>, <c>updated</c>, <c>unchanged</c> or <c>skipped</c>.</param>
/// <param name="Reason">The reason why the entry was skipped.</param>
internal sealed record ImportedEntryDto(
    string Kind,
    string Name,
    string Source,
    string Status,
    string Change,
    string? Reason,
    IReadOnlyList<string> MissingMetrics,
    IReadOnlyList<string> Notes)
{
    public static ImportedEntryDto From(ImportedEntry entry) => new(
        entry.Kind,
        entry.Name,
        entry.Source,
        entry.Status switch
        {
            ImportStatus.Working => "working",
            ImportStatus.NoData => "no-data",
            ImportStatus.Inlined => "inlined",
            ImportStatus.Conflict => "conflict",
            _ => "unsupported",
        },
        entry.Change.Length > 0 ? entry.Change : "skipped",
        entry.Reason.Length > 0 ? entry.Reason : null,
        entry.MissingMetrics,
        entry.Notes);
}

/// <param name="Name">The name of the entry, for a format that has one entry per file.</param>
/// <param name="DryRun">Whether to return the report without changing anything.</param>
/// <param name="AppriseUrl">The Apprise API server for notification services that have no built-in receiver.</param>
/// <param name="Variables">The values of the environment variables in a Gatus config.</param>
/// <param name="Jobs">Mappings of Prometheus job names, in the format OLD=NEW.</param>
/// <param name="Replace">Whether to replace a different imported check, receiver, schedule or rule that has the same name.</param>
internal sealed record ImportRequest(
    IReadOnlyList<ImportFileDto>? Files,
    string? Name = null,
    bool? DryRun = null,
    string? AppriseUrl = null,
    IReadOnlyDictionary<string, string?>? Variables = null,
    IReadOnlyList<string?>? Jobs = null,
    bool? Replace = null)
{
    /// <summary>Keeps the request below the maximum message size.</summary>
    public const int MaxTotalBytes = 2 << 20;
}

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ImportFileDto(string? Name, string? Text);

internal sealed record ImportReportDto(IEnumerable<ImportedEntryDto> Entries, IReadOnlyList<string> Warnings);
