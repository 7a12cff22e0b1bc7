using System.CommandLine;

namespace ClusterMonitor.NodeAgent;

/// <summary>
/// <c>NodeAgent join HOST:PORT --token …</c>: gets this machine's certificate from the seed, remembers the seed, and runs.
/// </summary>
internal static class JoinAgentCommand
{
    public static void AddTo(
        ProgramCommand root, Action<ProgramCommand> options, Func<ProgramRun, AgentOptions, AgentIdentity, Task<int>> runAgent)
    {
        var verb = root.Verb(
            "join", "Joins a cluster by a seed, and runs; Seed token create on the seed's machine prints the line to paste");
        var seed = new Argument<string>("HOST:PORT") { Description = "The seed" };
        seed.Validators.Add(OptionChecks.Validator("the seed", OptionChecks.Address));
        var token = new Option<string>("--token")
        {
            HelpName = "TOKEN",
            Description = "The token, from Seed token create",
            Required = true,
        };
        var noRun = new Option<bool>("--no-run") { Description = "Join without running the agent: a service does that" };
        verb.Add(seed, token, noRun);
        options(verb);
        verb.OnRun(async run =>
        {
            HostPort.TryParse(run.Arguments.GetValue(seed)!, AgentOptions.DefaultSeedPort, out var at, out _);
            if (!JoinToken.TryParse(run.Arguments.GetValue(token)!, out var parsed, out var problem))
            {
                throw new UsageError(problem);
            }

            var joining = AgentOptions.ForJoining(run.Settings, Environment.MachineName, at);
            using var identity = AgentIdentity.Open(joining.Data, joining.Name, run.Context.Dice);
            await JoinAsync(run.Context, joining, identity, at, parsed).ConfigureAwait(false);
            return run.Arguments.GetValue(noRun) ? ExitCodes.Done : await runAgent(run, joining, identity).ConfigureAwait(false);
        });
    }

    private static async Task JoinAsync(
        ProgramContext context, AgentOptions options, AgentIdentity identity, HostPort seed, JoinToken token)
    {
        var files = options.Data.JoinedAgentCertificate(options.Name);
        var remembered = new JoinedAgent([seed], options.Labels);
        using var held = LocalCertificateFile.TryRead(files);
        if (held is not null && CertificateNames.Name(held) == options.Name
            && LocalCertificateFile.IsOf(files, token.Fingerprint, context.Time.GetUtcNow()))
        {
            remembered.Write(options.Data, options.Name);
            context.Complain(
                $"{options.Name} has joined this cluster already; the token was not used. To join again, first remove {files.Certificate} "
                    + $"and, on the seed, Seed cert revoke {options.Name}");
            return;
        }

        using var enrolled = await SeedEnrolment
            .RunAsync(
                new EnrollmentOptions(seed, token, options.Name, identity.NodeId, AkkaConfig.AgentRole), context.Time, CancellationToken.None)
            .ConfigureAwait(false);
        LocalCertificateFile.Write(files, enrolled.Certificate, enrolled.Key, enrolled.Authority, FileModes.OwnerFile);
        remembered.Write(options.Data, options.Name);
        context.Complain(
            $"joined as {options.Name}; key and certificate are in {options.Data.Agent(options.Name)}, and from now on plain NodeAgent "
                + "with the same --data is enough");
    }
}
