using Hocon;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>The local restrictions on checks that seeds assign to this node.</summary>
/// <param name="Egress">The addresses that checks may connect to, or null if all checks are disabled.</param>
/// <param name="Commands">The allowed command lines by name. Seeds refer to commands only by name.</param>
internal sealed record CheckPermissions(EgressPolicy? Egress, IReadOnlyDictionary<string, string> Commands)
{
    private const string ChecksKey = "monitor.agent.checks";
    private const string CommandsKey = "monitor.agent.commands";

    public static CheckPermissions FromSettings(MonitorSettings settings)
    {
        var commands = settings.GetDictionary(CommandsKey);
        return commands.FirstOrDefault(c => string.IsNullOrWhiteSpace(c.Value)) is { Key: { } emptyCommandName }
            ? throw settings.CreateInvalidValueError($"{CommandsKey}.{HoconPath.Render([emptyCommandName])}", "a command line")
            : new CheckPermissions(ReadEgressPolicy(settings), commands);
    }

    private static EgressPolicy? ReadEgressPolicy(MonitorSettings settings)
    {
        var entries = settings.GetCommaSeparatedStrings(ChecksKey);
        return entries switch
        {
            ["off" or "false" or "no"] => null,
            ["on" or "true" or "yes"] => EgressPolicy.AllowAll,
            [] => throw settings.CreateInvalidValueError(ChecksKey, "on, off, or a list of allowed destinations"),
            _ => EgressPolicy.Parse(entries, out var invalidEntry) ?? throw new UserError(
                $"{settings.GetOrigin(ChecksKey)}: invalid entry \"{invalidEntry}\" in {ChecksKey}; expected on, off, or a list of hosts, "
                    + $"*.domains, IP addresses "
                    + "and networks, each with an optional :PORT, for example "
                    + "[web.example, \"*.example:443\", 10.0.0.0/8]")
            { ExitCode = ExitCodes.Usage },
        };
    }
}
