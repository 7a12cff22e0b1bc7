namespace ClusterMonitor.Client.Dtos;

/// <param name="Current">True for the session that sent the request.</param>
internal sealed record SessionDto(
    string Id, string User, DateTimeOffset Created, DateTimeOffset Until, string Address, string UserAgent, bool Current);

internal sealed record PasswordRequest(string? CurrentPassword, string? NewPassword);

internal sealed record InvitationRequest(
    string? Name, string? Role, string? For, IReadOnlyList<string?>? Nodes, IReadOnlyList<string?>? Checks);

internal sealed record PasswordResetRequest(string? Name);

/// <param name="CanSetPassword">False for a guest link, which signs in a single browser without modifying the user account.</param>
internal sealed record InvitationDto(string Url, string Name, string Role, DateTimeOffset Until, bool CanSetPassword, ScopeDto? Scope);

/// <summary>The name patterns and labels of the nodes and checks that a user or token is limited to.</summary>
internal sealed record ScopeDto(IReadOnlyList<string> Nodes, IReadOnlyList<string> Checks);
