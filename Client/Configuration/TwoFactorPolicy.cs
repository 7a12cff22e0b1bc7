using ClusterMonitor.Client.Dtos;
using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>The settings entry that requires two-factor authentication for a role and all more privileged roles.</summary>
internal static class TwoFactorPolicy
{
    public const string Kind = "settings";
    public const string Name = "two-factor";
    public const string None = "none";

    private const string RoleKey = "required-role";

    public static string[] Choices { get; } = [None, .. AccountValidators.Roles.Reverse()];

    /// <returns>One of <see cref="Choices"/>.</returns>
    /// <exception cref="HoconException">The entry is invalid.</exception>
    public static string Read(HoconObject body)
    {
        var block = new ConfigBlock(body, Name);
        var role = block.GetChoice(RoleKey, None, Choices);
        block.RejectUnknownKeys();
        return role;
    }

    public static string Read(ConfigList settings) =>
        settings.Items.FirstOrDefault(item => item.Name == Name) is { } entry ? Read(HoconReader.Read(entry.Body, Name)) : None;

    public static PutConfig CreateRequest(string role) => new() { Kind = Kind, Name = Name, Body = $$"""{"{{RoleKey}}":"{{role}}"}""" };

    public static bool Applies(string requiredRole, string role) =>
        requiredRole != None && Array.IndexOf(Choices, role) <= Array.IndexOf(Choices, requiredRole);

    public static string Describe(string requiredRole) => "Two-factor authentication is " + requiredRole switch
    {
        None => "optional",
        "admin" => "required for admins",
        "operator" => "required for operators and admins",
        _ => "required for all users",
    };
}
