using System.CommandLine;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>
/// Implements <c>NodeAgent hardware</c>, which lists the hardware inventory and drops parts that were intentionally removed.
/// </summary>
internal static class HardwareCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var hardware = root.AddCommand("hardware", "Lists the arrays, disks, GPUs and other parts that the agent expects on this machine");
        hardware.SetHandler(run => PrintAsync(run, "", QueryInventories(run, inventory => inventory.GetAll())));

        var forget = hardware.AddCommand("forget", "Forgets a part that was removed on purpose, which resolves its alert");
        var partArgument = new Argument<string>("PART") { Description = "Its name or id, as NodeAgent hardware lists it" };
        forget.Add(partArgument);
        forget.SetHandler(run =>
        {
            var name = run.Arguments.GetValue(partArgument)!;
            var removed = QueryInventories(run, inventory => inventory.RemoveByNameOrId(name));
            return removed.Count > 0
                ? PrintAsync(run, "forgot ", removed)
                : throw new UserError($"no part has the name or id {ShellQuoting.QuoteIfNeeded(name)}; NodeAgent hardware lists them");
        });
    }

    // A data directory can contain several agents, such as a seed's embedded agent. They all monitor the same host.
    private static List<(string Type, string Id, string? Name)> QueryInventories(
        ProgramRun run, Func<HardwareInventory, IEnumerable<(string Type, string Id, string? Name)>> selector)
    {
        var agentsDirectory = new DataFolder(run.Settings.GetString("monitor.data")).AgentsDirectory;
        try
        {
            return
            [
                .. Directory.GetDirectories(agentsDirectory)
                    .SelectMany(directory => selector(new HardwareInventory(Path.Combine(directory, HardwareInventory.FileName))))
                    .Distinct(),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"can't use {agentsDirectory}: {e.Message} Run this as root, or pass the agent's folder with --data");
        }
    }

    private static async Task<int> PrintAsync(ProgramRun run, string prefix, List<(string Type, string Id, string? Name)> parts)
    {
        foreach (var (type, id, name) in parts)
        {
            var line = name is null || name == id ? $"{type} {id}" : $"{type} {name} (id {id})";
            await run.Context.Out.WriteAsync($"{prefix}{line}\n").ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }
}
