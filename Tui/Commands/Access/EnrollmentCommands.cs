using System.CommandLine;
using System.Text.Json.Nodes;
using ClusterMonitor.Hosting.Links;
using static ClusterMonitor.Hosting.Output.OutputColumn;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>join-token</c> and <c>cert</c>.</summary>
internal static class EnrollmentCommands
{
    private const string Viewer = "viewer";
    public const string ListenersKind = "listeners";
    public const string RemoteAgents = "remote-agents";

    private static IReadOnlyList<OutputColumn> TokenColumns { get; } =
        [Value("TOKEN"), Value("ROLE"), Status("STATE"), Value("USED", 2), Text("NAMES", 3), Value("EXPIRES", 1)];

    private static IReadOnlyList<OutputColumn> CertificateColumns { get; } =
        [Value("NAME"), Value("ROLE"), Status("STATE"), Value("EXPIRES", 1), Text("SOURCE", 2), Value("SERIAL", 3)];

    public static void AddTo(ProgramCommand root, AccessClient client)
    {
        var token = root.GetOrAddGroup("join-token");
        var create = token.AddCommand("create", "Create a join token and print the join or login command");
        var role = new Option<string>("--role")
        {
            HelpName = "ROLE",
            Description = "agent, viewer, operator, admin or seed. The last three require an admin. Create seed tokens on the seed host",
            DefaultValueFactory = _ => PeerRoles.Agent,
        }.WithChoices(PeerRoles.Agent, Viewer, PeerRoles.Operator, PeerRoles.Admin, PeerRoles.Seed);
        create.Add(role);
        ConfigureCreate(create, run => run.Arguments.GetRequiredValue(role) is var name && name == Viewer ? PeerRoles.Dashboard : name);
        AddList(token, "List join tokens", "no join tokens", run => ReadTokensAsync(run, client), TokenColumns, FormatRow);
        AddWithArgument(
            token.AddCommand("revoke", "Revoke a join token"),
            "ID",
            "Token ID, as shown by `clustermonitor join-token list`",
            (run, id) => RevokeAsync(run, client, new RevokeJoinToken { Id = id, User = GetUserName(run) }));

        var cert = root.GetOrAddGroup("cert");
        AddList(cert, "List certificates", "no certificates", run => ReadCertificatesAsync(run, client), CertificateColumns, FormatRow);
        var revoke = cert.AddCommand("revoke", "Revoke a certificate immediately");
        var force = new Option<bool>("--force") { Description = "Revoke a certificate that is not listed, for example after a restore" };
        revoke.Add(force);
        AddWithArgument(
            revoke,
            "NAME|SERIAL",
            "Name or serial number, as shown by `clustermonitor cert list`",
            (run, name) => RevokeAsync(
                run,
                client,
                new RevokeCertificate { NameOrSerial = name, Force = run.Arguments.GetValue(force), User = GetUserName(run) }));
    }

    public static void ConfigureCreate(ProgramCommand command, Func<CommandInvocation, string> getRole)
    {
        var address = new Option<string>("--address")
        {
            HelpName = "HOST",
            Description = "Allow remote connections, and use this host name, IP address or https:// URL of the seed in the command",
        }.WithValidator(OptionValidators.ValidateSeedAddress);
        var install = new Option<bool>("--install") { Description = "Write the install command to stdout instead of the join command" };
        command.Add(address, install);
        var options = new JoinTokenOptions(command);
        command.SetHandler(run => CreateAsync(
            run,
            options.CreateRequest(run, getRole(run)),
            run.Arguments.GetValue(address),
            options.GetKubernetesCluster(run),
            run.Arguments.GetValue(install)));
    }

    private static string[] FormatRow(JoinTokenInfoDto token)
    {
        var used = token.Uses > 0 ? $"{token.Used}/{token.Uses}" : $"{token.Used}";
        var expires = token.Expires is null ? "never" : FormatTime(token.Expires);
        return [token.Id, token.FormatRole(), token.State, used, token.FormatNames(), expires];
    }

