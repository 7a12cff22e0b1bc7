namespace ClusterMonitor.Client.Dtos;

/// <summary>The input rules for users and API tokens, which both commands and the seed apply.</summary>
internal static class AccountValidators
{
    public const int MaxNameLength = 64;

    public static IReadOnlyList<string> Roles { get; } = ["viewer", "operator", "admin"];

    public static IReadOnlyList<string> TokenPurposes { get; } = ["metrics", "jobs", "events", "operations", "config"];

    /// <summary>Validates a user or token name. Returns an error message, or null if the name is valid.</summary>
    public static string? ValidateName(string name) =>
        name.Length is 0 or > MaxNameLength || name.Any(char.IsControl) || name != name.Trim()
            ? $"must be 1 to {MaxNameLength} printable characters"
            : null;

    /// <summary>Validates a scope term. Returns an error message, or null if the term is valid.</summary>
    public static string? ValidateScopeTerm(string term) =>
        term.Length is 0 or > 256 || term.Any(char.IsControl) || term.Split('=', 2).Any(string.IsNullOrWhiteSpace)
            ? "must be a name pattern such as \"web-*\" or a label such as \"team=shop\""
            : null;
}
