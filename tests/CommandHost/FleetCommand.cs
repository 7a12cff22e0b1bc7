using System.CommandLine;
using ClusterMonitor.Client.Connection;
using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.CommandHost;

/// <summary>
/// Implements <c>fleet</c>, which exists only in this host. Unlike <c>node list --json</c>, it prints the nodes on one line together with
/// the seed's name, time and cluster members, so that a test can wait for a condition on a single snapshot.
/// </summary>
internal static class FleetCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var command = root.AddCommand("fleet", "Print a snapshot of the fleet as a JSON object");
        var follow = new Option<bool>("--follow") { Description = "Print a snapshot every second" };
        command.Add(follow);
        command.SetHandler(async run =>
        {
            await using var link = SeedLink.Open(run);
            if (run.Arguments.GetValue(follow))
            {
                return await FollowModeRunner.RunAsync(run, PrintAsync);
            }

            await PrintAsync();
            return ExitCodes.Success;

            async Task PrintAsync()
            {
                var fleet = new FleetState();
                await link.UpdateFleetAsync(fleet, includeMembers: true);
                await run.Context.Out.WriteLineAsync(Json.Serialize(new FleetDto(fleet)));
            }
        });
    }
}
