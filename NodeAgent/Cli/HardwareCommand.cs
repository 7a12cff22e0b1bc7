using System.CommandLine;
using System.Text.Json.Nodes;
using ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>
/// Implements <c>agent hardware</c>, which lists the hardware inventory and drops parts that were intentionally removed.
/// </summary>
internal static class HardwareCommand
{
    private const string ApplicationType = "application";

    public static void AddTo(ProgramCommand root)
    {
        var hardware = root.AddCommand("hardware", "Manage the hardware inventory of this node");
        var list = hardware.AddCommand("list", "List the RAID arrays, disks, GPUs and other hardware expected on this node");
        var json = new Option<bool>("--json") { Description = "Output one JSON object per line" };
        list.Add(json);
        list.SetHandler(run =>
        {
            var parts = QueryAgents(run, List);
            return run.Arguments.GetValue(json) ? PrintJsonAsync(run, parts) : PrintAsync(run, "", parts);
        });

        var forget = hardware.AddCommand(
            "forget", "Accept a missing or faulty component, link, mount or application, and resolve its alert");
        var partArgument = new Argument<string>("PART")
        {
            Description = "Component name or ID, as listed by `clustermonitor agent hardware list`",
        };
        forget.Add(partArgument);
        forget.SetHandler(run =>
        {
            var name = run.Arguments.GetValue(partArgument)!;
            var removed = QueryAgents(run, directory => Forget(directory, name));
            return removed.Count > 0
                ? PrintAsync(run, "Removed from the inventory: ", removed)
                : throw new UserError(
                    $"no part with name or ID {ShellQuoting.QuoteIfNeeded(name)}; "
                        + "run `clustermonitor agent hardware list` to list the parts");
        });
    }

    private static HardwareInventory OpenInventory(string directory) => new(Path.Combine(directory, HardwareInventory.FileName));

    private static ExitedApplicationStore OpenApplications(string directory) =>
        new(Path.Combine(directory, ExitedApplicationStore.FileName));

    private static List<(string Type, string Id, string? Name)> List(string directory)
    {
        var parts = OpenInventory(directory).GetAll().ToList();
        foreach (var application in OpenApplications(directory).Read())
        {
            parts.Add((ApplicationType, application.Name, null));
        }

        return parts;
    }

    private static List<(string Type, string Id, string? Name)> Forget(string directory, string name)
    {
        var removed = OpenInventory(directory).RemoveByNameOrId(name).ToList();

        // The list shows the type before the name.
        var application = name.Split(' ', 2) is [ApplicationType, var listedName] ? listedName : name;
        if (OpenApplications(directory).Remove(application))
        {
            removed.Add((ApplicationType, application, null));
        }

        return removed;
    }

    // A data directory can contain several agents, such as a seed's embedded agent. They all monitor the same host.
    private static List<(string Type, string Id, string? Name)> QueryAgents(
        CommandInvocation run, Func<string, IEnumerable<(string Type, string Id, string? Name)>> selector)
    {
        var agentsDirectory = new DataFolder(run.Settings.GetString("monitor.data")).AgentsDirectory;
        try
        {
            return [.. Directory.GetDirectories(agentsDirectory).SelectMany(selector).Distinct()];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError(
                $"cannot access {agentsDirectory} (run as root, or specify the agent's data directory with --data): {e.Message}");
        }
    }

    private static async Task<int> PrintJsonAsync(CommandInvocation run, List<(string Type, string Id, string? Name)> parts)
    {
        foreach (var (type, id, name) in parts)
        {
            var part = new JsonObject { ["type"] = type, ["id"] = id, ["name"] = name };
            await run.Context.Out.WriteAsync($"{part.ToJsonString()}\n").ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }

    private static async Task<int> PrintAsync(CommandInvocation run, string prefix, List<(string Type, string Id, string? Name)> parts)
    {
        foreach (var (type, id, name) in parts)
        {
            var line = name is null || name == id ? $"{type} {id}" : $"{type} {name} (id {id})";
            await run.Context.Out.WriteAsync($"{prefix}{line}\n").ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }
}
