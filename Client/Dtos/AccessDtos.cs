namespace ClusterMonitor.Client.Dtos;

/// <param name="Uses">The maximum number of uses, or 0 if there is no limit.</param>
/// <param name="Expires">Null if the token is valid until it is revoked.</param>
/// <param name="Pool">The pool of an ephemeral token, or an empty string.</param>
internal sealed record JoinTokenInfoDto(
    string Id,
    string Role,
    string State,
    int Used,
    int Uses,
    string Names,
    DateTimeOffset? Expires,
    bool Fleet,
    bool Ephemeral,
    string Pool)
{
    public static JoinTokenInfoDto From(JoinTokenInfo t) =>
        new(t.Id, t.Role, t.State, t.Used, t.MaxUses, t.NamePattern, Json.ToTimestamp(t.ExpiresMs), t.Fleet, t.Ephemeral, t.Pool);

    public string FormatNames() => Pool.Length == 0 || Pool == Names ? Names : $"{Names} (pool {Pool})";

    public string FormatRole() => this switch
    {
        { Ephemeral: true } => "ephemeral",
        { Fleet: true } => "fleet",
        _ => Role,
    };
}

internal sealed record JoinTokenListDto(IEnumerable<JoinTokenInfoDto> Tokens);

internal sealed record CertificateInfoDto(string Name, string Role, string State, DateTimeOffset? Expires, string Source, string Serial)
{
    public static CertificateInfoDto From(CertificateInfo c) =>
        new(c.Name, c.Role, c.State, Json.ToTimestamp(c.ExpiresMs), c.Source, c.Serial);
}

/// <summary>A user or API token.</summary>
/// <param name="SignIn">The sign-in method of a user: <c>password</c>, <c>sso</c> or <c>invitation</c>. Null for a token.</param>
/// <param name="TwoFactor">Whether a user has a second factor. Null for a token or a single sign-on user.</param>
internal sealed record AccountDto(
    string Name, string Role, string? SignIn, string? Purpose, ScopeDto? Scope, DateTimeOffset? Expires, bool? TwoFactor)
{
    /// <summary>Gets the reason why the user or token has no access, or null if it has access.</summary>
    public string? Problem { get; init; }
}

/// <summary>A recurring schedule with its current or next window, or a node or check that is in maintenance.</summary>
/// <param name="Name">The name of the schedule, or null for a node or check.</param>
internal sealed record MaintenanceWindowDto(
    string? Name, string Nodes, string? Schedule, bool Active, DateTimeOffset? From, DateTimeOffset? To, string? Reason);

internal sealed record OutputStatusDto(
    string Name, string? Destination, string State, string? Error, DateTimeOffset? FailingSince, long DroppedSamples, string? Seed)
{
    public static OutputStatusDto From(OutputInfo output) => new(
        output.Name,
        Json.NullIfEmpty(output.Destination),
        output.State,
        Json.NullIfEmpty(output.Error),
        Json.ToTimestamp(output.FailingSinceMs),
        output.DroppedSamples,
        Json.NullIfEmpty(output.Seed));
}
