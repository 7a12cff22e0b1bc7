using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Creates join tokens for dashboards, commands and the API.</summary>
internal sealed class MakeTokenHandler(DataFolder folder, MonitorSettings settings, TimeProvider time)
{
    private static readonly TimeSpan MaxTokenLifetime = TimeSpan.FromDays(30);

    public async Task<IMessage> CreateAsync(MakeToken request, Caller caller)
    {
        var role = request.Role.Length > 0 ? request.Role : PeerRoles.Agent;
        EnsureCanGrant(caller, role);
        if (request.Uses < 0)
        {
            throw new UserError("the number of uses must be positive");
        }

        var lifetime = TimeSpan.FromMilliseconds(request.ForMs);
        if (lifetime <= TimeSpan.Zero || lifetime > MaxTokenLifetime)
        {
            throw new ConfigError(
                QueryRefusal.BadRange, $"token lifetime must be positive and at most {MaxTokenLifetime.TotalDays:0} days");
        }

        if (SeedTrustManager.IsJoinedSeed(folder))
        {
            throw new ConfigError(
                QueryRefusal.Conflict,
                $"only seed {IssuingSeedClient.GetFirstSeed(folder).Name} holds the cluster CA and can create join tokens; "
                    + "send the request to that seed, or run `clustermonitor join-token create` on its host");
        }

        var notes = new List<string>();
        var tokenRequest = new TokenRequest(role, request.Names.Length > 0 ? request.Names : "*", Math.Max(request.Uses, 1), lifetime);
        var joinCommand = await JoinCommandFactory.CreateAsync(
            folder, settings, time, tokenRequest, notes.Add).ConfigureAwait(false);
        return new OperatorDone
        {
            Text = string.Join('\n', notes.Prepend(joinCommand.Text)),
            LoopbackCommand = joinCommand.LoopbackText ?? "",
        };
    }

    private static void EnsureCanGrant(Caller caller, string role)
    {
        if (role is PeerRoles.Agent or PeerRoles.Dashboard)
        {
            return;
        }

        if (!caller.HasCertificate)
        {
            throw new UserError(
                "the API can create only agent and dashboard tokens; for other roles, run `clustermonitor join-token create`");
        }

        PeerRoles.Validate(role);

        // A seed receives stored secrets and the database password, which even an admin cannot read.
        if (role == PeerRoles.Seed && caller.Credential != "local")
        {
            throw new ConfigError(QueryRefusal.NotAuthorized, "permission denied: a seed token can be created only on the seed host");
        }

        if (!caller.Has(Permission.Administer))
        {
            throw new ConfigError(QueryRefusal.NotAuthorized, PermissionMessages.FormatDenial(caller, Permission.Administer));
        }
    }
}
