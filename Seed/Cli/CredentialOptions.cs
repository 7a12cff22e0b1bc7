using System.CommandLine;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Auth.Accounts;

namespace ClusterMonitor.Seed.Cli;

/// <summary>The arguments that <c>Seed web invite</c> and <c>Seed web token</c> have in common.</summary>
internal sealed class CredentialOptions
{
    private readonly Argument<string> _name = new("NAME") { Description = "Name of the user or API client, shown in events" };
    private readonly Option<string> _role;
    private readonly Option<string> _lifetime;
    private readonly Option<string> _nodes = CreateScopeOption("--nodes", "nodes", "web-*,team=shop");
    private readonly Option<string> _checks = CreateScopeOption("--checks", "checks", "shop.*");

    public CredentialOptions(ProgramCommand command, string roleDescription, string lifetimeDescription)
    {
        _role = new Option<string>("--role") { HelpName = "ROLE", Description = roleDescription }
            .WithValidator(text => Role.All.Any(role => role.Name == text) ? null : "must be viewer, operator or admin");
        _lifetime = new Option<string>("--for") { HelpName = "TIME", Description = lifetimeDescription }
            .WithValidator(OptionValidators.ValidateLifetime);
        command.Add(_name, _role, _lifetime, _nodes, _checks);
    }

    /// <exception cref="UserError">The name is invalid.</exception>
    public string GetName(CommandInvocation run) =>
        run.Arguments.GetValue(_name)!.Trim() is var name && User.ValidateName(name) is { } error
            ? throw new UserError($"invalid user name \"{ControlCharEscaper.Escape(name)}\": {error}")
            : name;

    public Role? GetRole(CommandInvocation run) => Role.All.FirstOrDefault(role => role.Name == run.Arguments.GetValue(_role));

    public TimeSpan? GetLifetime(CommandInvocation run) =>
        run.Arguments.GetValue(_lifetime) is { } text && HoconUnits.TryDuration(text, out var lifetime) ? lifetime : null;

    public ImmutableArray<string> GetNodes(CommandInvocation run) => SplitTerms(run.Arguments.GetValue(_nodes));

    public ImmutableArray<string> GetChecks(CommandInvocation run) => SplitTerms(run.Arguments.GetValue(_checks));

    private static Option<string> CreateScopeOption(string name, string subject, string example) =>
        new Option<string>(name)
        {
            HelpName = "PATTERNS",
            Description = $"Limit access to the {subject} that match these names and labels, for example '{example}'",
        }.WithValidator(
            text => SplitTerms(text).DefaultIfEmpty("").Select(AccessRights.ValidateScopeTerm).FirstOrDefault(e => e is not null));

    private static ImmutableArray<string> SplitTerms(string? text) =>
        [.. text?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) ?? []];
}
