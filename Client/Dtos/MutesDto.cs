namespace ClusterMonitor.Client.Dtos;

/// <summary>The values of <see cref="MuteListEntry.Kind"/>.</summary>
internal static class MuteKinds
{
    public const string Muted = "silenced";
    public const string Acknowledged = "acknowledged";
    public const string Inhibited = "inhibited";
    public const string Unconfirmed = "unconfirmed";
    public const string Maintenance = "maintenance";
    public const string Paused = "paused";
    public const string Overridden = "overridden";
    public const string QuietHours = "quiet hours";
    public const string NotRouted = "not routed";
    public const string MayBeOff = "may be off";

    /// <summary>Returns the word that the interfaces show for a kind.</summary>
    public static string Format(string kind) => kind switch
    {
        Muted => "muted",
        _ => kind,
    };
}

internal sealed record MutesDto(int Total, IEnumerable<MuteListEntryDto> Mutes)
{
    public static MutesDto From(MuteList list) => new(list.Total, list.Mutes.Select(mute => new MuteListEntryDto(mute)));
}

internal readonly struct MuteListEntryDto(MuteListEntry mute)
{
    public string Kind => mute.Kind;
    public string TargetType => mute.TargetType;
    public string Target => mute.Target;
    public string Subject => mute.Subject;
    public string? Reason => Json.NullIfEmpty(mute.Reason);
    public DateTimeOffset? Until => Json.ToTimestamp(mute.UntilMs);
    public string? EndCondition => Json.NullIfEmpty(mute.EndCondition);
}
