using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Seeds;

namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// Requests certificates from the seed that holds the CA key. That is normally the first known seed, but all known seeds are tried.
/// </summary>
internal sealed class IssuingSeedClient(ActorSystem system, DataFolder folder)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    public string Name => GetFirstSeed(folder).Name;

    public HostPort Address => GetFirstSeed(folder).Addresses[^1];

    public static KnownSeed GetFirstSeed(DataFolder folder) =>
        SeedRosterStore.Read(folder.SeedListFile).Seeds.FirstOrDefault()
            ?? throw new UserError(
                $"no seeds listed in {folder.SeedListFile}; restore the file from a backup, or rejoin with `clustermonitor seed join`");

    /// <returns>The issued certificate, or a refusal if the request was denied or no seed responded.</returns>
    public async Task<CertificateIssued> RequestCertificateAsync(CertificateRenewalRequest request)
    {
        var response = new CertificateIssued { Refusal = "no known seed can issue certificates" };
        foreach (var address in SeedRosterStore.Read(folder.SeedListFile).Seeds.SelectMany(s => s.Addresses.Reverse()))
        {
            response = await RequestCertificateAsync(system, address, request).ConfigureAwait(false);
            if (response.Refusal.Length == 0)
            {
                break;
            }
        }

        return response;
    }

    public static async Task<CertificateIssued> RequestCertificateAsync(
        ActorSystem system, HostPort seed, CertificateRenewalRequest request)
    {
        try
        {
            var renewalPath = await SeedActorPaths.ResolveAsync(system, seed, RenewalOptions.EnrollmentActorName).ConfigureAwait(false);
            return await system.ActorSelection(renewalPath).Ask<CertificateIssued>(request, RequestTimeout).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AskTimeoutException or TimeoutException)
        {
            return new CertificateIssued { Refusal = $"certificate request to seed {seed} timed out" };
        }
    }
}
