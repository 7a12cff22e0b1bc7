namespace ClusterMonitor.Client.Dtos;

/// <summary>A line of <c>metric list --json</c>. The description is null for a custom or scraped metric.</summary>
internal sealed record MetricNameDto(string Name, string? Description);
