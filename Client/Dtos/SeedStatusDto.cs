namespace ClusterMonitor.Client.Dtos;

/// <summary>The status of a seed. The version, node count and settings state are null if the seed did not report them.</summary>
internal sealed record SeedStatusDto(
    string Name, string Address, string? Version, string Role, string State, int? Nodes, bool? SettingsCurrent, string? FileError)
{
    public IReadOnlyList<BackupDto> Backups { get; init; } = [];

    public static SeedStatusDto From(SeedStatus seed) => new(
        seed.Name,
        seed.Address,
        Json.NullIfEmpty(seed.Version),
        seed.IsLeader ? "leader" : "follower",
        seed.State switch
        {
            SeedState.Up => "up",
            SeedState.Incompatible => "incompatible",
            _ => "unreachable",
        },
        seed.HasNodeCount ? seed.NodeCount : null,
        seed.HasSettingsCurrent ? seed.SettingsCurrent : null,
        Json.NullIfEmpty(seed.FileError))
    {
        Backups =
        [
            .. seed.Backups.Select(b =>
                new BackupDto(b.Kind, Json.ToTimestamp(b.TimeMs), Json.NullIfEmpty(b.File), b.Bytes, Json.NullIfEmpty(b.Problem))),
        ],
    };

    /// <summary>Summarizes the backups by the oldest of their times.</summary>
    public string FormatBackups(Func<long, string> formatTime) => Backups.Count == 0
        ? "not scheduled"
        : (Backups.Min(backup => backup.Time?.ToUnixTimeMilliseconds() ?? 0) is > 0 and var timeMs ? formatTime(timeMs) : "none")
            + (Backups.Any(backup => backup.Problem is not null) ? " (failing)" : "");
}

/// <param name="Kind">"seed" for the keys, the files and any SQLite databases, or "postgresql".</param>
/// <param name="Time">The time of the last verified backup.</param>
/// <param name="Problem">Why the last attempt failed or is overdue.</param>
internal sealed record BackupDto(string Kind, DateTimeOffset? Time, string? File, long Bytes, string? Problem);
