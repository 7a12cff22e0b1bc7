using ClusterMonitor.Client.Dtos;
using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Reads the configuration entries of users and API tokens for display.</summary>
internal static class AccountEntry
{
    public const string SecondFactorsKind = "second-factors";
    public const string TokensKind = "tokens";
    public const string CreatedByKey = "created-by";

    public static AccountDto Read(ConfigItem item, bool isToken)
    {
        var block = new ConfigBlock(HoconReader.Read(item.Body, item.Name), "");
        return new AccountDto(
            item.Name,
            block.GetOptionalString("role") ?? "viewer",
            isToken ? null : block.Contains("issuer") ? "sso" : block.Contains("password-hash") ? "password" : "invitation",
            block.GetOptionalString("purpose"),
            block.Contains("nodes") || block.Contains("checks")
                ? new ScopeDto(block.GetStrings("nodes"), block.GetStrings("checks"))
                : null,
            block.GetOptionalString("expires") is { } expires ? DateTimeOffset.Parse(expires, CultureInfo.InvariantCulture) : null,
            isToken || block.Contains("issuer") ? null : block.Contains("two-factor"))
        {
            Problem = Json.NullIfEmpty(item.Problem),
        };
    }

    /// <summary>Returns the names of the API tokens that a user created. For older tokens, only the last author is known.</summary>
    public static List<string> FindTokensCreatedBy(ConfigList tokens, string userName) =>
    [
        .. from token in tokens.Items
           let block = new ConfigBlock(HoconReader.Read(token.Body, token.Name), "")
           where !block.Contains("origin") || block.Contains(CreatedByKey)
           where userName.Equals(block.GetOptionalString(CreatedByKey) ?? token.Author, StringComparison.OrdinalIgnoreCase)
           select token.Name,
    ];

    public static string FormatRole(AccountDto account) => account.Problem is null ? account.Role : $"{account.Role} (unconfirmed)";

    public static string FormatTwoFactor(AccountDto user) => user.TwoFactor switch { true => "on", false => "off", null => "-" };

    public static string FormatScope(ScopeDto? scope) =>
        scope is null ? "all" : $"nodes {FormatTerms(scope.Nodes)}, checks {FormatTerms(scope.Checks)}";

    /// <summary>Explains what a sign-in link does, as in "lets ann set a password and sign in with the viewer role".</summary>
    public static string DescribeEffect(SignInLink link) => link.IsGuest ? $"signs in one browser as a guest with the {link.Role} role"
        : $"lets {link.Name} set a {(link.IsExistingUser ? "new " : "")}password and sign in with the {link.Role} role";

    private static string FormatTerms(IReadOnlyList<string> terms) => terms.Count == 0 ? "none" : string.Join(',', terms);
}
