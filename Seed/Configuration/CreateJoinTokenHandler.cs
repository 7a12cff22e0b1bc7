using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Creates join tokens for dashboards, commands and the API.</summary>
internal sealed class CreateJoinTokenHandler(DataFolder folder, MonitorSettings settings, ClockMonitor time)
{
    private static readonly TimeSpan MaxTokenLifetime = TimeSpan.FromDays(30);

    /// <summary>Gets the function that prepares the agent for an install command. It returns a note for the user, or null.</summary>
    public Func<string?> PrepareAgent { get; init; } = () => null;

    public async Task<IMessage> CreateAsync(CreateJoinToken request, Caller caller)
    {
        var role = request.Role.Length > 0 ? request.Role : PeerRoles.Agent;
        EnsureCanGrant(caller, role);
        if (request.Uses < 0)
        {
            throw new UserError("the number of uses must be positive");
        }

        if (request.Pool.Length > 0 && !request.Ephemeral)
        {
            throw new UserError("only an ephemeral token can have a pool");
        }

        if (request.Pool.Length > 0 && !NodeName.IsValid(request.Pool))
        {
            throw new UserError($"the pool name must be {NodeName.ExpectedFormat}");
        }

        var pattern = request.Names.Length > 0 ? request.Names : "*";
        var tokenRequest = request.Fleet ? CreateFleetRequest(request, role, pattern, caller) : CreateRequest(request, role, pattern);
        if (SeedTrustManager.IsJoinedSeed(folder))
        {
            throw new ConfigError(
                QueryRefusal.Conflict,
                $"only seed {IssuingSeedClient.GetFirstSeed(folder).Name} holds the cluster CA and can create join tokens; "
                    + "send the request to that seed, or run `clustermonitor join-token create` on its host");
        }

        var notes = new List<string>();
        if (request.Fleet)
        {
            notes.Add("For an image or launch template, set monitor.agent.token to this token and monitor.agent.seeds to this address.");
        }

        var (remote, loopback, warning) = await JoinCommandFactory.CreateAsync(
            folder, settings, new EnrollmentStore(folder, time), time, tokenRequest, notes.Add).ConfigureAwait(false);
        if (role == PeerRoles.Agent && loopback is null && PrepareAgent() is { } note)
        {
            notes.Add(note);
        }

        var join = new JoinDetails
        {
            Program = remote.Program,
            Seed = (loopback ?? remote).Seed.ToString(),
            Token = remote.Token,
            Wait = remote.ShouldWait,
            Notes = { notes },
            LoopbackWarning = warning ?? "",
        };
        return new CommandSucceeded
        {
            Join = join,
            Text = string.Join('\n', notes.Prepend(remote.FormatAsWords()).Append(warning).OfType<string>()),
            LoopbackCommand = loopback?.FormatAsWords() ?? "",
            PublicKeyPin = role == PeerRoles.Agent ? LocalCertificateManager.GetPublicKeyPin(folder) : "",
        };
    }

    private static TokenRequest CreateRequest(CreateJoinToken request, string role, string pattern)
    {
        if (request.Ephemeral)
        {
            throw new UserError("only a fleet token can be ephemeral");
        }

        return new TokenRequest(role, pattern, Math.Max(request.Uses, 1), GetLifetime(request, MaxTokenLifetime));
    }

    private static TokenRequest CreateFleetRequest(CreateJoinToken request, string role, string pattern, Caller caller)
    {
        if (!caller.Has(Permission.Administer))
        {
            throw new ConfigError(QueryRefusal.NotAuthorized, PermissionMessages.FormatDenial(caller, Permission.Administer));
        }

        if (role != PeerRoles.Agent)
        {
            throw new UserError("a fleet token can grant only the agent role");
        }

        if (!NodeName.IsValid(pattern.Replace('*', 'x').Replace('?', 'x')))
        {
            throw new UserError("the name must be a single node name pattern, such as web-*");
        }

        return new TokenRequest(
            role,
            pattern,
            request.Uses > 0 ? request.Uses : TokenEntry.UnlimitedUses,
            request.ForMs == 0 ? null : GetLifetime(request, CertificateAuthority.Lifetime),
            new FleetGrant(pattern, request.Ephemeral, request.Pool));
    }

    private static TimeSpan GetLifetime(CreateJoinToken request, TimeSpan limit) =>
        request.ForMs > 0 && request.ForMs <= limit.TotalMilliseconds
        ? TimeSpan.FromMilliseconds(request.ForMs)
        : throw new ConfigError(QueryRefusal.BadRange, $"token lifetime must be positive and at most {limit.TotalDays:0} days");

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
