using System.CommandLine;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>
/// Implements <c>agent join HOST:PORT --token …</c>, which obtains the node's certificate from the seed, saves the seed address and
/// starts the agent.
/// </summary>
internal static class JoinAgentCommand
{
    public static void AddTo(ProgramCommand root, Action<ProgramCommand> addNodeOptions)
    {
        var command = root.AddCommand(
            "join", "Join a cluster and start the agent; run `clustermonitor node add` on the seed to get the join command");
        var seed = new Argument<string>("HOST:PORT") { Description = "Address of the seed, or the https:// URL of its web UI" };
        seed.Validators.Add(OptionValidators.CreateValidator("seed address", OptionValidators.ValidateSeedAddress));
        var token = new Option<string>("--token")
        {
            HelpName = "TOKEN",
            Description = "Join token from `clustermonitor node add`",
            Required = true,
        };
        var noRun = new Option<bool>("--no-run") { Description = "Join without starting the agent, for example when it runs as a service" };
        var allowLogs = new Option<bool>("--allow-logs")
        {
            Description = "Let operators search and alert on the journal, container logs and /var/log (changes agent.conf)",
        };
        var wait = new Option<bool>("--wait") { Description = "Retry until the join succeeds" };
        command.Add(seed, token, wait, noRun, allowLogs);
        addNodeOptions(command);
        command.SetPrivilegedHandler(async run =>
        {
            HostPort.TryParseSeed(run.Arguments.GetValue(seed)!, AgentOptions.DefaultSeedPort, out var seedAddress, out _);
            if (!JoinToken.TryParse(run.Arguments.GetValue(token)!, out var joinToken, out var error))
            {
                throw new UsageError(error);
            }

            var logAccess = run.Arguments.GetValue(allowLogs) ? LogAccessGrant.Prepare(run.Settings) : null;
            using var account = ServiceAccountScope.Enter(new DataFolder(run.Settings.GetString(SeedLocator.DataKey)));
            var agentOptions = AgentOptions.CreateForJoin(run.Settings, Environment.MachineName, seedAddress, joinToken);
            using var identity = AgentIdentity.Open(agentOptions.Data, agentOptions.Name, run.Context.Random);
            await JoinAsync(run.Context, agentOptions, identity, joinToken, run.Arguments.GetValue(wait)).ConfigureAwait(false);
            account?.Dispose();
            if (logAccess is not null)
            {
                logAccess.Apply();
                run.Context.WriteError($"allowed access to logs; to restrict it, edit {logAccess.Path}");
            }

            if (run.Arguments.GetValue(noRun))
            {
                return ExitCodes.Success;
            }

            var savedToken = AgentOptions.GetToken(run.Settings, agentOptions.Data.GetAgentDirectory(agentOptions.Name));
            return await AgentRunner.RunAsync(run.Context, agentOptions with { Token = savedToken }, identity).ConfigureAwait(false);
        });
    }

    private static async Task JoinAsync(ProgramContext context, AgentOptions options, AgentIdentity identity, JoinToken token, bool wait)
    {
        var certificateFiles = options.Data.GetJoinedAgentCertificate(options.Name);
        using var existingCertificate = LocalCertificateFile.TryRead(certificateFiles);
        var hasJoined = existingCertificate is not null && CertificateNames.GetName(existingCertificate) == options.Name
            && LocalCertificateFile.IsValidForCluster(certificateFiles, token.Fingerprint, context.Time.GetUtcNow());
        try
        {
            var enroller = new AgentEnroller(options, identity, context, context.WriteError);
            if (await enroller.EnrollAsync(wait && !hasJoined, context.StopToken).ConfigureAwait(false))
            {
                context.WriteError(
                    $"joined as {options.Name}; saved the key and certificate in {options.Data.GetAgentDirectory(options.Name)}. "
                        + "To start the agent later, run `clustermonitor agent run` with the same --data option");
                return;
            }
        }
        catch (UserError e) when (hasJoined)
        {
            // Containers repeat the join command at each start, so it must succeed without the seed.
            context.WriteError($"keeping the existing certificate: {e.Message}");
        }

        new SavedJoinSettings(options.Seeds, options.Labels).Write(options.Data, options.Name);
        context.WriteError(
            $"{options.Name} has already joined this cluster; the token was not used. To rejoin, remove {certificateFiles.Certificate} "
                + $"and run `clustermonitor cert revoke {options.Name}` on the seed");
    }
}