    private static string[] FormatRow(CertificateInfoDto c) => [c.Name, c.Role, c.State, FormatTime(c.Expires), c.Source, c.Serial];

    private static async Task<int> CreateAsync(
        CommandInvocation run, CreateJoinToken request, string? address, string? cluster, bool installOnly)
    {
        if (installOnly && (request.Role != PeerRoles.Agent || cluster is not null))
        {
            throw new UsageError("--install requires the agent role and cannot be used with --kubernetes");
        }

        if (address is not null && request.Role == PeerRoles.Seed)
        {
            throw new UsageError("--address cannot be used with --role seed; start the seed with --host 0.0.0.0 instead");
        }

        var isTunnel = HostPort.TryParseSeed(address ?? "", null, out var url, out _) && url.IsTunnel;
        if (isTunnel && request.Role != PeerRoles.Agent)
        {
            throw new UsageError("only agents can connect through a URL; specify the host name of the seed in --address");
        }

        if (address is not null && await GetListenerAsync(run).ConfigureAwait(false) is { Source: not ConfigItemSource.File } listener)
        {
            await AllowRemoteAgentsAsync(run, address, request.User).ConfigureAwait(false);
            if (listener.Source != ConfigItemSource.Default && GetAddress(listener) is { } previous && previous != address)
            {
                run.Context.WriteRemark($"The address for new nodes has changed from {previous} to {address}. Joined nodes keep theirs.");
            }
        }

        var response = await AskAsync<CommandSucceeded>(run, request).ConfigureAwait(false);
        var result = JoinResponse.Read(response) ?? throw new UserError(JoinCommand.InvalidMessage);
        var (join, isLoopback) = (result.Command, result.IsLoopback);
        var seed = join.Seed;
        if (address is not null && !isLoopback && HostPort.TryParseSeed(address, seed.Port, out var requested, out _))
        {
            join = join with { Seed = requested };
        }

        string[] commands = [run.Context.Terminals.IsOutputTerminal ? join.FormatForShell() : join.FormatAsWords()];
        string[] notes = [.. result.Notes];
        var installCommand = InstallCommand.Format(response, join);
        if (cluster is not null)
        {
            commands = KubernetesSetup.FormatCommands(cluster, join);
            notes = KubernetesSetup.ConvertNotes(notes);
        }
        else if (installOnly)
        {
            var problem = isLoopback ? "accepts only local connections; specify --address HOST" : "is too old; upgrade it";
            commands = [installCommand ?? throw new UserError($"cannot create an install command because the seed {problem}")];
        }
        else if (installCommand is not null)
        {
            // Scripts expect only the join command on stdout.
            run.Context.WriteRemark(InstallCommand.Instruction);
            run.Context.Error.WriteLine();
            run.Context.Error.WriteLine(ControlCharEscaper.Escape(installCommand));
            run.Context.Error.WriteLine();
            run.Context.WriteRemark(InstallCommand.JoinIntroduction);
        }

        foreach (var command in commands)
        {
            await run.PrintAsync(command).ConfigureAwait(false);
        }

        if (!request.Fleet)
        {
            var uses = request.Uses > 1 ? $"{request.Uses} times" : "once";
            var lifetime = ConfigBlock.FormatDuration(TimeSpan.FromMilliseconds(request.ForMs));
            run.Context.WriteRemark($"The token can be used {uses} and expires in {lifetime}.");
        }

        foreach (var note in notes)
        {
            run.Context.WriteRemark(note);
        }

        if (request.Role == PeerRoles.Seed || (isTunnel && await HasJoinedSeedsAsync(run).ConfigureAwait(false)))
        {
            run.Context.WriteRemark("An agent that connects through an https:// URL needs the URL of each seed in monitor.agent.seeds.");
        }

        if (isLoopback)
        {
            var isHostConfigured = (await GetListenerAsync(run).ConfigureAwait(false)).Source == ConfigItemSource.File;
            var remedy = isHostConfigured || request.Role == PeerRoles.Seed ? "To allow other hosts, restart the seed with --host 0.0.0.0"
                : address is null ? "To allow remote agents, run this command again with --address HOST, the seed's name or IP address"
                : "The seed failed to listen on all interfaces; see its log";
            var cause = request.Role == PeerRoles.Seed ? $"advertises {seed.Host} to other seeds" : $"listens only on {seed.Host}";
            run.Context.WriteRemark($"This command works only on the seed host, because the seed {cause}. {remedy}.");
            if (CliProgram.IsRunFromClone)
            {
                run.Context.WriteRemark($"To run it from this clone, replace {CliProgram.Name} with {CliProgram.Invocation}.");
            }
        }
        else if (isTunnel)
        {
            run.Context.WriteRemark(
                $"Agents connect to {url}, which must forward WebSockets to the web UI. No other port needs to be reachable.");
            if (url.TunnelPath is { Length: > 0 })
            {
                run.Context.WriteRemark("Unless the proxy removes the path, set monitor.seed.web.address to this URL.");
            }
        }
        else if (address is not null)
        {
            run.Context.WriteRemark($"The seed accepts remote connections. Allow TCP port {seed.Port} in the firewall.");
            if (HostPort.TryParse(address, null, out _, out _))
            {
                run.Context.WriteRemark("That port must lead to the seed's port for agents (4053 by default), not to the web UI.");
            }
        }

        return isLoopback && address is not null ? ExitCodes.Failure : ExitCodes.Success;
    }

