using System.CommandLine;
using ClusterMonitor.Tui.Commands.Access;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>Seed list</c>.</summary>
internal static class ListSeedsCommand
{
    private const string Unknown = "-";

    public static void AddTo(ProgramCommand root)
    {
        var list = root.AddCommand("list", "List the seeds with their version, role, state and node count. Requires a running seed");
        var json = new Option<bool>("--json") { Description = "Print JSON, in the format of GET /api/v1/seeds" };
        list.Command.Add(json);
        list.SetHandler(run => RunAsync(run, run.Arguments.GetValue(json)));
    }

    private static async Task<int> RunAsync(CommandInvocation run, bool asJson)
    {
        await using var link = run.OpenLink();
        var seeds = (await link.AskAsync<SeedList>(new SeedListQuery()).ConfigureAwait(false)).Seeds.Select(SeedStatusDto.From);
        if (asJson)
        {
            return await run.PrintAsync(Json.Serialize(seeds)).ConfigureAwait(false);
        }

        run.Output.WriteTable(StatusListCommands.SeedColumns, seeds.Select(StatusListCommands.FormatRow));
        return ExitCodes.Success;
    }
}
