using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>
/// Applies <see cref="UnconfirmedAccess"/> to join tokens and logins. The certificates of agents and seeds stay valid, so that monitoring
/// resumes.
/// </summary>
internal static class RestoredCredentials
{
    public static IEnumerable<TokenEntry> GetTokens(EnrollmentRegistry registry, DateTimeOffset now) =>
        registry.Tokens.Values.Where(token => token.Revoked is null && now < token.Expires && token.Used < token.Uses);

    public static IEnumerable<CertificateEntry> GetLogins(EnrollmentRegistry registry, DateTimeOffset now) => registry.Certificates.Values
        .Where(certificate => certificate.IsLogin() && certificate.Revoked is null && now < certificate.Expires)
        .DistinctBy(certificate => certificate.GetFirstSerial());

    /// <summary>A login is identified by its first serial number, because it may have been renewed after the backup.</summary>
    public static IEnumerable<string> GetIds(EnrollmentRegistry registry, DateTimeOffset now) =>
        GetTokens(registry, now).Select(token => token.Id).Concat(GetLogins(registry, now).Select(login => login.GetFirstSerial()));

    /// <summary>Returns why a token or login is refused, or null if it needs no confirmation.</summary>
    public static string? GetRefusal(DataFolder folder, string id)
    {
        try
        {
            return UnconfirmedAccess.Read(folder).Contains(id) ? UnconfirmedAccess.Message : null;
        }
        catch (UserError)
        {
            // UnconfirmedAccessService reports the error, which names a path on the seed.
            return UnconfirmedAccess.Message;
        }
    }
}
