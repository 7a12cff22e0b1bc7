using ClusterMonitor.Seed.Trust.Enrolment;

namespace ClusterMonitor.Seed.Trust;

internal sealed record TokenRequest(string Role, string Names, int Uses, TimeSpan For);

/// <summary>Makes a token, and the line to paste on the other machine.</summary>
internal static class JoinLine
{
    /// <param name="remark">Told what is odd about it: that the address can't be reached from elsewhere.</param>
    /// <exception cref="UserError">Tokens are not made here.</exception>
    public static async Task<string> MakeAsync(
        DataFolder folder, MonitorSettings settings, TimeProvider time, TokenRequest wish, Action<string> remark)
    {
        if (SeedTrust.IsSecond(folder))
        {
            var first = FirstSeed.Known(folder);
            throw new UserError(
                $"tokens are made on the first seed, {first.Name} at {first.Addresses[^1]}: it has the cluster's authority");
        }

        if (!folder.HasAuthority)
        {
            throw new UserError(
                $"{folder.Path} is no seed's data folder: give --data (a service's is /var/lib/clustermonitor), or start the seed first");
        }

        using var authority = AuthorityFiles.Open(folder, time, remark);
        var token = JoinToken.Create(authority.Fingerprint);
        await new EnrolmentStore(folder, time)
            .UpdateAsync(book => (book.Add(token, wish.Role, wish.Names, wish.Uses, wish.For, time.GetUtcNow()), true))
            .ConfigureAwait(false);
        var (address, odd) = SeedAddress.ToPaste(settings, SeedLock.WhereIs(folder));
        if (odd is not null)
        {
            remark(odd);
        }

        var program = wish.Role switch
        {
            PeerRoles.Agent => "NodeAgent",
            PeerRoles.Seed => "Seed",
            _ => "Tui",
        };
        return $"{program} join {address} --token {token.Reveal()}";
    }
}
