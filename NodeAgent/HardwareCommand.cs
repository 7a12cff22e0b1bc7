using System.CommandLine;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent;

/// <summary><c>NodeAgent hardware</c>: lists the parts that the agent remembers, and forgets those that were removed on purpose.</summary>
internal static class HardwareCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var hardware = root.Verb("hardware", "Lists the arrays, disks, GPUs and other parts that the agent expects on this machine");
        hardware.OnRun(run => PrintAsync(run, "", Collect(run, inventory => inventory.All())));

        var forget = hardware.Verb("forget", "Forgets a part that was removed on purpose, which resolves its alert");
        var part = new Argument<string>("PART") { Description = "Its name or id, as NodeAgent hardware lists it" };
        forget.Add(part);
        forget.OnRun(run =>
        {
            var name = run.Arguments.GetValue(part)!;
            var forgotten = Collect(run, inventory => inventory.Forget(name));
            return forgotten.Count > 0
                ? PrintAsync(run, "forgot ", forgotten)
                : throw new UserError($"no part has the name or id {ShellQuoting.Of(name)}; NodeAgent hardware lists them");
        });
    }

    // A data folder may hold several agents, such as that of a seed. All of them measure this machine.
    private static List<(string Type, string Id, string? Name)> Collect(
        ProgramRun run, Func<HardwareInventory, IEnumerable<(string Type, string Id, string? Name)>> select)
    {
        var agents = new DataFolder(run.Settings.Text("monitor.data")).Agents;
        try
        {
            return
            [
                .. Directory.GetDirectories(agents)
                    .SelectMany(folder => select(new HardwareInventory(Path.Combine(folder, HardwareInventory.FileName))))
                    .Distinct(),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"can't use {agents}: {e.Message} Run this as root, or pass the agent's folder with --data");
        }
    }

    private static async Task<int> PrintAsync(ProgramRun run, string prefix, List<(string Type, string Id, string? Name)> parts)
    {
        foreach (var (type, id, name) in parts)
        {
            var line = name is null || name == id ? $"{type} {id}" : $"{type} {name} (id {id})";
            await run.Context.Out.WriteAsync($"{prefix}{line}\n").ConfigureAwait(false);
        }

        return ExitCodes.Done;
    }
}
