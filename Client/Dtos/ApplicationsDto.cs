using System.Text.Json.Serialization;

namespace ClusterMonitor.Client.Dtos;

internal readonly struct ApplicationsDto(WorkloadList list)
{
    public DateTimeOffset? Time => Json.ToTimestamp(list.TimeMs);

    /// <summary>Gets the number of nodes that did not respond or whose agent does not support applications.</summary>
    public int Silent => list.Silent;

    public int Total => list.Total;
    public IEnumerable<ApplicationDto> Applications => list.Workloads.Select(line => new ApplicationDto(line));
}

internal readonly struct ApplicationDto(WorkloadLine line, IEnumerable<MetricDto>? metrics = null)
{
    private readonly ApplicationInfo _info = line.Application ?? new();

    public string Node => line.Node;
    public string Name => line.Name;
    public string Type => _info.Type;
    public string? Version => Json.NullIfEmpty(_info.Version);
    public string? Address => Json.NullIfEmpty(_info.Address);
    public string? Container => Json.NullIfEmpty(_info.Container);
    public bool Discovered => _info.Discovered;
    public string State => line.State;
    public DateTimeOffset? Since => Json.ToTimestamp(_info.SinceMs);
    public bool Trouble => line.HasProblem;
    public string? Message => Json.NullIfEmpty(_info.Message);
    public string? Setup => Json.NullIfEmpty(_info.Setup);
    public string? Board => Json.NullIfEmpty(line.Board);
    public IEnumerable<KeyFigureDto> Figures => line.Figures.Select(f => new KeyFigureDto(f.Title, f.Text, Json.NullIfEmpty(f.Level)));
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public IEnumerable<MetricDto>? Metrics => metrics;
}

/// <param name="Text">The value with its unit.</param>
internal sealed record KeyFigureDto(string Title, string Text, string? Level);
