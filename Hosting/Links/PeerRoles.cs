using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Hosting.Links;

/// <summary>The roles that a certificate can grant. The role is stored in the organizational unit of the subject.</summary>
public static class PeerRoles
{
    /// <summary>The role of a server that stores data, evaluates rules and serves queries.</summary>
    public const string Seed = AkkaConfig.SeedRole;

    /// <summary>The role of an agent, which may send samples for its own node.</summary>
    public const string Agent = AkkaConfig.AgentRole;

    /// <summary>The role of a client with read-only access.</summary>
    public const string Dashboard = AkkaConfig.DashboardRole;

    /// <summary>The role of a client that may also start maintenance, acknowledge alerts and remove nodes.</summary>
    public const string Operator = AkkaConfig.OperatorRole;

    /// <summary>The role of a client that may also manage users, tokens, certificates and settings.</summary>
    public const string Admin = "admin";

    public static IReadOnlyList<string> All { get; } = [Seed, Agent, Dashboard, Operator, Admin];

    /// <summary>Returns the name that commands display. A dashboard certificate is shown as the equivalent user role.</summary>
    public static string GetDisplayName(string role) => role == Dashboard ? "viewer" : role;

    /// <summary>Formats a role with its indefinite article, such as "an agent".</summary>
    public static string FormatWithArticle(string role) =>
        !All.Contains(role) ? "a peer with an unknown role" : role is Agent or Operator or Admin ? $"an {role}" : $"a {role}";

    public static void Validate(string role)
    {
        if (!All.Contains(role))
        {
            throw new UserError($"unknown role \"{role}\"; must be one of {string.Join(", ", All)}");
        }
    }

    /// <summary>Returns the role in a certificate, or null unless the certificate has exactly one known role.</summary>
    public static string? FromCertificate(X509Certificate2 certificate) =>
        CertificateNames.GetRole(certificate) is { } role && All.Contains(role) ? role : null;
}
