using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Maps the endpoints that add and remove nodes.</summary>
internal static class EnrollmentEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Post<JoinTokenRequest, JoinTokenDto>(
            Permission.ManageNodes,
            "/join-tokens",
            "Create a single-use join token or, as an admin, a fleet token. Requires the seed that holds the cluster CA",
            CreateTokenAsync);
        routes.Get(
            Permission.ManageNodes,
            "/join-tokens",
            "List join tokens",
            async request => new JoinTokenListDto(
                (await request.AskAsync<JoinTokenList>(new ListJoinTokens()).ConfigureAwait(false)).Items.Select(JoinTokenInfoDto.From)));
        routes.Delete(
            Permission.ManageNodes,
            "/join-tokens/{name}",
            "Revoke a join token by ID",
            async request => new CommandResultDto((await request.AskAsync<CommandSucceeded>(
                new RevokeJoinToken { Id = request.Name, User = request.Caller.Name }).ConfigureAwait(false)).Text));
        routes.Delete(
            Permission.ManageNodes,
            "/nodes/{name}",
            "Remove a disconnected node and its history, and revoke its certificate",
            async request => new CommandResultDto((await request.AskAsync<CommandSucceeded>(
                new ForgetNode { Node = request.Name, User = request.Caller.Name }).ConfigureAwait(false)).Text));
    }

    private static async Task<JoinTokenDto> CreateTokenAsync(ApiRequest request, JoinTokenRequest body)
    {
        var isEphemeral = body.Ephemeral ?? !string.IsNullOrEmpty(body.Pool);
        var isFleet = body.Fleet is true || isEphemeral || body.Kubernetes is not null;
        var response = await request.AskAsync<CommandSucceeded>(new CreateJoinToken
        {
            Role = body.Role ?? "",
            ForMs = isFleet && body.For is null ? 0 : ApiRequest.ParseDurationMs("for", body.For ?? "1h"),
            Names = GetNamePattern(body),
            Fleet = isFleet,
            Ephemeral = isEphemeral,
            Pool = body.Pool ?? "",
            User = request.Caller.Name,
        }).ConfigureAwait(false);
        var result = JoinResponse.Read(response) ?? throw new UserError(JoinCommand.InvalidMessage);
        var join = result.Command;
        var loopback = result.IsLoopback ? new LoopbackJoinDto(join.FormatAsWords(), result.LoopbackWarning) : null;
        KubernetesSetupDto? setup = null;
        if (body.Kubernetes is { } cluster)
        {
            setup = new KubernetesSetupDto(KubernetesSetup.ImageNotice, KubernetesSetup.FormatCommands(cluster, join));
        }

        // The first line is the command for other hosts, which the join details lack if the seed listens only on loopback.
        var lines = response.Text.Split('\n');
        return new JoinTokenDto(lines[0], lines[1..], loopback, setup, InstallCommand.Format(response, join), join.FormatForShell());
    }

    private static string GetNamePattern(JoinTokenRequest body)
    {
        if (body.Kubernetes is not { } cluster)
        {
            return body.Names ?? "";
        }

        if (body.Names is not null)
        {
            throw new UserError("names cannot be used with kubernetes, because nodes are named after the cluster");
        }

        if (KubernetesSetup.ValidateClusterName(cluster) is { } error)
        {
            throw new UserError($"the Kubernetes cluster {error}");
        }

        return KubernetesSetup.GetNamePattern(cluster);
    }
}
