using System.CommandLine;

namespace ClusterMonitor.Tui.Commands.Access;

internal sealed class ApiTokenOptions : CredentialOptions
{
    private readonly Option<string> _purpose = new Option<string>("--purpose")
    {
        HelpName = "PURPOSE",
        Description = $"Restrict the token's use: {string.Join(", ", AccountValidators.TokenPurposes)}",
    }.WithChoices([.. AccountValidators.TokenPurposes]);

    public ApiTokenOptions(ProgramCommand command)
        : base(
            command,
            "viewer, operator or admin [default: viewer, or the role that --purpose requires]",
            "Lifetime, for example 12h [default: 30d]") =>
        command.Add(_purpose);

    public string? GetPurpose(CommandInvocation run) => run.Arguments.GetValue(_purpose);
}
