using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Certificates;

internal sealed record TokenRequest(string Role, string NamePattern, int MaxUses, TimeSpan? Lifetime, FleetGrant? Fleet = null);

/// <param name="Loopback">The command to run on the seed host if the seed listens only on loopback; otherwise, null.</param>
/// <param name="LoopbackWarning">Set if and only if <paramref name="Loopback"/> is set.</param>
internal sealed record JoinCommands(JoinCommand Remote, JoinCommand? Loopback, string? LoopbackWarning);

/// <summary>Creates a join token and the command to run on the joining host.</summary>
internal static class JoinCommandFactory
{
    /// <exception cref="UserError">This seed does not hold the CA and cannot create tokens.</exception>
    public static async Task<JoinCommands> CreateAsync(
        DataFolder folder, MonitorSettings settings, EnrollmentStore store, ClockMonitor time, TokenRequest request, Action<string> warn)
    {
        if (SeedTrustManager.IsJoinedSeed(folder))
        {
            var firstSeed = IssuingSeedClient.GetFirstSeed(folder);
            throw new UserError(
                $"tokens must be created on the seed that holds the cluster CA: {firstSeed.Name} at {firstSeed.Addresses[^1]}");
        }

        if (!folder.HasCaKey)
        {
            throw new UserError(
                $"{folder.Path} is not a seed data directory; "
                    + $"specify --data (the service uses {InstalledServices.SeedDataDirectory}) or start the seed first");
        }

        var isSeed = request.Role == PeerRoles.Seed;
        if (isSeed)
        {
            SupportedPlatforms.EnsureSeveralSeedsAreSupported();
        }

        using var authority = CertificateAuthorityStore.LoadOrCreate(folder, time, warn);
        var token = JoinToken.Create(authority.Fingerprint);
        await store
            .UpdateAsync(registry => (registry.AddToken(
                token, request.Role, request.NamePattern, request.MaxUses, request.Lifetime, time.GetUtcNow(), request.Fleet), true))
            .ConfigureAwait(false);

        // Ignore the remote agent address when a seed joins. Seeds forward each other's advertised addresses to agents, so the advertised
        // address itself must not be a loopback address.
        var advertised = SeedLock.ReadAddress(folder);
        var access = JoinAddressFile.Read(folder);
        var stored = access?.Address;
        if (access is { Address.IsTunnel: true } && request.Role != PeerRoles.Agent)
        {
            // Only agents can use a tunnel. The wildcard is replaced by the primary address of this host.
            stored = access.IsPortOpen ? new HostPort("0.0.0.0", advertised?.Port ?? settings.GetPort("monitor.seed.port")) : null;
        }

        var (address, loopback, warning) = JoinAddressResolver.GetJoinAddress(
            settings,
            isSeed ? advertised : stored ?? JoinAddressResolver.GetListenAddress(settings, advertised),
            isSeed);
        var program = request.Role switch
        {
            PeerRoles.Agent => "NodeAgent",
            PeerRoles.Seed => "Seed",
            _ => "Tui",
        };
        var command = new JoinCommand(program, address, token.ToSecretString(), ShouldWait: request.Fleet is not null);
        return new JoinCommands(command, loopback is { } local ? command with { Seed = local } : null, warning);
    }
}
