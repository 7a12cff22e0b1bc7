namespace ClusterMonitor.Seed.Trust;

/// <summary>
/// The seed that has the authority, as another one sees it: the first of those it knows, or whichever of them has the key now.
/// </summary>
internal sealed class FirstSeed(ActorSystem system, DataFolder folder)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    public string Name => Known(folder).Name;

    public HostPort Address => Known(folder).Addresses[^1];

    public static KnownSeed Known(DataFolder folder) =>
        SeedList.Read(folder.Seeds).Seeds.FirstOrDefault()
            ?? throw new UserError($"{folder.Seeds} names no seed; restore it from a backup, or join again with Seed join");

    /// <returns>With a refusal, also when nobody answers.</returns>
    public async Task<CertificateIssued> AskAsync(CertificateWanted wanted)
    {
        var answer = new CertificateIssued { Refusal = "no seed is known that gives certificates" };
        foreach (var address in SeedList.Read(folder.Seeds).Seeds.SelectMany(s => s.Addresses.Reverse()))
        {
            answer = await AskAsync(system, address, wanted).ConfigureAwait(false);
            if (answer.Refusal.Length == 0)
            {
                break;
            }
        }

        return answer;
    }

    public static async Task<CertificateIssued> AskAsync(ActorSystem system, HostPort seed, CertificateWanted wanted)
    {
        try
        {
            var registrar = await SeedActorPaths.FindAsync(system, seed, RenewalOptions.DoorName).ConfigureAwait(false);
            return await system.ActorSelection(registrar).Ask<CertificateIssued>(wanted, Patience).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AskTimeoutException or TimeoutException)
        {
            return new CertificateIssued { Refusal = $"seed {seed}, which gives certificates, does not answer" };
        }
    }
}