    private static async Task<bool> HasJoinedSeedsAsync(CommandInvocation run) =>
        (await AskAsync<CertificateList>(run, new ListCertificates()).ConfigureAwait(false)).Items
            .Any(certificate => certificate is { Role: PeerRoles.Seed, State: "valid", Source: not "local" });

    /// <summary>Returns the address of a remote-agents entry, or null if it has none.</summary>
    private static string? GetAddress(ConfigItem listener) =>
        listener.Body.Length == 0 ? null : JsonNode.Parse(listener.Body)?["address"]?.ToString();

    private static Task<ConfigItem> GetListenerAsync(CommandInvocation run) =>
        AskAsync<ConfigItem>(run, new GetConfig { Kind = ListenersKind, Name = RemoteAgents });

    private static async Task AllowRemoteAgentsAsync(CommandInvocation run, string address, string user)
    {
        var body = new JsonObject { ["address"] = address }.ToJsonString();
        var request = new PutConfig { Kind = ListenersKind, Name = RemoteAgents, Body = body, User = user };
        await ChangeAsync(run, request, MapRejection).ConfigureAwait(false);

        static UserError? MapRejection(QueryRefused rejection) =>
            rejection is { Field: "address", Detail.Length: > 0 } ? new UserError($"--address {rejection.Detail}") : null;
    }

    private static async Task<IEnumerable<JoinTokenInfoDto>> ReadTokensAsync(CommandInvocation run, AccessClient client) =>
        (await client.AskAsync<JoinTokenList>(run, new ListJoinTokens()).ConfigureAwait(false)).Items
            .Select(token => JoinTokenInfoDto.From(token) with { Role = PeerRoles.GetDisplayName(token.Role) });

    private static async Task<IEnumerable<CertificateInfoDto>> ReadCertificatesAsync(CommandInvocation run, AccessClient client) =>
        (await client.AskAsync<CertificateList>(run, new ListCertificates()).ConfigureAwait(false)).Items
            .Select(certificate => CertificateInfoDto.From(certificate) with { Role = GetEffectiveRole(certificate) });

    // The seed grants the admin role to the operator certificate in its own data directory.
    private static string GetEffectiveRole(CertificateInfo certificate) =>
        certificate is { Role: PeerRoles.Operator, Source: "local" } ? PeerRoles.Admin : PeerRoles.GetDisplayName(certificate.Role);

    private static async Task<int> RevokeAsync(CommandInvocation run, AccessClient client, object request)
    {
        foreach (var line in (await client.AskAsync<CommandSucceeded>(run, request).ConfigureAwait(false)).Text.Split('\n'))
        {
            await run.PrintAsync(line).ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }
}
