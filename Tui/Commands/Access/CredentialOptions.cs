using System.CommandLine;
using Hocon;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>The name, role, lifetime and scope of a user or API token.</summary>
internal class CredentialOptions
{
    private readonly Argument<string> _name = new("NAME") { Description = "Name of the user or API client, shown in events" };
    private readonly Option<string> _role;
    private readonly Option<string> _lifetime;
    private readonly Option<string> _nodes = CreateScopeOption("--nodes", "nodes", "web-*,team=shop");
    private readonly Option<string> _checks = CreateScopeOption("--checks", "checks", "shop.*");

    public CredentialOptions(ProgramCommand command, string roleDescription, string lifetimeDescription)
    {
        _role = new Option<string>("--role") { HelpName = "ROLE", Description = roleDescription }
            .WithChoices([.. AccountValidators.Roles]);
        _lifetime = new Option<string>("--for") { HelpName = "TIME", Description = lifetimeDescription }
            .WithValidator(OptionValidators.ValidateLifetime);
        command.Add(_name, _role, _lifetime, _nodes, _checks);
    }

    /// <exception cref="UserError">The name is invalid.</exception>
    public string GetName(CommandInvocation run)
    {
        var name = run.Arguments.GetValue(_name)!.Trim();
        return AccountValidators.ValidateName(name) is { } error
            ? throw new UsageError($"invalid user name \"{ControlCharEscaper.Escape(name)}\": {error}")
            : name;
    }

    public string? GetRole(CommandInvocation run) => run.Arguments.GetValue(_role);

    public TimeSpan? GetLifetime(CommandInvocation run) =>
        run.Arguments.GetValue(_lifetime) is { } text && HoconUnits.TryDuration(text, out var lifetime) ? lifetime : null;

    public string[] GetNodes(CommandInvocation run) => SplitTerms(run.Arguments.GetValue(_nodes));

    public string[] GetChecks(CommandInvocation run) => SplitTerms(run.Arguments.GetValue(_checks));

    public InviteUser CreateInvitation(CommandInvocation run)
    {
        var request = new InviteUser
        {
            Name = GetName(run),
            Role = GetRole(run) ?? "",
            Nodes = { GetNodes(run) },
            Checks = { GetChecks(run) },
            User = AccessCommands.GetUserName(run),
        };
        if (GetLifetime(run) is { } lifetime)
        {
            request.ForMs = (long)lifetime.TotalMilliseconds;
        }

        return request;
    }

    private static Option<string> CreateScopeOption(string name, string subject, string example) =>
        new Option<string>(name)
        {
            HelpName = "PATTERNS",
            Description = $"Limit access to the {subject} that match these names and labels, for example '{example}'",
        }.WithValidator(
            text => SplitTerms(text).DefaultIfEmpty("").Select(AccountValidators.ValidateScopeTerm)
                .FirstOrDefault(e => e is not null));

    private static string[] SplitTerms(string? text) =>
        text?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];
}
