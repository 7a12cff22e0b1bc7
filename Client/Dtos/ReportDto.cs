namespace ClusterMonitor.Client.Dtos;

/// <summary>The output of <c>report --json</c>. Ratios range from 0 to 1, and values that are unknown are null.</summary>
/// <param name="Notes">Descriptions of data that is missing or incomplete.</param>
internal sealed record ReportDto(
    string Period,
    string Zone,
    DateTimeOffset? From,
    DateTimeOffset? To,
    bool InProgress,
    IEnumerable<ReportSubjectDto> Nodes,
    IEnumerable<ReportSubjectDto> Checks,
    IEnumerable<ReportOutageDto> Outages,
    int OmittedOutages,
    IEnumerable<ReportRuleDto> Rules,
    IEnumerable<ReportDiskDto> Disks,
    IEnumerable<string> Notes);

/// <param name="Unobserved">The fraction of the period in which no seed was monitoring.</param>
/// <param name="OffS">The time after a graceful shutdown.</param>
internal sealed record ReportSubjectDto(
    string Name,
    double? Availability,
    double? Unobserved,
    double UpS,
    double DownS,
    double MaintenanceS,
    double OffS,
    double UnobservedS,
    int Outages,
    double LongestOutageS,
    int Alerts,
    double? ReceivedBytes,
    double? SentBytes,
    double? QuotaBytes,
    double? CountedBytes);

/// <param name="Kind">Either <c>node</c> or <c>check</c>.</param>
internal sealed record ReportOutageDto(string Name, string Kind, DateTimeOffset? From, DateTimeOffset? To, bool Ongoing, string Reason);

internal sealed record ReportRuleDto(string Rule, string Severity, int Alerts, int Nodes, double LongestS);

/// <param name="Full">The projected time at which the disk is full, or null if that is more than a year away.</param>
internal sealed record ReportDiskDto(string Node, string Mountpoint, double? Used, double? UsedAtStart, DateTimeOffset? Full);
