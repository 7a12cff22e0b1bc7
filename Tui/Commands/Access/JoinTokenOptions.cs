using System.CommandLine;
using Hocon;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>The options that limit the use of a join token.</summary>
internal sealed class JoinTokenOptions
{
    private readonly Option<string> _lifetime = new Option<string>("--for")
    {
        HelpName = "TIME",
        Description = "Token lifetime, for example 10m, 1h or 7d",
        DefaultValueFactory = _ => "1h",
    }.WithValidator(OptionValidators.ValidateLifetime);

    private readonly Option<int> _uses =
        new Option<int>("--uses") { HelpName = "N", Description = "Maximum number of uses", DefaultValueFactory = _ => 1 }
            .WithValidator(text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) && n >= 1
                ? null
                : "must be a positive integer");

    private readonly Option<string> _pattern = new Option<string>("--name")
    {
        HelpName = "PATTERN",
        Description = "Pattern for the names allowed to join; * matches any sequence of characters and ? matches one character",
        DefaultValueFactory = _ => "*",
    }.WithValidator(text => text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '*' or '?') && text.Length > 0
        ? null
        : "must be a single pattern of ASCII letters, digits, '.', '-', '_', '*' and '?', such as 'web-*'");

    private readonly Option<bool> _fleet = new("--fleet")
    {
        Description = "Create a reusable token for an image or launch template. It does not expire by default. Requires an admin",
    };

    private readonly Option<bool> _ephemeral = new("--ephemeral")
    {
        Description = "Retire nodes that go offline instead of alerting. Implies --fleet",
    };

    private readonly Option<string> _pool = new Option<string>("--pool")
    {
        HelpName = "NAME",
        Description = "Name of the pool, which alerts when none of its nodes is reporting. Defaults to the pattern. Implies --ephemeral",
    }.WithValidator(text => NodeName.IsValid(text) ? null : $"must be {NodeName.ExpectedFormat}");

    private readonly Option<string> _cluster = new Option<string>("--kubernetes")
    {
        HelpName = "CLUSTER",
        Description = "Print the commands that install agents in a Kubernetes cluster. Implies --fleet and --name 'CLUSTER-*'",
    }.WithValidator(KubernetesSetup.ValidateClusterName);

    public JoinTokenOptions(ProgramCommand command) => command.Add(_lifetime, _uses, _pattern, _fleet, _ephemeral, _pool, _cluster);

    public string? GetKubernetesCluster(CommandInvocation run) => run.Arguments.GetValue(_cluster);

    public CreateJoinToken CreateRequest(CommandInvocation run, string role)
    {
        var cluster = GetKubernetesCluster(run);
        if (cluster is not null && run.Arguments.GetResult(_pattern) is { Implicit: false })
        {
            throw new UsageError("--name cannot be used with --kubernetes, because nodes are named after the cluster");
        }

        var pool = run.Arguments.GetValue(_pool);
        var isEphemeral = pool is not null || run.Arguments.GetValue(_ephemeral);
        var isFleet = isEphemeral || cluster is not null || run.Arguments.GetValue(_fleet);
        HoconUnits.TryDuration(run.Arguments.GetRequiredValue(_lifetime), out var lifetime);
        return new CreateJoinToken
        {
            Role = role,
            ForMs = IsUnlimited(_lifetime) ? 0 : (long)lifetime.TotalMilliseconds,
            Names = cluster is null ? run.Arguments.GetRequiredValue(_pattern) : KubernetesSetup.GetNamePattern(cluster),
            Fleet = isFleet,
            Ephemeral = isEphemeral,
            Pool = pool ?? "",
            Uses = IsUnlimited(_uses) ? 0 : run.Arguments.GetValue(_uses),
            User = AccessCommands.GetUserName(run),
        };

        bool IsUnlimited(Option option) => isFleet && run.Arguments.GetResult(option) is not { Implicit: false };
    }
}
