using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The part of agent.conf that the helper obeys.</summary>
/// <param name="Tasks">The tasks that the owner of the machine allows.</param>
/// <param name="Root">Mount point of the machine's root, without a trailing slash.</param>
/// <param name="ReadActions">Parses the allowed actions on demand, so that an error in them doesn't fail the other tasks.</param>
internal sealed record HelperConfig(IReadOnlyCollection<string> Tasks, string Root, Func<ActionRights> ReadActions)
{
    /// <summary>Reads the config file and its includes.</summary>
    /// <param name="load">Loads the settings, and calls its argument with the path of each file before reading it.</param>
    /// <exception cref="UserError">A file is invalid, or a user other than root can change it.</exception>
    public static HelperConfig Load(Func<Action<string>, MonitorSettings> load)
    {
        var settings = load(path =>
        {
            if (TrustedPath.FindProblem(path) is { } problem)
            {
                throw new UserError($"{path} is ignored because it grants root access and others can change it: {problem}");
            }
        });
        return new HelperConfig(
            HelperCatalog.AllowedBy(settings), settings.Text("monitor.agent.root").TrimEnd('/'), () => ActionRights.Of(settings));
    }
}
