using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

/// <param name="Utilization">
/// The utilization of the <paramref name="LimitedBy"/> resource if set; otherwise, disk space utilization.
/// </param>
internal sealed record FilesystemDto(
    IReadOnlyDictionary<string, string> Attributes,
    double? Utilization,
    string? LimitedBy,
    string? Fault,
    double? FreeBytes,
    double? SizeBytes,
    bool Unmeasured,
    ForecastDto? Forecast)
{
    public static FilesystemDto From(FilesystemUsage usage) => new(
        MetricDto.GetAttributes(usage.Series),
        Json.FiniteOrNull(usage.Utilization),
        Json.NullIfEmpty(usage.LimitedBy),
        Json.NullIfEmpty(usage.Fault),
        Json.FiniteOrNull(usage.FreeBytes),
        Json.FiniteOrNull(usage.LimitBytes),
        usage.IsUnmeasured,
        usage.Forecast is { } forecast
            ? new ForecastDto(Json.ToTimestamp(forecast.FullMs), Json.ToTimestamp(forecast.GrowingSinceMs), forecast.MayHaveStartedEarlier)
            : null);
}

/// <param name="Full">The time at which the file system is expected to be full, or null if that is not within 30 days.</param>
internal sealed record ForecastDto(DateTimeOffset? Full, DateTimeOffset? GrowingSince, bool MayHaveStartedEarlier);

/// <summary>An SNMP device port. Speed and throughput are in bytes per second.</summary>
/// <param name="Up">Null if the port is disabled or unused.</param>
internal sealed record PortDto(string Name, bool? Up, double? Speed, double? Received, double? Sent, double? Errors)
{
    public static PortDto From(DevicePort port) => new(
        port.Activity.Device,
        double.IsNaN(port.Link) ? null : port.Link > 0,
        Json.FiniteOrNull(port.Speed),
        Json.FiniteOrNull(port.Activity.ReceiveRate),
        Json.FiniteOrNull(port.Activity.TransmitRate),
        Json.FiniteOrNull(port.Activity.ErrorRate));
}

internal sealed record CoreDto(string Name, double? Utilization)
{
    public static CoreDto From(CoreUsage core) => new(core.Name, Json.FiniteOrNull(core.Utilization));
}
