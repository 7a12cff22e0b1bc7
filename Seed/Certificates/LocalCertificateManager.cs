using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// Manages the certificates of the programs on the seed host: the seed, agents that share its data directory, and dashboards. Certificates
/// are created on first start, renewed when less than 30 days remain, and replaced when the CA changes.
/// </summary>
internal static class LocalCertificateManager
{
    public const string OperatorName = "operator";

    public static readonly TimeSpan RenewalWindow = TimeSpan.FromDays(30);

    private const string AgentName = "local";
    private const string DashboardName = "dashboard";
    private const string RecoveryHint = "delete the file so that the seed regenerates it";

    public static IEnumerable<CertificateFiles> GetAll(DataFolder folder) =>
        [folder.SeedCertificate, folder.OperatorCertificate, folder.LocalAgentCertificate, folder.DashboardCertificate];

    /// <summary>Returns the hash of the seed's public key in the format of <c>curl --pinnedpubkey</c>.</summary>
    public static string GetPublicKeyPin(DataFolder folder)
    {
        using var certificate = KeyFileHelper.ReadPfx(folder.SeedCertificate.Certificate, RecoveryHint);
        return GetPublicKeyPin(certificate);
    }

    public static string GetPublicKeyPin(X509Certificate2 certificate) =>
        "sha256//" + Convert.ToBase64String(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo()));

    /// <summary>Creates or renews all local certificates on the seed that holds the CA.</summary>
    /// <param name="agent">
    /// The name and node ID of the embedded agent, if it needs a dedicated certificate to connect to other seeds.
    /// </param>
    /// <exception cref="UserError">A file is corrupt or cannot be written.</exception>
    public static void Prepare(
        DataFolder folder,
        string seedName,
        ClockMonitor time,
        Action<string> log,
        Func<string, bool>? isRevoked = null,
        (string Name, string NodeId)? agent = null)
    {
        try
        {
            using var authority = CertificateAuthorityStore.LoadOrCreate(folder, time, log);
            var checker = new RenewalChecker(folder, authority.Certificate, time, log, isRevoked ?? (_ => false));
            foreach (var program in GetLocalPrograms(folder, seedName, agent).Where(checker.PrepareAndCheckRenewal))
            {
                using var key = checker.ReadReusableKey(program) ?? LinkCryptoProvider.Default.CreateKey();
                using var issued = authority.Issue(
                    key.PublicKey, program.Name, program.Role, CertificateAuthority.LeafLifetime, program.NodeId);
                FileModes.WriteAtomically(program.Files.Certificate, key.ExportPkcs12(issued), program.Mode);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(folder.Path, "write to", e);
        }
    }

    /// <summary>
    /// Creates or renews all local certificates on a joined seed. Keys are generated locally, and the first seed issues the certificates.
    /// </summary>
    /// <param name="folder">The data directory, which must already contain the seed certificate.</param>
    /// <returns>True if any certificate was issued.</returns>
    /// <exception cref="UserError">A file is corrupt or cannot be written, or a certificate request was denied.</exception>
    public static async Task<bool> PrepareAsync(
        DataFolder folder,
        string seedName,
        ClockMonitor time,
        Action<string> log,
        Func<CertificateRenewalRequest, Task<CertificateIssued>> requestCertificate,
        (string Name, string NodeId)? agent = null)
    {
        try
        {
            using var authority = KeyFileHelper.Read(
                folder.SeedCertificate.CaCertificate, "restore it from a backup", X509CertificateLoader.LoadCertificateFromFile);
            var checker = new RenewalChecker(folder, authority, time, log, _ => false);
            var programsToRenew = GetLocalPrograms(folder, seedName, agent).Where(checker.PrepareAndCheckRenewal).ToList();
            foreach (var program in programsToRenew)
            {
                using var key = LinkCryptoProvider.Default.CreateKey();
                var request = new CertificateRenewalRequest
                {
                    CertificateRequest = ByteString.CopyFrom(key.CreateSigningRequest(program.Name)),
                    Role = program.Role,
                    Name = program.Name,
                    NodeId = program.NodeId,
                };
                var response = await requestCertificate(request).ConfigureAwait(false);
                if (response.Refusal.Length > 0)
                {
                    throw new UserError($"failed to obtain certificate {program.Files.Certificate}: {response.Refusal}");
                }

                using var issued = X509CertificateLoader.LoadCertificate(response.Certificate.Span);
                using var currentAuthority = X509CertificateLoader.LoadCertificate(response.Authority.Span);
                LocalCertificateFile.WriteCaCertificate(program.Files.CaCertificate, currentAuthority);
                FileModes.WriteAtomically(program.Files.Certificate, key.ExportPkcs12(issued), program.Mode);
            }

            return programsToRenew.Count > 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(folder.Path, "write to", e);
        }
    }

    private static IEnumerable<LocalProgram> GetLocalPrograms(DataFolder folder, string seedName, (string Name, string NodeId)? agent)
    {
        yield return new LocalProgram(folder.SeedDirectory, folder.SeedCertificate, seedName, PeerRoles.Seed, "", FileModes.OwnerFile);
        yield return new LocalProgram(
            folder.SeedDirectory, folder.OperatorCertificate, OperatorName, PeerRoles.Operator, "", FileModes.OwnerFile);
        yield return new LocalProgram(
            folder.AgentsDirectory, folder.LocalAgentCertificate, AgentName, PeerRoles.Agent, "", FileModes.OwnerFile);
        yield return new LocalProgram(
            folder.DashboardDirectory, folder.DashboardCertificate, DashboardName, PeerRoles.Dashboard, "", FileModes.GroupFile);
        if (agent is var (name, nodeId))
        {
            yield return new LocalProgram(
                folder.GetAgentDirectory(name), folder.GetJoinedAgentCertificate(name), name, PeerRoles.Agent, nodeId, FileModes.OwnerFile);
        }
    }

    private sealed record LocalProgram(string Folder, CertificateFiles Files, string Name, string Role, string NodeId, UnixFileMode Mode);

    private sealed record RenewalChecker(
        DataFolder Folder,
        X509Certificate2 Authority,
        ClockMonitor Time,
        Action<string> Log,
        Func<string, bool> IsRevoked)
    {
        /// <summary>Creates the program's directory and updates its CA file.</summary>
        /// <returns>True if the program needs a new certificate.</returns>
        public bool PrepareAndCheckRenewal(LocalProgram program)
        {
            Folder.CreateSubdirectory(program.Folder);
            var files = program.Files;
            LocalCertificateFile.WriteCaCertificate(files.CaCertificate, Authority);
            if (!PathProbe.FileExists(files.Certificate))
            {
                return true;
            }

            KeyFileHelper.RestrictPermissions(files.Certificate, program.Mode, Log);
            using var existing = KeyFileHelper.ReadPfx(files.Certificate, RecoveryHint);
            if (GetRenewalReason(existing, program.Role) is not { } reason)
            {
                return false;
            }

            Log($"Replacing {files.Certificate}: {reason}");
            return true;
        }

        /// <summary>Install commands pin the seed's public key, so a renewal keeps it unless the certificate has been revoked.</summary>
        public LocalPrivateKey? ReadReusableKey(LocalProgram program)
        {
            if (program.Role != PeerRoles.Seed || !PathProbe.FileExists(program.Files.Certificate))
            {
                return null;
            }

            using var existing = KeyFileHelper.ReadPfx(program.Files.Certificate, RecoveryHint);
            var isTrusted = CertificateNames.IsIssuedBy(existing, Authority) && PeerRoles.FromCertificate(existing) == PeerRoles.Seed
                && !IsRevoked(existing.SerialNumber);
            return isTrusted ? LinkCryptoProvider.Default.LoadKey(File.ReadAllBytes(program.Files.Certificate)) : null;
        }

        private string? GetRenewalReason(X509Certificate2 existing, string role)
        {
            var now = Time.GetUtcNow();
            var earliest = Time.GetRetentionTime();
            return existing switch
            {
                _ when !CertificateNames.IsIssuedBy(existing, Authority) => "certificate was not issued by the cluster CA",
                _ when PeerRoles.FromCertificate(existing) != role =>
                    $"certificate has role {PeerRoles.FromCertificate(existing) ?? "none"}, expected {role}",
                _ when IsRevoked(existing.SerialNumber) => "certificate has been revoked",
                _ when earliest < existing.NotBefore && earliest >= Authority.NotBefore => "certificate is not yet valid",
                _ when existing.NotAfter - now < RenewalWindow => $"certificate expires at {existing.NotAfter.ToUniversalTime():u}",
                _ => null,
            };
        }
    }
}
