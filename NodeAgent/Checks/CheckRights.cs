using Hocon;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>The rights that the owner of this machine gives to checks of seeds.</summary>
/// <param name="Reach">Addresses that they may dial; null: none, and no other check is done either.</param>
/// <param name="Commands">Command lines that they may run, by name. Seeds know only the names.</param>
internal sealed record CheckRights(EgressPolicy? Reach, IReadOnlyDictionary<string, string> Commands)
{
    private const string ReachKey = "monitor.agent.checks";
    private const string CommandsKey = "monitor.agent.commands";

    public static CheckRights From(MonitorSettings settings)
    {
        var commands = settings.Map(CommandsKey);
        return commands.FirstOrDefault(c => string.IsNullOrWhiteSpace(c.Value)) is { Key: { } empty }
            ? throw settings.Wrong($"{CommandsKey}.{HoconPath.Render([empty])}", "a command line")
            : new CheckRights(ReachOf(settings), commands);
    }

    private static EgressPolicy? ReachOf(MonitorSettings settings)
    {
        var places = settings.WordOrTexts(ReachKey);
        return places switch
        {
            ["off" or "false" or "no"] => null,
            ["on" or "true" or "yes"] => EgressPolicy.Any,
            [] => throw settings.Wrong(ReachKey, "on, off, or a list of what may be reached"),
            _ => EgressPolicy.Parse(places, out var wrong) ?? throw new UserError(
                $"{settings.Origin(ReachKey)}: {ReachKey} has \"{wrong}\"; it must be on, off, or a list of hosts, *.domains, addresses "
                    + "and networks, each with :PORT or without: "
                    + "[web.example, \"*.example:443\", 10.0.0.0/8]")
            { ExitCode = ExitCodes.Usage },
        };
    }
}
